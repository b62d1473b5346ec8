package train

import (
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

// prefix is the first layers of a network when neither their weights nor their statistics change. Package infer computes them much faster than
// the tape would: it folds their norms, and passes a few images at a time through the large maps, which then stay in the cache.
type prefix struct {
	net       *graph.Graph // its layers alone
	config    infer.Config
	train     *Training
	inference *infer.Inference
	folded    []float32 // the tensors that inference was built from
	current   []float32
	begun     bool // inference holds the values for the images of this run
}

// prefix adds the operations that compute the frozen layers at the beginning of all layers, and returns how many those are.
func (g *tape) prefix(layers []graph.Op, frozen int) (int, error) {
	if frozen < len(layers) && layers[frozen].Type == graph.Depthwise {
		frozen-- // the wide input of a depthwise layer is best left to the tape, which applies its norm while reading it
	}
	if !g.train.config.FreezeNorms && !g.net.SteadyStages || frozen < 1 {
		return 0, nil
	}
	p := &prefix{train: g.train, config: infer.Config{Batch: g.batch, Places: g.train.config.Places}}
	for _, l := range layers[:frozen] {
		if slices.ContainsFunc(layers[frozen:], func(later graph.Op) bool { return slices.Contains(later.In, l.Out) }) {
			p.config.Values = append(p.config.Values, l.Out)
		}
	}
	p.net = g.net.Prune(p.config.Values...)
	planned, err := infer.New(infer.Plan(p.net, infer.FreezeConfig{}), p.config)
	if err != nil {
		return 0, err
	}
	g.bytes += planned.Bytes()
	g.frozen, g.train.prefix = true, p
	for i, v := range p.config.Values {
		y := g.output(v)
		o := g.newOp("frozen stages", y, g.shape(v)...)
		o.run = func(in [][]float32) error {
			if i == 0 && (!p.begun || p.stale()) {
				if err := p.run(in[0]); err != nil {
					return err
				}
			}
			copy(y.Data, p.inference.Value(v))
			return nil
		}
		node, err := g.apply(o, g.images)
		if err == nil {
			err = g.produce(v, node)
		}
		if err != nil {
			return 0, err
		}
	}
	return frozen, nil
}

// run computes the layers. It folds their weights again if they have changed, as they do when a worker restores its state.
func (p *prefix) run(images []float32) error {
	if p.stale() {
		frozen, err := infer.Freeze(p.net.Bind(p.train.state), infer.FreezeConfig{})
		if err != nil {
			return err
		}
		if p.inference, err = infer.New(frozen, p.config); err != nil {
			return err
		}
		p.folded = slices.Clone(p.current)
	}
	return p.inference.Run(images)
}

// stale reports whether inference lacks the weights of the state.
func (p *prefix) stale() bool {
	p.gather()
	return p.inference == nil || !slices.Equal(p.current, p.folded)
}

// gather copies the layers' tensors from the state into current, and hands on their statistics as the tape's norms do.
func (p *prefix) gather() {
	state := p.train.state
	p.current = p.current[:0]
	add := func(from []float32, tensors ...*graph.Param) {
		for _, t := range tensors {
			if t != nil {
				p.current = append(p.current, t.Of(from)...)
			}
		}
	}
	for _, l := range p.net.Ops {
		add(state.Params, l.Weight, l.Bias)
		if l.Norm == nil {
			continue
		}
		add(state.Params, l.Norm.Scale, l.Norm.Shift)
		for _, t := range []*graph.Param{l.Norm.Mean, l.Norm.Variance} {
			add(state.Buffers, t)
			copy(t.Of(p.train.config.Statistics), t.Of(state.Buffers))
		}
	}
}
