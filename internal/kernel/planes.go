package kernel

// A Sandwich goes over an image by groups of channels, whose whole planes are in bands.
const (
	groupValues   = 1 << 13 // of a group's input: larger bands leave the nearest cache, and smaller ones read too few neighbouring lines
	groupChannels = 128     // at most
)

// What leaves a group's values as they are.
var (
	noNorm                [groupChannels / stripWidth]strip
	groupOnes, groupZeros [groupChannels]float32
)

func init() {
	for c := range groupChannels {
		s, i := of(noNorm[:], c)
		s.scale[i], s.slope[i], groupOnes[c] = 1, 1, 1
	}
}

// channelGroup is some neighbouring channels of an image.
type channelGroup struct {
	g                    Conv
	image, first, blocks int

	in, out, sparse     band  // of the input, of the output's gradient, and of that spread over the input's pixels
	windows, allWindows []int // the rows of a band of the input's size that each row of the output reads; the same at stride 1
	outRows             []int // where the pixels of out's rows begin
	buffers             [3][]float32
}

// firstGroup begins image n. Its groups have multiples of 16 channels; a last one has the eight that may be left over. Their bands keep their zeros
// during a call.
func (g Conv) firstGroup(n, call int, ws *Workspace) *channelGroup {
	if ws.tabled.call != call {
		whole, most := g.C/lineWidth*lineWidth, max(groupValues/(g.H*g.W*lineWidth), 1)*lineWidth
		ws.groups[0].prepare(g, min(most, groupChannels, whole))
		ws.groups[1].prepare(g, g.C-whole)
		ws.tabled = tabled{call: call}
	}
	return g.groupFrom(n, 0, ws)
}

// following is the next group of the image, or nil.
func (p *channelGroup) following(ws *Workspace) *channelGroup {
	return p.g.groupFrom(p.image, p.first+p.blocks*p.in.lanes, ws)
}

func (g Conv) groupFrom(n, first int, ws *Workspace) *channelGroup {
	p, left := &ws.groups[0], g.C-first
	switch {
	case left == 0:
		return nil
	case left < lineWidth:
		p = &ws.groups[1]
	default:
		left = min(left/lineWidth*lineWidth, p.in.channels)
	}
	p.image, p.first, p.blocks = n, first, left/p.in.lanes
	return p
}

// prepare makes bands and tables for so many channels.
func (p *channelGroup) prepare(g Conv, channels int) {
	p.g = g
	if channels == 0 {
		return
	}
	oh, ow := g.Out()
	g.C = channels
	p.in, p.out = g.newBand(&p.buffers[0], g.H, g.H, g.W), g.newBand(&p.buffers[1], oh, oh, ow)
	if g.Stride > 1 {
		p.sparse = g.newBand(&p.buffers[2], g.H, g.H, g.W)
	}
	for i := range grow(&p.outRows, oh) {
		p.outRows[i] = p.out.at(i) + p.out.margin
	}
	g.inputTable(&p.in, 0, oh, &p.windows)
	g.Stride = 1
	g.inputTable(&p.in, 0, g.H, &p.allWindows)
}

// inputs and outputs are the extents of the group in the convolution's input and output.
func (p *channelGroup) inputs() extent { return extent{p.in.lanes, p.blocks, p.in.rows, p.in.cols} }

func (p *channelGroup) outputs() extent { return extent{p.in.lanes, p.blocks, p.out.rows, p.out.cols} }

// input and output are the group's planes in a tensor of that shape.
func (p *channelGroup) input(x []float32) planes  { return p.within(x, &p.in) }
func (p *channelGroup) output(y []float32) planes { return p.within(y, &p.out) }

func (p *channelGroup) within(tensor []float32, b *band) planes {
	row := b.cols * p.g.C
	return planes{tensor[p.image*b.rows*row:][p.first : b.rows*row], b.lanes, row, p.g.C}
}

// planes are every stride-th row and column of a band that has a slot for each row.
func (b *band) planes(stride int) planes {
	return planes{b.values[b.at(0)+b.margin:], b.block, stride * b.slot, stride * b.lanes}
}

// of is the group's part of a norm.
func (p *channelGroup) of(norm []strip) []strip { return norm[p.first/stripWidth:] }

// taps is the group's part of filters in blocks.
func (p *channelGroup) taps(filters []float32) []float32 {
	taps := p.g.R * p.g.S
	return filters[p.first*taps:][:p.blocks*p.in.lanes*taps]
}

// next is the group's share of the next image of a tensor. It is fetched in the order of memory, before other groups read it by planes.
func (p *channelGroup) next(tensor []float32) []float32 {
	if p.image+1 == p.g.N {
		return nil
	}
	pixels := len(tensor) / (p.g.N * p.g.C)
	return tensor[((p.image+1)*p.g.C+p.first)*pixels:][:p.blocks*p.in.lanes*pixels]
}

// groupLanes is how many channels the blocks of all groups have, but for the last eight.
func groupLanes() int { return bandWidth(lineWidth) }
