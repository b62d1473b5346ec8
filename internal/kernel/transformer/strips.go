package transformer

const (
	// lanes is how many tokens a strip has. A line is one channel of them.
	lanes = 16

	// How many strips a product takes at once, at most.
	floatStrips, integerStrips = 4, 3
)

type line = [lanes]float32

// strips is a matrix of tokens stored as [strip, channel, 16 tokens].
type strips struct {
	values          []float32
	count, channels int
	stride          int // values from one strip to the next
}

// stripsFor is how many strips hold so many tokens.
func stripsFor(tokens int) int { return (tokens + lanes - 1) / lanes }

// newStrips lays strips out in memory, which grows as needed.
func newStrips(memory *[]float32, count, channels int) strips {
	stride := (padded(channels) + 1) * lanes // with an odd number of lines, strips do not compete for the same sets of the cache
	return strips{grow(memory, count*stride), count, channels, stride}
}

// strip returns the lines of one strip.
func (m strips) strip(i int) []float32 { return m.values[i*m.stride:][:m.channels*lanes] }

// some returns at most n strips, from the first on.
func (m strips) some(first, n int) strips {
	return strips{m.values[first*m.stride:], min(n, m.count-first), m.channels, m.stride}
}

// band returns at most n channels, from the first on.
func (m strips) band(first, n int) strips {
	return strips{m.values[first*lanes:], m.count, min(n, m.channels-first), m.stride}
}

// nextTile is how many of the strips that are left a product takes next, so that its tiles are about equal.
func nextTile(left, most int) int {
	tiles := (left + most - 1) / most
	return (left + tiles - 1) / tiles
}

// grain is how many strips pass through a layer together: enough to hide the reading of its weights, and few enough for the L2 cache.
func (q *quantizer) grain() grain {
	if q == nil {
		return grain{2 * floatStrips, floatStrips}
	}
	return grain{3 * integerStrips, integerStrips}
}

// load fills m with the first rows of x [rows, channels], and with zeros where x ends.
func (m strips) load(x []float32) {
	for i := range m.count {
		x := x[i*lanes*m.channels:]
		tokens := min(lanes, len(x)/m.channels)
		if tokens < lanes {
			clear(m.strip(i))
		}
		toStrip(m.strip(i), x, m.channels, tokens)
	}
}

// addTo computes the first rows of y = x + gain * m, as far as y [rows, channels] goes.
func (m strips) addTo(y, x, gain []float32) {
	for i := range m.count {
		at := i * lanes * m.channels
		addStrip(y[at:], x[at:], gain, m.strip(i), min(lanes, (len(y)-at)/m.channels))
	}
}

// copyLanes copies the tokens from..to of each line of a strip, as far as it has them.
func copyLanes(dst, src []float32, from, to int) {
	from, to = max(from, 0), min(to, lanes)
	if to-from == lanes {
		copy(dst, src)
		return
	}
	for at := 0; at < len(src); at += lanes {
		copy(dst[at+from:at+to], src[at+from:])
	}
}

// gainOf returns a layer scale, or ones in place of none.
func gainOf(gain []float32, width int) []float32 {
	if gain == nil {
		return ones(width)
	}
	checkLen("Gain", gain, width)
	return gain[:width]
}

// copyFirstRows copies the first rows of each image, as many as both dst and src have, and returns dst.
func copyFirstRows(dst, src []float32, images int) []float32 {
	to, from := len(dst)/max(images, 1), len(src)/max(images, 1)
	for i := range images {
		copy(dst[i*to:][:to], src[i*from:][:from])
	}
	return dst
}

// copyFirstTokens copies the first tokens of each image between strips whose images have different numbers of tokens.
func copyFirstTokens(images int, dst strips, dstTokens int, src strips, srcTokens int) {
	for image := range images {
		for token := range min(dstTokens, srcTokens) {
			i, j := image*dstTokens+token, image*srcTokens+token
			to, from := dst.strip(i / lanes)[i%lanes:], src.strip(j / lanes)[j%lanes:]
			for at := 0; at < len(to); at += lanes {
				to[at] = from[at]
			}
		}
	}
}
