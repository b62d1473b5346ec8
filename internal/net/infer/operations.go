package infer

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/kernel/transformer"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// run computes an operation from its inputs.
type run = func(in [][]float32) error

// operation is what inference knows of a type of operation.
type operation struct {
	over  []int // the inputs that the output may be written over
	build func(p *program, o *graph.Op, y *backend.Memory) run
}

var operations = graph.Table[operation]{
	graph.Conv: {[]int{1}, func(p *program, o *graph.Op, y *backend.Memory) run {
		g, w, e := p.geometry(o), p.weights[o.Weight], epilogue(o)
		return func(in [][]float32) error {
			if len(in) > 1 {
				e.Residual = in[1]
			}
			if w.quantized != nil {
				kernel.ConvForwardQuantized(g, in[0], w.quantized, e, y.Data, p.ws)
			} else {
				kernel.ConvForwardPacked(g, in[0], w.packed, e, y.Data, p.ws)
			}
			return nil
		}
	}},
	graph.Depthwise: {nil, func(p *program, o *graph.Op, y *backend.Memory) run {
		g, e := p.geometry(o), epilogue(o)
		return func(in [][]float32) error {
			kernel.DepthwiseForwardThen(g, in[0], o.Weight.Data, e.Shift, e.Act, y.Data, p.ws)
			return nil
		}
	}},
	graph.Linear: {nil, func(p *program, o *graph.Op, y *backend.Memory) run {
		g, w, e := p.geometry(o), p.weights[o.Weight], epilogue(o)
		return func(in [][]float32) error {
			if w.quantized != nil {
				kernel.ConvForwardQuantized(g, in[0], w.quantized, e, y.Data, p.ws)
			} else {
				kernel.GemmPacked(g.N*g.H*g.W, in[0], g.C, w.packed, e, y.Data, g.K, p.ws)
			}
			return nil
		}
	}},
	graph.Add: {[]int{1, 0}, elementwise(func(_ *graph.Graph, o *graph.Op, x, other, y []float32) {
		kernel.Add(x, other, y)
		if o.Act != "" {
			kernel.ActForward(backend.Activations[o.Act], y, y)
		}
	})},
	graph.Swish: {[]int{0}, elementwise(func(_ *graph.Graph, _ *graph.Op, x, _, y []float32) { kernel.ActForward(kernel.HardSwish, x, y) })},
	graph.Snap:  {[]int{0}, elementwise(func(g *graph.Graph, o *graph.Op, x, _, y []float32) { g.Roundings[o.Out].Apply(y, x) })},
	graph.Sixth: {[]int{0}, elementwise(func(_ *graph.Graph, _ *graph.Op, x, _, y []float32) {
		for i, v := range x {
			y[i] = v / 6
		}
	})},
	graph.FakeQuantize: {[]int{0}, func(p *program, o *graph.Op, y *backend.Memory) run {
		return pixelwise(p, o, y, backend.NewRounder(o.Grid).Forward)
	}},
	graph.Product: {[]int{1, 0}, elementwise(product)},
	graph.Scale: {[]int{0}, func(p *program, o *graph.Op, y *backend.Memory) run {
		s := p.net.Values[o.Out]
		return backend.OverRows(p.ws, p.batch, s.Len(), func(in [][]float32, from, to int) {
			kernel.ScaleChannels(to-from, s.H*s.W, s.C, in[0][from*s.Len():], in[1][from*s.C:], y.Data[from*s.Len():])
		})
	}},
	graph.Mean:     {nil, imagewise(func(g kernel.Conv, x, y []float32) { kernel.GlobalAvgPoolForward(g.N, g.H*g.W, g.C, x, y) })},
	graph.MaxPool:  {nil, imagewise(func(g kernel.Conv, x, y []float32) { kernel.MaxPoolForward(g, x, y, nil) })},
	graph.Shortcut: {nil, imagewise(kernel.ShortcutForward)},
	graph.Upsample: {nil, imagewise(kernel.UpsampleForward)},

	graph.Repeat: {nil, imagewise(backend.Repeat)}, graph.SpaceToDepth: {nil, imagewise(backend.SpaceToDepth)},

	graph.Tokens: {nil, tokens}, graph.LayerNorm: {[]int{0}, layerNorm}, graph.Attention: {[]int{0}, attention}, graph.MLP: {[]int{0}, mlp},
	graph.AttentionPool: {nil, attentionPool}, graph.Take: {nil, take}, graph.Concat: {nil, concat},

	graph.Rescale: {[]int{0}, channelwise(rescale)}, graph.PReLU: {[]int{0}, channelwise(prelu)}, graph.ChannelNorm: {[]int{0}, channelNorm},
	graph.Activate: {[]int{0}, elementwise(activate)}, graph.Sigmoid: {[]int{0}, elementwise(sigmoid)}, graph.Softmax: {[]int{0}, channelSoftmax},
	graph.Clamp: {[]int{0}, each(clamp)}, graph.Root: {[]int{0}, each(root)}, graph.Inverse: {[]int{0}, each(inverse)},
	graph.Power: {[]int{0}, each(power)}, graph.Tanh: {[]int{0}, each(tanh)}, graph.MatMul: {nil, matMul},
	graph.AveragePool: {nil, imagewise(kernel.AveragePoolForward)}, graph.Crop: {nil, rowwise(crop)}, graph.Nearest: {nil, rowwise(nearest)},
	graph.Rearrange: {nil, rearrange}, graph.Mirror: {nil, rowwise(mirror)}, graph.Grouped: {nil, groups}, graph.Normalize: {nil, rowwise(normalize)},
}

