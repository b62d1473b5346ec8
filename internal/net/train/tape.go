package train

import (
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/chewxy/hm"
	"gorgonia.org/gorgonia"
	"gorgonia.org/tensor"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// symbol is a value in gorgonia's graph, which holds no numbers before it runs. Only this file and op.go speak to gorgonia.
type (
	symbol  = *gorgonia.Node
	symbols = gorgonia.Nodes
)

// tape is a training step being built, and then run, as a gorgonia graph for a fixed batch.
type tape struct {
	net     *graph.Graph
	batch   int
	expr    *gorgonia.ExprGraph
	machine gorgonia.VM
	images  symbol
	ws      *kernel.Workspace
	salt    uint64 // of the hashes
	ops     int
	train   *Training
	anchors symbols      // see anchor
	bundle  [3][]float32 // the input, filters and output of some groups of a convolution

	// of the plan
	dry    bool         // it is only planned: there is no memory, and no run
	frozen bool         // the layer that is being added has no backward pass
	values []activation // by value
	memory backend.Plan
	made   []*op
	ready  []func() // what follows when there is memory
	bytes  int64

	// of a run
	next  int   // place of the next operation
	fault error // first error of an operation
}

// activation is a value of the network in the graph.
type activation struct {
	node    symbol
	dst     *backend.Memory
	uses    int          // consumers
	readers []graph.Type // those of them that are layers
	kept    bool         // the backward pass reads it
	thin    bool         // only a convolution reads it, which can apply the norm itself: it is not in memory
	norm    *batchNorm   // that made it from its convolution's output, in training
	fork    *fork        // when the value has several consumers whose gradients must be summed

	applies *graph.Op // the activation that makes it, if the convolution before that applies it
	excited *sandwich // that made it, if squeeze-and-excitation alone reads it

	constant bool // no weight that learns has a part in it, so it needs no gradient
}

// maxSalts bounds the attempts to find hashes without a collision: a graph of 1,000 nodes has one in 10,000 times.
const maxSalts = 8

var errCollision = errors.New("nn: two nodes of the graph have the same hash")

// newTape builds a graph with build, and compiles it; a dry one only plans its memory.
func newTape(n *graph.Graph, batch int, train *Training, dry bool, build func(*tape) error) (g *tape, err error) {
	if batch < 1 {
		return nil, fmt.Errorf("nn: batch is %d; it must be at least 1", batch)
	}
	for salt := range uint64(maxSalts) {
		g = &tape{net: n, batch: batch, train: train, salt: salt, ws: new(kernel.Workspace), expr: gorgonia.NewGraph(), dry: dry}
		if err = g.compile(build); !errors.Is(err, errCollision) {
			break
		}
	}
	if err != nil {
		return nil, err
	}
	return g, nil
}

// compile turns gorgonia's panics, all of them broken invariants, into errors.
func (g *tape) compile(build func(*tape) error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("nn: building the graph: %v", r)
		}
	}()
	g.images = g.input("images", g.shape(0))
	if err := build(g); err != nil {
		return err
	}
	g.bytes += g.memory.Place()
	if g.dry {
		return nil
	}
	seen := map[uint32]bool{}
	for _, n := range g.expr.AllNodes() {
		if seen[n.Hashcode()] {
			return errCollision
		}
		seen[n.Hashcode()] = true
	}
	g.machine = gorgonia.NewTapeMachine(g.expr)
	runtime.SetFinalizer(g.machine, nil) // it does nothing, and would keep the cycle of machine and operations for ever
	g.memory.Allocate()
	for _, o := range g.made {
		if o.dst != nil {
			o.out = dense(o.dst.Data, o.shape...)
		}
	}
	for _, f := range g.ready {
		f()
	}
	g.memory, g.ready = backend.Plan{}, nil
	return nil
}

// whenReady calls f when there is memory, unless the graph is dry. f may keep memory of its own: bytes is how much.
func (g *tape) whenReady(bytes int, f func()) {
	g.bytes += int64(bytes)
	g.ready = append(g.ready, f)
}

func (g *tape) input(name string, shape tensor.Shape) symbol {
	return gorgonia.NewTensor(g.expr, tensor.Float32, shape.Dims(),
		gorgonia.WithName(name), gorgonia.WithShape(shape...))
}

// parameter adds an input whose value is data; in a dry graph it has none.
func (g *tape) parameter(name string, data []float32, shape ...int) symbol {
	n := g.input(name, tensor.Shape(shape))
	if !g.dry {
		gorgonia.WithValue(dense(data, shape...))(n)
	}
	return n
}

// differentiate adds the operations of the backward pass, as each forward operation's diff makes them.
func (g *tape) differentiate(cost symbol, wrt symbols) error {
	// gorgonia.Grad would do, but shares its constant 1 between graphs and so between goroutines.
	one := g.expr.AddNode(gorgonia.NewConstant(float32(1)))
	if _, err := gorgonia.Backpropagate(symbols{cost}, symbols{one}, wrt); err != nil {
		return fmt.Errorf("nn: differentiation: %w", err)
	}
	return nil
}

// run executes the graph. An error of an operation comes back as it is.
func (g *tape) run(images []float32) error {
	if g.machine == nil {
		return backend.ErrClosed
	}
	v := g.net.Values[0]
	if err := backend.CheckImages(images, g.batch, v); err != nil {
		return err
	}
	if err := gorgonia.Let(g.images, dense(images, g.batch, v.H, v.W, v.C)); err != nil {
		return fmt.Errorf("nn: images: %w", err)
	}
	g.next, g.fault = 0, nil
	g.machine.Reset()
	err := g.machine.RunAll()
	switch {
	case g.fault != nil:
		return g.fault
	case err != nil:
		return fmt.Errorf("nn: %w", err)
	case g.next != g.ops:
		return fmt.Errorf("nn: %d of %d operations were executed", g.next, g.ops)
	}
	return nil
}

