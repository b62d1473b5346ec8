package infer

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/kernel"
	"pupil/internal/kernel/transformer"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// These are the operations that only networks from ONNX files have.

// groups builds a convolution in narrow groups. Plan has made dense convolutions of the others.
func groups(p *program, o *graph.Op, y *backend.Memory) run {
	g, w, e := p.geometry(o), p.weights[o.Weight], epilogue(o)
	return func(in [][]float32) error {
		kernel.GroupsForward(g, in[0], w.groups, e.Shift, e.Act, y.Data, p.ws)
		return nil
	}
}

func activate(_ *graph.Graph, o *graph.Op, x, _, y []float32) {
	if act, ok := mlpActivations[o.Act]; ok {
		transformer.Activate(act, x, y)
	} else {
		kernel.ActForward(backend.Activations[o.Act], x, y)
	}
}

func sigmoid(_ *graph.Graph, _ *graph.Op, x, _, y []float32) { kernel.Sigmoid(x, y) }

func product(_ *graph.Graph, _ *graph.Op, x, other, y []float32) {
	kernel.ScaleChannels(1, 1, len(y), x, other, y)
}

// each builds an operation from a function of one number.
func each(f func(o *graph.Op, v float32) float32) func(*program, *graph.Op, *backend.Memory) run {
	return elementwise(func(_ *graph.Graph, o *graph.Op, x, _, y []float32) {
		for i, v := range x {
			y[i] = f(o, v)
		}
	})
}

func clamp(o *graph.Op, v float32) float32   { return min(max(v, o.Bounds[0]), o.Bounds[1]) }
func root(_ *graph.Op, v float32) float32    { return float32(math.Sqrt(float64(v))) }
func inverse(_ *graph.Op, v float32) float32 { return 1 / v }

// power and tanh use package elementary, whose results are the same on every processor.
func power(o *graph.Op, v float32) float32 {
	x, p, sign := float64(v), float64(o.Exponent), 1.0
	if x < 0 && p == math.Trunc(p) {
		x, sign = -x, math.Pow(-1, p)
	}
	return float32(sign * elementary.Exp(float64(p*elementary.Log(x))))
}

func tanh(_ *graph.Op, v float32) float32 { return float32(1 - 2/(elementary.Exp(2*float64(v))+1)) }

// pixelwise builds an operation that treats each pixel alone. f gets some pixels of the input and the output.
func pixelwise(p *program, o *graph.Op, y *backend.Memory, f func(x, y []float32)) run {
	s := p.net.Values[o.Out]
	return backend.OverRows(p.ws, p.batch*s.H*s.W, s.C, func(in [][]float32, from, to int) { f(in[0][from*s.C:to*s.C], y.Data[from*s.C:to*s.C]) })
}

// channelwise builds an operation with a weight and a bias for each channel. f gets these repeated for a block of pixels, so few channels are no slower.
func channelwise(f func(o *graph.Op, x, weight, bias, y []float32)) func(*program, *graph.Op, *backend.Memory) run {
	const block = 512
	return func(p *program, o *graph.Op, y *backend.Memory) run {
		pixels := max(1, block/o.Weight.Len)
		weight, bias := slices.Repeat(o.Weight.Data, pixels), slices.Repeat(data(o.Bias), pixels)
		return pixelwise(p, o, y, func(x, y []float32) {
			for at := 0; at < len(x); at += len(weight) {
				end := min(at+len(weight), len(x))
				f(o, x[at:end], weight, bias, y[at:end])
			}
		})
	}
}

func rescale(o *graph.Op, x, weight, bias, y []float32) {
	kernel.Rescale(x, weight, bias, y)
	if o.Act != "" {
		kernel.ActForward(backend.Activations[o.Act], y, y)
	}
}

func prelu(_ *graph.Op, x, slopes, _, y []float32) { kernel.PReLU(x, slopes, y) }

func channelNorm(p *program, o *graph.Op, y *backend.Memory) run {
	return pixelwise(p, o, y, transformer.Norm{Scale: o.Weight.Data, Shift: o.Bias.Data, Epsilon: o.Epsilon}.ForwardPixels)
}

