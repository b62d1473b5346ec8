package augment

// movement is how far a view is moved, in pixels: its pixel (x, y) shows what is at (x + right, y + down).
type movement struct{ right, down int }

// drawShift moves a view of the given size by whole pixels, each number of them up to limit, a share of the size, as likely as another.
func drawShift(limit float64, size int, key Key) movement {
	s, most := key.stream(opShift), roundToInt(limit*float64(size))
	return movement{s.IntN(2*most+1) - most, s.IntN(2*most+1) - most}
}

// scaled returns a view's movement for another size.
func (m movement) scaled(from, to int) movement {
	at := func(v int) int { return roundToInt(float64(v*to) / float64(from)) }
	return movement{at(m.right), at(m.down)}
}

// after is a movement that follows another one. A view of the given size is never moved out of sight.
func (m movement) after(first movement, size int) movement {
	within := func(v int) int { return min(max(v, 1-size), size-1) }
	return movement{within(m.right + first.right), within(m.down + first.down)}
}

// shift writes src [size, size, channels], moved, to dst. Beyond a border stands the mirror image of what is before it, as with torch's padding_mode "reflect".
func shift(dst, src []float32, size, channels int, m movement) {
	row, gap := size*channels, 0 // where the mirror image begins
	if m.right > 0 {
		gap = size - m.right
	}
	for y := range size {
		from, to := src[reflect(y+m.down, size)*row:][:row], dst[y*row:][:row]
		copy(to[max(-m.right, 0)*channels:], from[max(m.right, 0)*channels:])
		for x := gap; x < gap+max(m.right, -m.right); x++ {
			copy(to[x*channels:][:channels], from[reflect(x+m.right, size)*channels:])
		}
	}
}

// reflect is the place in 0..n-1 whose value stands at i, which is less than n away from there.
func reflect(i, n int) int {
	if i < 0 {
		return -i
	}
	if i >= n {
		return 2*(n-1) - i
	}
	return i
}
