package graph

import (
	"math"
	"slices"

	"pupil/internal/base/random"
)

// Kind says what a parameter is; an optimiser decays only weights.
type Kind uint8

// The kinds of parameters.
const (
	Weight Kind = iota // of a convolution or a linear layer
	Bias               // likewise
	Norm               // scale and shift of a batch norm; also its running statistics
)

// Param is a parameter or a running statistic.
type Param struct {
	Name        string // PyTorch's
	Shape       []int  // PyTorch's: [K, C, R, S], depthwise [C, 1, R, S], linear [K, C], vectors [C]
	Offset, Len int    // its part of the flat vector, in elements
	Index       int    // in Graph.Params, Graph.Buffers or Graph.Fixed
	Kind        Kind
	Init        Init

	Data  []float32 // after Bind
	Steps []float32 // after Round: the step of each output channel, of which Data are multiples
}

// Init says how a tensor starts: at Value, or drawn from N(0, Normal^2) or U(-Uniform, Uniform).
type Init struct{ Value, Normal, Uniform float64 }

// Of is the tensor's part of a flat vector.
func (p *Param) Of(flat []float32) []float32 { return flat[p.Offset:][:p.Len:p.Len] }

// places calls f with the place of each element in PyTorch's layout, [K, C, R, S], and in ours, [R, S, C, K]. Other tensors are the same two with
// dimensions of 1.
func (p *Param) places(f func(outside, inside int)) {
	k, c := p.Shape[0], 1
	if len(p.Shape) > 1 {
		c = p.Shape[1]
	}
	taps := p.Len / (k * c)
	for i := range k {
		for j := range c {
			for tap := range taps {
				f((i*c+j)*taps+tap, (tap*c+j)*k+i)
			}
		}
	}
}

// Inward writes values from PyTorch's layout to ours.
func (p *Param) Inward(dst, src []float32) {
	p.places(func(outside, inside int) { dst[inside] = src[outside] })
}

// Outward returns values of our layout in PyTorch's.
func (p *Param) Outward(src []float32) []float32 {
	dst := make([]float32, p.Len)
	p.places(func(outside, inside int) { dst[outside] = src[inside] })
	return dst
}

// State is a network's numbers.
type State struct {
	Params  []float32   // see Graph.Params
	Buffers []float32   // see Graph.Buffers
	Fixed   [][]float32 // see Graph.Fixed; they may be read-only memory
	Batches int64       // torch's num_batches_tracked: steps that the running statistics have seen
	Ranges  []float32   // of the activations, from integer.Calibrate; nil: the network was not trained for integers
}

// Len is the length of the flat vector of some tensors.
func Len(list []*Param) int {
	if len(list) == 0 {
		return 0
	}
	return list[len(list)-1].Offset + list[len(list)-1].Len
}

// NewState returns a state of the right size: parameters and running means 0, running variances 1. Fixed tensors come only from a file.
func (g *Graph) NewState() *State {
	s := &State{Params: make([]float32, Len(g.Params)), Buffers: make([]float32, Len(g.Buffers))}
	draw(g.Buffers, s.Buffers, 0)
	return s
}

// Init sets a state as each tensor's Init says. Parameter i is drawn from random.New(PurposeInit, seed, i), in the order of PyTorch's layout.
func (g *Graph) Init(s *State, seed uint64) {
	draw(g.Params, s.Params, seed)
	draw(g.Buffers, s.Buffers, 0)
	s.Batches = 0
}

func draw(list []*Param, flat []float32, seed uint64) {
	for _, p := range list {
		values, r := p.Of(flat), random.New(random.PurposeInit, seed, uint64(p.Index))
		p.places(func(_, at int) {
			switch {
			case p.Init.Normal > 0:
				values[at] = float32(p.Init.Normal * r.Normal())
			case p.Init.Uniform > 0:
				values[at] = float32(r.Uniform(-p.Init.Uniform, p.Init.Uniform))
			default:
				values[at] = float32(p.Init.Value)
			}
		})
	}
}

// InitIdentity is Init, except that layers begin close to passing their input on. A deep network then learns like a shallow one at first:
//
//   - The norm that ends a residual branch has the scale 0 (Goyal et al., "Accurate, Large Minibatch SGD", 2017).
//   - A depthwise filter copies its pixel, or with a stride blurs it. A random one erases some frequencies of its channel.
//   - The norm behind it has the shift 1, so that the activation cuts off little.
func (g *Graph) InitIdentity(s *State, seed uint64) {
	g.Init(s, seed)
	for _, o := range g.Ops {
		switch {
		case o.Type == Depthwise && o.Norm != nil:
			identityFilters(o.Weight.Of(s.Params), o.Window, random.New(random.PurposeInit, seed, uint64(o.Weight.Index)))
			copy(o.Norm.Shift.Of(s.Params), slices.Repeat([]float32{1}, o.Norm.Shift.Len))
		case o.Type == Add && g.Maker(o.In[1]).Type != Shortcut: // whose new channels are zeros: ReLU would pass no gradient
			if norm := g.Maker(o.In[0]).Norm; norm != nil {
				clear(norm.Scale.Of(s.Params))
			}
		}
	}
}

// identityFilters draws depthwise filters [R, S, C]. A norm follows them, so their size only says how soon training changes them.
func identityFilters(filters []float32, w Window, r *random.Stream) {
	const noise = 0.06
	peak, profile := 0.3, map[int]float64{0: 1} // by the distance from the centre
	if w.Stride > 1 {
		peak, profile = 0.2, map[int]float64{-1: 0.5, 0: 1, 1: 0.5}
	}
	for i := range filters {
		tap := i / (len(filters) / (w.Size * w.Size))
		mean := float64(peak * profile[tap/w.Size-w.Size/2] * profile[tap%w.Size-w.Size/2])
		filters[i] = float32(mean + float64(noise*r.Normal()))
	}
}

// UpdateRunning moves running statistics towards those of a batch, as torch does after a training step:
// running = (1 - momentum) running + momentum statistic, in float64, rounded once. Both vectors are laid out like State.Buffers.
func (g *Graph) UpdateRunning(buffers, statistics []float32) {
	for _, o := range g.Ops {
		if o.Norm == nil {
			continue
		}
		for _, p := range []*Param{o.Norm.Mean, o.Norm.Variance} {
			running, m := p.Of(buffers), o.Norm.Momentum
			for i, v := range p.Of(statistics) {
				running[i] = float32(float64((1-m)*float64(running[i])) + float64(m*float64(v)))
			}
		}
	}
}

// Kaiming is N(0, 2 / fan): PyTorch's kaiming_normal_ for ReLU.
func Kaiming(fan int) Init { return Init{Normal: math.Sqrt(2 / float64(fan))} }

// Default is how torch.nn.Linear starts, for a number of inputs.
func Default(inputs int) Init { return Init{Uniform: 1 / math.Sqrt(float64(inputs))} }