func channelSoftmax(p *program, o *graph.Op, y *backend.Memory) run {
	channels := p.net.Values[o.Out].C
	return pixelwise(p, o, y, func(x, y []float32) {
		copy(y, x)
		exps := make([]float64, channels)
		for row := range slices.Chunk(y, channels) {
			softmax(row, exps)
		}
	})
}

func concat(p *program, o *graph.Op, y *backend.Memory) run {
	const block = 1 << 13 // values of the output that stay in the cache while each input adds its channels
	s := p.net.Values[o.Out]
	pixels := max(1, block/s.C)
	return backend.OverRows(p.ws, p.batch*s.H*s.W, s.C, func(in [][]float32, from, to int) {
		for ; from < to; from += pixels {
			at := from * s.C
			for i, v := range o.In {
				c := p.net.Values[v].C
				kernel.CopyRows(min(pixels, to-from), c, in[i][from*c:], c, y.Data[at:], s.C)
				at += c
			}
		}
	})
}

// rowwise builds an operation from what makes row i of an image's output. f gets the image's whole input.
func rowwise(f func(o *graph.Op, in, out graph.Shape, i int, x, y []float32)) func(*program, *graph.Op, *backend.Memory) run {
	return func(p *program, o *graph.Op, y *backend.Memory) run {
		x, out := p.net.Values[o.In[0]], p.net.Values[o.Out]
		row := out.W * out.C
		return backend.OverRows(p.ws, p.batch*out.H, row, func(in [][]float32, from, to int) {
			for i := from; i < to; i++ {
				f(o, x, out, i%out.H, in[0][i/out.H*x.Len():][:x.Len()], y.Data[i*row:][:row])
			}
		})
	}
}

func crop(o *graph.Op, in, out graph.Shape, i int, x, y []float32) {
	backend.CropRow(o.Offset, in, out, i, x, y)
}

func normalize(_ *graph.Op, _, _ graph.Shape, _ int, x, y []float32) { kernel.UnitLength(x, y) }

func mirror(o *graph.Op, in, out graph.Shape, i int, x, y []float32) {
	source := func(at, n int) int { return min(max(at, -at), 2*(n-1)-at) }
	x = x[source(i+o.Offset.H, in.H)*in.W*in.C:]
	for j := range out.W {
		copy(y[j*in.C:][:in.C], x[source(j+o.Offset.W, in.W)*in.C:])
	}
}

func nearest(_ *graph.Op, in, out graph.Shape, i int, x, y []float32) {
	source := func(at, in, out int) int { return min(in-1, int(float32(at)/(float32(out)/float32(in)))) } // rounded as in ONNX Runtime
	x = x[source(i, in.H, out.H)*in.W*in.C:]
	for j := range out.W {
		copy(y[j*in.C:][:in.C], x[source(j, in.W, out.W)*in.C:])
	}
}

func rearrange(p *program, o *graph.Op, y *backend.Memory) run {
	x, out := p.net.Values[o.In[0]].Len(), p.net.Values[o.Out].Len()
	return backend.OverRows(p.ws, p.batch, out, func(in [][]float32, from, to int) {
		for i := from; i < to; i++ {
			gather(o.Runs, in[0][i*x:], y.Data[i*out:][:out])
		}
	})
}

func matMul(p *program, o *graph.Op, y *backend.Memory) run {
	out, inner := p.net.Values[o.Out], p.net.Values[o.In[0]].C
	return func(in [][]float32) error {
		for i := range p.batch * out.H {
			kernel.Gemm(false, false, out.W, out.C, inner, in[0][i*out.W*inner:], inner, in[1][i*inner*out.C:], out.C, false, y.Data[i*out.W*out.C:], out.C, p.ws)
		}
		return nil
	}
}

// gather fills y with what nested loops read of x.
func gather(runs []graph.Run, x, y []float32) {
	switch {
	case len(runs) == 0 || len(runs) == 1 && runs[0].Step == 1:
		copy(y, x)
	case len(runs) == 1:
		for i := range y {
			y[i] = x[i*runs[0].Step]
		}
	default:
		inner := len(y) / runs[0].Count
		for i := range runs[0].Count {
			gather(runs[1:], x[i*runs[0].Step:], y[i*inner:][:inner])
		}
	}
}