func epilogue(o *graph.Op) (e kernel.Epilogue) {
	e.Act = backend.Activations[o.Act]
	if o.Bias != nil {
		e.Shift = o.Bias.Data
	}
	return e
}

// elementwise builds an operation that treats each element alone. f gets parts of the first input, the last one, and the output.
func elementwise(f func(g *graph.Graph, o *graph.Op, x, other, y []float32)) func(*program, *graph.Op, *backend.Memory) run {
	return func(p *program, o *graph.Op, y *backend.Memory) run {
		return backend.OverValues(p.ws, y.Size, func(in [][]float32, from, to int) {
			f(p.net, o, in[0][from:to], in[len(in)-1][from:to], y.Data[from:to])
		})
	}
}

// imagewise builds an operation of one input that treats each image alone. f gets some of them.
func imagewise(f func(g kernel.Conv, x, y []float32)) func(*program, *graph.Op, *backend.Memory) run {
	return func(p *program, o *graph.Op, y *backend.Memory) run {
		x, out := p.net.Values[o.In[0]].Len(), p.net.Values[o.Out].Len()
		return backend.OverRows(p.ws, p.batch, x, func(in [][]float32, from, to int) {
			f(backend.Geometry(p.net, o, to-from), in[0][from*x:], y.Data[from*out:])
		})
	}
}

// program is the operations of a stage for a fixed number of images, with their memory.
type program struct {
	*Frozen
	batch   int
	ws      *kernel.Workspace
	scratch *transformer.Workspace
	input   *backend.Memory
	steps   []step
}

type step struct {
	run    run
	inputs []*backend.Memory
	in     [][]float32
}

func (p *program) geometry(o *graph.Op) kernel.Conv { return backend.Geometry(p.net, o, p.batch) }

// compile builds the operations of a stage, and plans their memory. The values that leave it go where into says.
func (f *Frozen) compile(s stage, into map[int]*backend.Memory, ws *kernel.Workspace) (*program, *backend.Plan) {
	p, plan := &program{Frozen: f, batch: s.images, ws: ws, input: backend.Given(nil)}, new(backend.Plan)
	values := map[int]*backend.Memory{s.from: p.input}
	for ops := s.ops; len(ops) > 0; ops = ops[1:] {
		o, how := &ops[0], operations[ops[0].Type]
		reads := o.In
		if p.bottleneck(ops, into) {
			how, reads = operation{build: bottleneck(o, &ops[1])}, append([]int{o.In[0]}, ops[2].In[1:]...)
			o, ops = &ops[2], ops[2:]
		}
		next, over := step{in: make([][]float32, len(reads))}, []*backend.Memory(nil)
		for _, v := range reads {
			next.inputs = append(next.inputs, values[v])
			values[v].Touch(len(p.steps))
		}
		for _, i := range how.over {
			if i < len(reads) && (o.Type != graph.Conv || reads[i] != reads[0]) { // a window reads its input again
				over = append(over, next.inputs[i])
			}
		}
		values[o.Out] = into[o.Out]
		if into[o.Out] == nil {
			values[o.Out] = plan.Reserve(p.batch*f.net.Values[o.Out].Len(), over...)
		}
		values[o.Out].Touch(len(p.steps))
		next.run = how.build(p, o, values[o.Out])
		p.steps = append(p.steps, next)
	}
	return p, plan
}

func (p *program) run(input []float32) error {
	p.input.Data = input
	for _, s := range p.steps {
		for i, m := range s.inputs {
			s.in[i] = m.Data
		}
		if err := s.run(s.in); err != nil {
			return err
		}
	}
	return nil
}

// bottleneck reports whether the first three operations are a block of a MobileNet that is best computed as one.
func (p *program) bottleneck(ops []graph.Op, into map[int]*backend.Memory) bool {
	if len(ops) < 3 {
		return false
	}
	expand, filter, project := &ops[0], &ops[1], &ops[2]
	pointwise := func(o *graph.Op) bool { // integers need the range of a whole image
		return o.Type == graph.Conv && p.geometry(o).Pointwise() && p.weights[o.Weight].quantized == nil
	}
	inner := func(v int) bool {
		return into[v] == nil && !slices.Contains(project.In[1:], v) && !slices.ContainsFunc(ops[3:], func(o graph.Op) bool { return slices.Contains(o.In, v) })
	}
	return pointwise(expand) && len(expand.In) == 1 && filter.Type == graph.Depthwise && pointwise(project) &&
		filter.In[0] == expand.Out && project.In[0] == filter.Out && inner(expand.Out) && inner(filter.Out) &&
		p.geometry(filter).BottleneckPays(p.ws)
}

func bottleneck(expand, filter *graph.Op) func(*program, *graph.Op, *backend.Memory) run {
	return func(p *program, project *graph.Op, y *backend.Memory) run {
		b := kernel.Bottleneck{
			Depthwise: p.geometry(filter), Expand: p.weights[expand.Weight].packed, Filters: filter.Weight.Data, Project: p.weights[project.Weight].packed,
			Expanded: epilogue(expand), Filtered: epilogue(filter), Projected: epilogue(project),
		}
		return func(in [][]float32) error {
			if len(in) > 1 {
				b.Projected.Residual = in[1]
			}
			kernel.BottleneckForward(b, in[0], y.Data, p.ws)
			return nil
		}
	}
}
