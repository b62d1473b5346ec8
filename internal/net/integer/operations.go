package integer

import (
	"math"
	"math/bits"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// operations prepare the step of an operation in a rounded graph.
var operations = graph.Table[func(g *graph.Graph, o graph.Op) step]{
	graph.Conv: convolution, graph.Depthwise: convolution, graph.Add: add, graph.Scale: product, graph.Product: product, graph.Mean: mean,
	graph.Sixth: sixth, graph.Swish: hardSwish, graph.Sigmoid: sigmoid, graph.Softmax: softmax, graph.PReLU: prelu,
	graph.MaxPool:     resampling(func(c kernel.Conv, x, y []float32) { kernel.MaxPoolForward(c, x, y, nil) }),
	graph.AveragePool: resampling(kernel.AveragePoolForward), graph.Upsample: resampling(kernel.UpsampleForward),
	graph.Crop: crop, graph.Concat: concat, graph.Rearrange: flatten,
}

func scale(g *graph.Graph, value int) float64 { return float64(g.Roundings[value].Scale) }

// limits are those of an operation's output less its zero point. They include the activation.
type limits struct{ low, high int32 }

func limitsOf(g *graph.Graph, o graph.Op) limits {
	r := g.Roundings[o.Out]
	l := limits{int32(math.MinInt8 - r.Zero), int32(math.MaxInt8 - r.Zero)}
	if o.Act != "" {
		l.low = 0
	}
	if o.Act == graph.ReLU6 {
		l.high = min(l.high, int32(math.Round(float64(6/r.Scale))))
	}
	return l
}

func (l limits) clamp(v int32) float32 { return float32(min(max(v, l.low), l.high)) }

// exactParts splits filters [inputs, outputs] into summands, with each of which no sum can exceed the 24 bits of a float32. Most filters stay whole.
func exactParts(filters []float32, outputs int) (parts [][]float32) {
	const most = 1<<24/math.MaxUint8 - math.MaxInt8
	sums := make([]int, outputs)
	for i, w := range filters {
		sums[i%outputs] += int(max(w, -w))
		part := sums[i%outputs] / most
		if part == len(parts) {
			parts = append(parts, make([]float32, len(filters)))
		}
		parts[part][i] = w
	}
	return parts
}

func convolution(g *graph.Graph, o graph.Op) step {
	c, l := backend.Geometry(g, &o, 1), limitsOf(g, o)
	var parts []func(x, y []float32, ws *kernel.Workspace)
	for _, w := range exactParts(o.Weight.Multiples(), c.K) {
		if o.Type == graph.Depthwise {
			parts = append(parts, func(x, y []float32, ws *kernel.Workspace) {
				kernel.DepthwiseForwardThen(c, x, w, nil, kernel.Identity, y, ws)
			})
			continue
		}
		packed := kernel.PackConv(c, w)
		parts = append(parts, func(x, y []float32, ws *kernel.Workspace) {
			kernel.ConvForwardPacked(c, x, packed, kernel.Epilogue{}, y, ws)
		})
	}
	bias, by := make([]int32, c.K), make([]fused, c.K)
	for k, b := range o.Bias.Multiples() {
		bias[k], by[k] = int32(b), newMultiplier(scale(g, o.In[0])*float64(o.Weight.Steps[k])/scale(g, o.Out)).fuse()
	}
	return func(in [][]float32, y []float32, ws *kernel.Workspace) {
		sums := bias // of one pixel, or of all
		for _, part := range parts[1:] {
			part(in[0], y, ws)
			sums = slices.Repeat(sums, len(y)/len(sums))
			for i, v := range y {
				sums[i] += int32(v)
			}
		}
		parts[0](in[0], y, ws)
		for at := 0; at < len(y); at += len(by) {
			l.requantize(y[at:], sums[min(at, len(sums)-len(by)):], by)
		}
	}
}

// requantize turns the sums of a pixel's channels, with others added, into its outputs. Inlined, its loop runs out of registers.
//
//go:noinline
func (l limits) requantize(pixel []float32, others []int32, by []fused) {
	pixel, others = pixel[:len(by)], others[:len(by)]
	for k := range by {
		pixel[k] = l.clamp(by[k].times(int64(pixel[k]) + int64(others[k])))
	}
}

// add brings both inputs to a common scale with 20 more bits.
func add(g *graph.Graph, o graph.Op) step {
	const more = 20
	common, l := 2*max(scale(g, o.In[0]), scale(g, o.In[1])), limitsOf(g, o)
	var scaled [2][256]int64 // of each input's integers, by their lowest byte
	for i, v := range o.In {
		m, zero := newMultiplier(scale(g, v)/common), int32(g.Roundings[v].Zero)
		for x := math.MinInt8 - zero; x <= math.MaxInt8-zero; x++ {
			scaled[i][byte(x)] = int64(m.times(x << more))
		}
	}
	out := newMultiplier(common / (1 << more * scale(g, o.Out))).fuse()
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		a, b := in[0][:len(y)], in[1][:len(y)]
		for i := range y {
			y[i] = l.clamp(out.times(scaled[0][byte(int32(a[i]))] + scaled[1][byte(int32(b[i]))]))
		}
	}
}

