package train

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// operations add the forward pass of an operation to the tape, and say how gorgonia makes its backward pass.
var operations = graph.Table[func(*tape, *graph.Op) error]{
	graph.Conv: (*tape).convNorm, graph.Depthwise: (*tape).convNorm, graph.Linear: (*tape).linear, graph.Add: (*tape).join, graph.Scale: (*tape).gate,
	graph.Mean: (*tape).averagePool, graph.MaxPool: (*tape).maxPool,

	graph.Shortcut:     imagewise(kernel.ShortcutForward, kernel.ShortcutBackward),
	graph.Upsample:     imagewise(kernel.UpsampleForward, kernel.UpsampleBackward),
	graph.AveragePool:  imagewise(kernel.AveragePoolForward, kernel.AveragePoolBackward),
	graph.Repeat:       imagewise(backend.Repeat, backend.RepeatGradient),
	graph.SpaceToDepth: imagewise(backend.SpaceToDepth, backend.DepthToSpace),

	graph.Grouped: (*tape).convNorm, graph.Rescale: (*tape).convNorm, graph.PReLU: (*tape).activate, graph.Activate: (*tape).activate,
	graph.Product: (*tape).gate, graph.Sigmoid: (*tape).sigmoid, graph.Normalize: (*tape).normalize,
	graph.Crop: (*tape).crop, graph.Concat: (*tape).concat, graph.Rearrange: (*tape).flatten,

	graph.FakeQuantize: (*tape).fakeQuantize,
}

// Check returns an error if training lacks an operation of a graph.
func Check(n *graph.Graph) error {
	for _, o := range n.Ops {
		act, known := activationOf(&o)
		if operations[o.Type] == nil || !known || o.Type == graph.Add && !act.Clamps() || o.Type == graph.Rearrange && !n.Flattens(o) {
			return fmt.Errorf("%s can teach, but cannot be trained: training lacks the operation %q as it is in %s", n.Title(), o.Type, o.Name)
		}
	}
	return nil
}

// Criterion is a loss. It is called in the forward pass with the network's outputs, [batch, width] each or a map, in the order
// of Config.Outputs, and fills every element of gradients, of the same shapes, with the derivative of the loss
// that is to be descended. The slices are valid during the call. It may block, for example on a sum over all lanes. Its
// error ends the run.
type Criterion func(features, gradients [][]float32) (loss float64, err error)

// Config is what a lane's graph needs besides the network and its state.
type Config struct {
	Batch   int            // images of a run
	Outputs []graph.Output // what Loss sees: one or more, each once
	Loss    Criterion

	// Freeze is the number of stages, from the first, that have no backward pass; their gradients are 0. A stage begins at each stride.
	Freeze int

	// FreezeNorms has batch norms use State.Buffers, as in inference, and hand these on as Statistics. Their scales and shifts still learn.
	FreezeNorms bool

	Gradients  []float32 // written by each run: laid out like State.Params
	Statistics []float32 // written by each run: batch mean and unbiased batch variance, laid out like State.Buffers

	// Places bounds how many goroutines compute. Where it has room, operations share their work with others, each of which
	// puts a value in meanwhile; the one that calls Run is not counted. Nil: Run computes alone. No bit depends on it.
	Places chan struct{}

	// OnGradient is called in the backward pass when the gradient of Params()[param] has been written, once for each
	// parameter, from the last to the first. Parameters without influence (a classifier when Outputs has no
	// Logits) have gradient 0. Statistics are complete when the first call comes. Nil: no calls.
	OnGradient func(param int)
}

// Training is the graph of one lane: forward, loss and backward of a batch. It is not safe for concurrent use.
type Training struct {
	tape   *tape
	state  *graph.State
	config Config
	nodes  map[int]symbol // by parameter
	wrt    []int          // parameters in the order in which the graph got them
	prefix *prefix        // nil: every layer is on the tape
	images []float32      // of Begin
}

// New builds a lane's graph. It reads s.Params during Run, and shares it with other lanes.
func New(n *graph.Graph, s *graph.State, c Config) (*Training, error) {
	switch err := cmp.Or(checkOutputs(n, c.Outputs), n.Fits(s)); {
	case err != nil:
		return nil, fmt.Errorf("nn: training: %w", err)
	case c.Loss == nil:
		return nil, errors.New("nn: training: there is no criterion")
	case len(c.Gradients) != len(s.Params):
		return nil, fmt.Errorf("nn: training: gradients has %d elements; the network has %d parameters", len(c.Gradients), len(s.Params))
	case len(c.Statistics) != len(s.Buffers):
		return nil, fmt.Errorf("nn: training: statistics has %d elements; the network has %d", len(c.Statistics), len(s.Buffers))
	}
	return build(n, s, c)
}