func (g *tape) close() {
	g.machine, g.expr, g.images, g.values, g.made = nil, nil, nil, nil, nil
}

// dense is a tensor over data, which is not copied.
func dense(data []float32, shape ...int) *tensor.Dense {
	return tensor.New(tensor.WithShape(shape...), tensor.WithBacking(data))
}

// newOp makes an operation whose output is dst in the given shape; without dst it is a scalar.
func (g *tape) newOp(name string, dst *backend.Memory, shape ...int) *op {
	o := &op{tape: g, id: g.ops, name: name, shape: tensor.Shape(shape), dst: dst}
	g.ops++
	g.made = append(g.made, o)
	return o
}

// apply adds the operation to the graph.
func (g *tape) apply(o *op, children ...symbol) (symbol, error) {
	if g.frozen {
		o.wrt, o.diff = make([]bool, len(children)), nil
	}
	if o.diff != nil && !slices.Contains(o.wrt, true) {
		children = append(children, g.anchor(o))
	}
	o.types = make([]hm.Type, len(children))
	o.in = make([][]float32, len(children))
	for i, c := range children {
		o.types[i] = c.Type()
		if m := memoryOf(c); m != nil {
			m.Touch(o.id)
		}
	}
	if o.dst != nil {
		o.dst.Touch(o.id)
	}
	n, err := gorgonia.ApplyOp(o, children...)
	if err != nil {
		return nil, fmt.Errorf("nn: %s: %w", o, err)
	}
	if n.Op() != gorgonia.Op(o) {
		return nil, errCollision
	}
	return n, nil
}

// anchor returns one more input for an operation whose gradients all go to forks. gorgonia differentiates an operation only if it wants the gradient of
// one of its inputs, and it is told to want this one's.
func (g *tape) anchor(o *op) symbol {
	anchor, diff := g.parameter(fmt.Sprint("anchor ", o.id), []float32{0}, 1), o.diff
	g.anchors, o.wrt = append(g.anchors, anchor), append(o.wrt, true)
	o.diff = func(inputs symbols, grad symbol) (symbols, error) {
		gradients, err := diff(inputs, grad)
		if err != nil {
			return nil, err
		}
		nothing := g.newOp("anchor gradient", g.memory.Reserve(1), 1)
		nothing.run = func([][]float32) error { return nil }
		node, err := g.apply(nothing, anchor)
		return append(gradients, node), err
	}
	return anchor
}

// memoryOf is the memory of a node's value, nil for inputs and scalars.
func memoryOf(n symbol) *backend.Memory {
	if o, ok := n.Op().(*op); ok {
		return o.dst
	}
	return nil
}

// forward builds the layers that lead to some values.
func (g *tape) forward(to []int) error {
	layers := g.net.Prune(to...).Ops
	g.plan(layers, to)
	frozen, err := g.net.Stages(g.train.config.Freeze)
	if err != nil {
		return fmt.Errorf("nn: freeze: %w", err)
	}
	first, err := g.prefix(layers, len(frozen))
	if err != nil {
		return err
	}
	for i := first; i < len(layers); i++ {
		l := &layers[i]
		prepares := l.Type == graph.Rescale && unrounded(g.net, l.In[0]) == 0 // the network's own normalisation of its pixels
		g.frozen = i < len(frozen) || prepares || l.Weight == nil && len(l.In) == 1 && g.values[l.In[0]].constant
		if i+1 < len(layers) && g.absorb(l, &layers[i+1]) {
			i++
		}
		if err := operations[l.Type](g, l); err != nil {
			return err
		}
	}
	return nil
}

// plan counts the consumers of each value, the reader of the values that the graph leads to being one, and says which
// the backward pass reads in any case: besides these, convolutions read what made the value where a batch norm did.
func (g *tape) plan(layers []graph.Op, to []int) {
	g.values = make([]activation, len(g.net.Values))
	g.values[0] = activation{node: g.images, constant: true}
	for i := range layers {
		l := &layers[i]
		for _, v := range l.In {
			a := &g.values[v]
			a.uses++
			a.readers = append(a.readers, l.Type)
			a.kept = a.kept || l.Type == graph.Linear || l.Type == graph.Scale || l.Type == graph.Product || l.Type == graph.Grouped || g.coversMap(l)
			a.thin = a.uses == 1 && (l.Type == graph.Depthwise || l.Type == graph.Conv && backend.Geometry(g.net, l, 1).Pointwise())
		}
	}
	for _, v := range to {
		g.values[v].uses++
		g.values[v].thin = false
	}
}

// shape is a value's shape in the graph.
func (g *tape) shape(v int) []int {
	s := g.net.Values[v]
	return []int{g.batch, s.H, s.W, s.C}
}

// output reserves memory for the output of a layer.
func (g *tape) output(v int, over ...*backend.Memory) *backend.Memory {
	return g.memory.Reserve(g.batch*g.net.Values[v].Len(), over...)
}

// produce makes n the node of value v. A value with several consumers gets a fork.
func (g *tape) produce(v int, n symbol) error {
	a := &g.values[v]
	a.node, a.dst, a.constant = n, memoryOf(n), g.frozen
	if a.uses > 1 && !a.constant {
		return g.addFork(a, g.shape(v))
	}
	return nil
}

func product(shape []int) int { return tensor.Shape(shape).TotalSize() }
