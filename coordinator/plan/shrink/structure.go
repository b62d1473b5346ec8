package shrink

import (
	"slices"

	"pupil/internal/net/graph"
)

// block is a run of operations on the way to the features, which needs one value and passes one on.
type block struct {
	ops      []int
	from, to int
}

// channelSet is the channels that some values have in common: those inside a block, or those along a chain of residual sums.
type channelSet struct {
	ops     []int // that read or write them
	readers []reader
	unit    int   // so many neighbours go together, as a group of a convolution
	widths  []int // that the set may have, from the teacher's down

	order  []int     // the channels, the most needed first
	lost   []float64 // by width: the share of the variance of the readers' outputs that is lost
	damage []float64 // by width: to the features
}

// branch is the part of a residual block that is added to the block's input.
type branch struct {
	ops       []int // the last is the sum
	skip, end int   // the summands
	damage    float64
}

func (b *branch) sum() int { return b.ops[len(b.ops)-1] }

// channelwise reports whether an operation treats each channel, or each group of them, alone.
func channelwise(g *graph.Graph, o graph.Op) bool {
	switch o.Type {
	case graph.Depthwise, graph.Grouped, graph.Add, graph.Scale, graph.Product, graph.Rescale, graph.PReLU, graph.Activate, graph.Sigmoid, graph.Tanh,
		graph.Clamp, graph.Mean, graph.MaxPool, graph.AveragePool, graph.Upsample, graph.Nearest, graph.Crop, graph.Mirror:
		return o.Offset.C == 0 && g.Values[o.In[0]].C == g.Values[o.Out].C
	}
	return false
}

// leadingTo counts each value's uses on the way to some values.
func leadingTo(g *graph.Graph, values ...int) []int { return g.Prune(values...).Uses(values) }

// findBlocks divides the network before each dense layer or fork that no value bypasses.
func (s *Survey) findBlocks() {
	uses := leadingTo(s.net, s.net.Value(graph.Pooled))
	var b block
	pending := uses[0] // reads of the values that exist so far
	for i, o := range s.net.Ops {
		if uses[o.Out] == 0 {
			continue
		}
		if b.ops != nil && pending == uses[b.to] && (o.MixesChannels() || pending > 1) {
			s.blocks, b = append(s.blocks, b), block{from: b.to}
		}
		b.ops, b.to = append(b.ops, i), o.Out
		pending += uses[o.Out] - len(o.In)
	}
	s.blocks = append(s.blocks, b)
}

func (s *Survey) blockOf(op int) int {
	return slices.IndexFunc(s.blocks, func(b block) bool { return slices.Contains(b.ops, op) })
}

// vectorWidth is how many channels the kernels, and those of other runtimes, compute at once.
const vectorWidth = 16

// widths lists what so many channels may be cut to, down to an eighth. Only narrow layers and wide groups get half a vector.
func widths(channels, unit int) []int {
	step := vectorWidth * max(1, channels/512)
	if channels <= 2*vectorWidth || unit > vectorWidth {
		step = vectorWidth / 2
	}
	step = commonMultiple(step, unit)
	list := []int{channels}
	for w := (channels - 1) / step * step; w > 0 && 8*w >= channels; w -= step {
		list = append(list, w)
	}
	return list
}

func commonMultiple(a, b int) int {
	m := a
	for m%b != 0 {
		m += a
	}
	return m
}

// findBranches finds the residual blocks that pass their input on unchanged once their branch is gone.
func (s *Survey) findBranches() {
	for _, in := range s.blocks {
		for _, i := range in.ops {
			o := s.net.Ops[i]
			at, passes := slices.Index(o.In, in.from), o.Act == "" || o.Act == graph.ReLU && !s.net.Signed(in.from)
			if o.Type != graph.Add || at < 0 || !passes || slices.Contains(s.outputs, o.Out) {
				continue
			}
			rest := editable(s.net)
			rest.Ops[i].In = []int{in.from}
			uses := leadingTo(rest, s.outputs...)
			ops := slices.DeleteFunc(slices.Clone(in.ops), func(j int) bool { return uses[s.net.Ops[j].Out] > 0 })
			if len(ops) > 0 {
				s.branches = append(s.branches, &branch{ops: append(ops, i), skip: in.from, end: o.In[1-at]})
			}
			break
		}
	}
}