// Bytes is that of a Training with a configuration's batch, outputs and freezing. It plans the memory without taking it.
func Bytes(n *graph.Graph, c Config) (int64, error) {
	if err := checkOutputs(n, c.Outputs); err != nil {
		return 0, err
	}
	t, err := build(n, nil, c)
	if err != nil {
		return 0, err
	}
	return t.Bytes(), nil
}

// build only plans where s is nil.
func build(n *graph.Graph, s *graph.State, c Config) (*Training, error) {
	c.FreezeNorms = c.FreezeNorms || len(n.Buffers) == 0
	t := &Training{state: s, config: c}
	if _, err := newTape(seenAs(n, c.Outputs), c.Batch, t, s == nil, func(g *tape) error { return t.build(g, n.ValuesOf(c.Outputs...)) }); err != nil {
		return nil, err
	}
	return t, nil
}

// build adds the whole graph of a step. It may be called more than once.
func (t *Training) build(g *tape, outputs []int) error {
	t.tape, t.nodes, t.wrt = g, map[int]symbol{}, nil
	g.ws.Share(t.config.Places)
	if err := g.forward(outputs); err != nil {
		return err
	}
	return g.backward(outputs)
}

func checkOutputs(n *graph.Graph, outputs []graph.Output) error {
	if len(outputs) == 0 {
		return fmt.Errorf("there are no outputs for the criterion; name at least one of logits, pooled and projection")
	}
	for i, o := range outputs {
		switch {
		case o == graph.FeatureMap:
			return fmt.Errorf("a criterion cannot see the feature map; name logits, pooled or projection")
		case o > graph.ProjectedCells:
			return fmt.Errorf("%s is not known; there are logits, pooled, projection and projected map", o)
		case (o == graph.Projection || o.Mapped()) && slices.ContainsFunc(outputs, func(p graph.Output) bool { return p != o && p.Mapped() }):
			return fmt.Errorf("outputs has the projection and the projected map; the layer can give only one of them")
		case slices.Contains(outputs[:i], o):
			return fmt.Errorf("outputs has %s twice; the criterion can use one for several terms", o)
		case o == graph.Logits && n.Value(o) < 0:
			return fmt.Errorf("the network has no classifier (outputs is 0): it has no logits")
		case n.Value(o) < 0:
			return fmt.Errorf("the network has no projection (projection is 0)")
		case o.Mapped() && n.Maker(unrounded(n, n.Value(graph.Pooled))).Type != graph.Mean:
			return fmt.Errorf("the pooled features of %s are not the mean of a map, so it has no projected map", n.Title())
		}
	}
	return Check(n)
}

// Run computes loss, gradients and batch statistics of images [batch, height, width, channels]. After an error, which is the criterion's own where
// it comes from there, gradients and statistics are partly written; another Run may follow.
func (t *Training) Run(images []float32) error {
	defer t.tape.ws.Join()
	return t.tape.run(images)
}

// Begin computes the part of a Run that no update changes: the frozen stages. The images must stay as they are until Continue.
func (t *Training) Begin(images []float32) error {
	t.images = images
	if t.prefix == nil {
		return nil
	}
	return t.prefix.run(images)
}

// Continue is Run for the images of the Begin just before it, with the weights as they are now.
func (t *Training) Continue() error {
	if p := t.prefix; p != nil {
		p.begun = true
		defer func() { p.begun = false }()
	}
	return t.Run(t.images)
}

// Divide shares work among the threads of a Run, for OnGradient.
func (t *Training) Divide(n, each int, f func(from, to int)) { t.tape.ws.Divide(n, each, f) }

// Bytes is the memory of activations and their gradients, which the graph keeps between runs.
func (t *Training) Bytes() int64 { return t.tape.bytes }

// Close releases the graph. No Run may follow.
func (t *Training) Close() { t.tape.close() }

// param is the input node of a parameter; its value is the state's memory.
func (g *tape) param(p *graph.Param) symbol {
	t := g.train
	var data []float32
	if !g.dry {
		data = p.Of(t.state.Params)
	}
	if g.frozen { // its gradient is that of an unused one
		return g.parameter(p.Name, data, inner(p)...)
	}
	if t.nodes[p.Index] == nil {
		t.nodes[p.Index], t.wrt = g.parameter(p.Name, data, inner(p)...), append(t.wrt, p.Index)
	}
	return t.nodes[p.Index]
}