// product repeats its second input if that has one pixel.
func product(g *graph.Graph, o graph.Op) step {
	m, l := newMultiplier(scale(g, o.In[0])*scale(g, o.In[1])/scale(g, o.Out)).fuse(), limitsOf(g, o)
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		for at := 0; at < len(y); at += len(in[1]) {
			for i, v := range in[1] {
				y[at+i] = l.clamp(m.times(int64(in[0][at+i] * v)))
			}
		}
	}
}

// mean makes the division by the number of pixels a part of its multiplier.
func mean(g *graph.Graph, o graph.Op) step {
	s, m, l := g.Values[o.In[0]], newMultiplier(scale(g, o.In[0])/scale(g, o.Out)), limitsOf(g, o)
	shift := min(bits.Len(uint(s.H*s.W))-1, 31+m.exponent)
	m = multiplier{int32(int64(m.fraction) << shift / int64(s.H*s.W)), m.exponent - shift}
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		sums := make([]int32, s.C)
		for pixel := range slices.Chunk(in[0], s.C) {
			for c, v := range pixel {
				sums[c] += int32(v)
			}
		}
		for c, sum := range sums {
			y[c] = l.clamp(m.times(sum))
		}
	}
}

// resampling prepares an operation that keeps its input's rounding. Its results are rounded as int8, with ties away from 0.
func resampling(f func(c kernel.Conv, x, y []float32)) func(*graph.Graph, graph.Op) step {
	const tie = 1.0 / (1 << 14) // above the error of an average in float32, and below its distance from a tie unless the window has 6,000 pixels
	return func(g *graph.Graph, o graph.Op) step {
		c, zero := backend.Geometry(g, &o, 1), float64(g.Roundings[o.Out].Zero)
		return func(in [][]float32, y []float32, _ *kernel.Workspace) {
			f(c, in[0], y)
			for i, v := range y {
				stored := float64(v) + zero
				y[i] = float32(math.Trunc(stored+math.Copysign(0.5+tie, stored)) - zero)
			}
		}
	}
}

func crop(g *graph.Graph, o graph.Op) step {
	from, to := g.Values[o.In[0]], g.Values[o.Out]
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		clear(y)
		for pixel := range to.H * to.W {
			if row, column := pixel/to.W+o.Offset.H, pixel%to.W+o.Offset.W; row >= 0 && row < from.H && column >= 0 && column < from.W {
				for c := max(0, -o.Offset.C); c < min(to.C, from.C-o.Offset.C); c++ {
					y[pixel*to.C+c] = in[0][(row*from.W+column)*from.C+c+o.Offset.C]
				}
			}
		}
	}
}

func concat(g *graph.Graph, o graph.Op) step {
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		for pixel := 0; len(y) > 0; pixel++ {
			for i, x := range in {
				channels := g.Values[o.In[i]].C
				y = y[copy(y, x[pixel*channels:][:channels]):]
			}
		}
	}
}

func flatten(g *graph.Graph, o graph.Op) step {
	planes := 1
	if o.Planar() {
		planes = g.Values[o.In[0]].C
	}
	return func(in [][]float32, y []float32, _ *kernel.Workspace) {
		for i, v := range in[0] {
			y[i%planes*(len(y)/planes)+i/planes] = v
		}
	}
}