// inner is the shape of a parameter inside: [R, S, C, K], [C, K] or [C].
func inner(t *graph.Param) []int {
	switch s := t.Shape; len(s) {
	case 4:
		return []int{s[2], s[3], s[1], s[0]}
	case 2:
		return []int{s[1], s[0]}
	default:
		return s
	}
}

// gradientOf is a parameter's part of the gradients.
func (g *tape) gradientOf(p *graph.Param) []float32 {
	if g.dry {
		return nil
	}
	return p.Of(g.train.config.Gradients)
}

// statistic is a buffer's part of the statistics.
func (g *tape) statistic(p *graph.Param) []float32 {
	if g.dry {
		return nil
	}
	return p.Of(g.train.config.Statistics)
}

// gradient adds the operation that completes a parameter's gradient: run writes it straight into the caller's vector.
func (g *tape) gradient(
	param *graph.Param, run func(in [][]float32, dst []float32), children ...symbol,
) (symbol, error) {
	dst := g.gradientOf(param)
	o := g.newOp("gradient of "+param.Name, backend.Given(dst), inner(param)...)
	o.run = func(in [][]float32) error {
		run(in, dst)
		g.train.written(param.Index)
		g.unused(param.Index - 1)
		return nil
	}
	return g.apply(o, children...)
}

// handOn returns a node, followed by the gradients of parameters that its operation has written as well. They are completed from the last to the first.
func (g *tape) handOn(node symbol, params ...*graph.Param) (_ symbols, err error) {
	nodes := append(symbols{node}, make(symbols, len(params))...)
	for i, p := range slices.Backward(params) {
		if nodes[1+i], err = g.gradient(p, func([][]float32, []float32) {}, node); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}

func (t *Training) written(param int) {
	if t.config.OnGradient != nil {
		t.config.OnGradient(param)
	}
}

// backward adds the loss and everything that symbolic differentiation makes of it.
func (g *tape) backward(outputs []int) error {
	cost, err := g.loss(outputs)
	if err != nil {
		return err
	}
	wrt := make(symbols, len(g.train.wrt))
	for i, p := range g.train.wrt {
		wrt[i] = g.train.nodes[p]
	}
	return g.differentiate(cost, append(wrt, g.anchors...))
}

// loss adds the operation that calls the criterion with the values of the outputs.
func (g *tape) loss(outputs []int) (symbol, error) {
	c := &g.train.config
	heads := make([]operand, len(outputs))
	children := make(symbols, len(outputs))
	gradients := make([]*backend.Memory, len(outputs))
	o := g.newOp("loss", nil)
	o.wrt = make([]bool, len(outputs))
	for i, v := range outputs {
		heads[i] = g.operand(v)
		children[i], o.wrt[i] = heads[i].node, heads[i].route == direct
		gradients[i] = g.memory.Reserve(product(g.shape(v)))
		gradients[i].Touch(o.id)
	}
	toOutputs := make([][]float32, len(outputs))
	g.whenReady(0, func() {
		for i, m := range gradients {
			toOutputs[i] = m.Data
		}
	})
	o.run = func(in [][]float32) error {
		loss, err := c.Loss(in, toOutputs)
		o.give(loss)
		return err
	}
	var node symbol
	o.diff = func(symbols, symbol) (symbols, error) {
		return g.lossGradients(outputs, heads, gradients, node)
	}
	var err error
	node, err = g.apply(o, children...)
	return node, err
}

// lossGradients makes one operation for each output, which hands on the gradient that the criterion has written: an
// operation has one output. They are the first of the backward pass.
func (g *tape) lossGradients(
	outputs []int, heads []operand, gradients []*backend.Memory, loss symbol,
) (symbols, error) {
	nodes := make(symbols, len(outputs))
	for i, v := range outputs {
		o := g.newOp("loss gradient", gradients[i], g.shape(v)...)
		o.run = func([][]float32) error { return nil }
		if i == 0 {
			o.run = func([][]float32) error {
				g.unused(len(g.net.Params) - 1)
				return nil
			}
		}
		n, err := g.apply(o, loss)
		if err != nil {
			return nil, err
		}
		nodes[i] = heads[i].deliver(n)
	}
	return nodes, nil
}

// unused gives the parameters from last downwards that are not in the graph gradient 0, as far as the next that is.
func (g *tape) unused(last int) {
	for i := last; i >= 0; i-- {
		if _, used := g.train.nodes[i]; used {
			return
		}
		clear(g.gradientOf(g.net.Params[i]))
		g.train.written(i)
	}
}
