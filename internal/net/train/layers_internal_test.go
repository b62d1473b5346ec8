package train

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"gorgonia.org/gorgonia"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

// layerTests are networks of one layer or two. Values 1 and following are leaves: inputs whose gradients are checked.
var layerTests = []struct {
	name   string
	seed   uint64
	leaves []graph.Shape
	build  func(b *graph.Builder) int
}{
	{"dense", 6, []graph.Shape{{H: 5, W: 4, C: 3}}, func(b *graph.Builder) int {
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 5, Size: 3, Stride: 1})
	}},
	{"dense stride 2 relu", 6, []graph.Shape{{H: 5, W: 6, C: 3}}, func(b *graph.Builder) int {
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 4, Size: 3, Stride: 2, Act: graph.ReLU})
	}},
	{"dense 7x7 stride 2", 2, []graph.Shape{{H: 8, W: 8, C: 2}}, func(b *graph.Builder) int {
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 3, Size: 7, Stride: 2})
	}},
	{"dense by Winograd's algorithm", 4, []graph.Shape{{H: 5, W: 6, C: 8}}, func(b *graph.Builder) int {
		b.Winograd = true
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 5, Size: 3, Stride: 1, Act: graph.ReLU})
	}},
	{"pointwise relu6", 4, []graph.Shape{{H: 3, W: 4, C: 6}}, func(b *graph.Builder) int {
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 9, Size: 1, Stride: 1, Act: graph.ReLU6})
	}},
	{"pointwise stride 2", 6, []graph.Shape{{H: 5, W: 4, C: 6}}, func(b *graph.Builder) int {
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 3, Size: 1, Stride: 2})
	}},
	{"depthwise hard-swish", 2, []graph.Shape{{H: 5, W: 4, C: 9}}, func(b *graph.Builder) int {
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 9, Size: 3, Stride: 1, Depthwise: true, Act: graph.HardSwish})
	}},
	{"depthwise 5x5 stride 2", 4, []graph.Shape{{H: 6, W: 5, C: 4}}, func(b *graph.Builder) int {
		return b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 4, Size: 5, Stride: 2, Depthwise: true})
	}},
	{"linear", 7, []graph.Shape{{H: 1, W: 1, C: 6}}, func(b *graph.Builder) int {
		return b.Linear(1, "l", 4, "", graph.Init{}, graph.Init{})
	}},
	{"linear relu", 7, []graph.Shape{{H: 1, W: 1, C: 6}}, func(b *graph.Builder) int {
		return b.Linear(1, "l", 4, graph.ReLU, graph.Init{}, graph.Init{}, 1, 1)
	}},
	{"linear hard-swish", 4, []graph.Shape{{H: 1, W: 1, C: 6}}, func(b *graph.Builder) int {
		return b.Linear(1, "l", 4, graph.HardSwish, graph.Init{}, graph.Init{})
	}},
	{"linear hard-sigmoid", 2, []graph.Shape{{H: 1, W: 1, C: 6}}, func(b *graph.Builder) int {
		return b.Linear(1, "l", 4, graph.HardSigmoid, graph.Init{}, graph.Init{})
	}},
	{"join", 1, []graph.Shape{{H: 3, W: 3, C: 4}, {H: 3, W: 3, C: 4}}, func(b *graph.Builder) int { return b.Add(1, 2, "") }},
	{"join relu", 1, []graph.Shape{{H: 3, W: 3, C: 4}, {H: 3, W: 3, C: 4}}, func(b *graph.Builder) int { return b.Add(1, 2, graph.ReLU) }},
	{"gate", 8, []graph.Shape{{H: 3, W: 3, C: 4}, {H: 1, W: 1, C: 4}}, func(b *graph.Builder) int { return b.Scale(1, 2) }},
	{"average pool", 4, []graph.Shape{{H: 3, W: 4, C: 5}}, func(b *graph.Builder) int { return b.Mean(1) }},
	{"max pool", 4, []graph.Shape{{H: 6, W: 5, C: 3}}, func(b *graph.Builder) int { return b.MaxPool(1, "maxpool", 3, 2) }},
	{"max pool without padding", 4, []graph.Shape{{H: 6, W: 5, C: 3}}, func(b *graph.Builder) int { return b.MaxPool(1, "maxpool", 2, 2) }},
	{"shortcut", 4, []graph.Shape{{H: 5, W: 4, C: 3}}, func(b *graph.Builder) int { return b.Shortcut(1, 7, 2) }},
	{"upsample", 4, []graph.Shape{{H: 3, W: 2, C: 3}}, func(b *graph.Builder) int { return b.Upsample(1) }},
	{"upsample of one pixel", 4, []graph.Shape{{H: 1, W: 1, C: 9}}, func(b *graph.Builder) int { return b.Upsample(1) }},
	{"linear at each pixel", 7, []graph.Shape{{H: 2, W: 3, C: 6}}, func(b *graph.Builder) int {
		return b.Linear(1, "l", 4, "", graph.Init{}, graph.Init{}, 1, 1)
	}},
	{"fork", 2, []graph.Shape{{H: 3, W: 3, C: 4}}, func(b *graph.Builder) int {
		x := b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 4, Size: 1, Stride: 1})
		return b.Add(x, x, "")
	}},
	{"fork to a layer without parameters", 2, []graph.Shape{{H: 3, W: 3, C: 4}}, func(b *graph.Builder) int {
		x := b.Linear(1, "l", 4, "", graph.Init{}, graph.Init{}, 1, 1)
		y := b.Add(x, x, "")
		return b.Scale(y, b.Mean(x))
	}},
	{"fork of three", 7, []graph.Shape{{H: 3, W: 3, C: 4}}, func(b *graph.Builder) int {
		x := b.Conv(1, graph.Filter{Name: "c1", Norm: "n1", Outputs: 4, Size: 1, Stride: 1})
		s := b.Mean(x)
		y := b.Conv(x, graph.Filter{Name: "c2", Norm: "n2", Outputs: 4, Size: 3, Stride: 1})
		return b.Scale(b.Add(y, x, graph.ReLU), s)
	}},
	{"squeeze and excite", 2, []graph.Shape{{H: 3, W: 3, C: 8}}, func(b *graph.Builder) int {
		x := b.Conv(1, graph.Filter{Name: "c", Norm: "n", Outputs: 8, Size: 1, Stride: 1, Act: graph.HardSwish})
		s := b.Linear(b.Mean(x), "fc1", 4, graph.ReLU, graph.Init{}, graph.Init{}, 1, 1)
		return b.Scale(x, b.Linear(s, "fc2", 8, graph.HardSigmoid, graph.Init{}, graph.Init{}, 1, 1))
	}},
	{"residual", 6, []graph.Shape{{H: 4, W: 4, C: 3}}, func(b *graph.Builder) int {
		x := b.Conv(1, graph.Filter{Name: "c1", Norm: "n1", Outputs: 3, Size: 3, Stride: 1})
		y := b.Conv(x, graph.Filter{Name: "c2", Norm: "n2", Outputs: 3, Size: 3, Stride: 1, Act: graph.ReLU})
		return b.Add(y, x, graph.ReLU)
	}},
}

// The scalar is L = sum r y with random r, summed in float64 from the float32 outputs y. The central difference
// (L(p+h) - L(p-h)) / 2h has an error of h^2 L”'/6 (about 1e-6 L”' for h = 2^-9) and of rounding: y has about 100
// elements with an error of 6e-8 each, so L one of 1e-6 and the difference one of 3e-4, where gradients have a size of
// 0.1 to 10. Each test's seed is one for which no element is nearer to a kink of an activation than h moves it.
const (
	differenceStep      = 0x1p-9
	differenceTolerance = 2e-3 // of the largest element of a gradient
)

func TestGradientsAreCentralDifferences(t *testing.T) {
	for _, test := range layerTests {
		t.Run(test.name, func(t *testing.T) {
			newLayerCheck(t, test.seed, test.leaves, func(b *graph.Builder) []int { return []int{test.build(b)} }).compare(t)
		})
	}
}

// With frozen statistics, a depthwise layer behind a norm is a sandwich, which takes over a part of squeeze-and-excitation.
func TestGradientsOfSandwichesAreCentralDifferences(t *testing.T) {
	for _, test := range []struct {
		seed                uint64
		size, stride, input int // with as many channels as are expanded, gradients may take each other's memory
		act                 graph.Activation
		excited             bool
	}{{3, 3, 1, 8, graph.ReLU6, false}, {1, 5, 2, 3, graph.HardSwish, false}, {4, 5, 1, 3, graph.HardSwish, true}, {3, 3, 2, 3, graph.ReLU, true}} {
		t.Run(fmt.Sprintf("%+v", test), func(t *testing.T) {
			c := newLayerCheck(t, test.seed, []graph.Shape{{H: 3, W: 2, C: test.input}}, func(b *graph.Builder) []int {
				x := b.Conv(1, graph.Filter{Name: "expand", Norm: "n1", Outputs: 8, Size: 1, Stride: 1, Act: test.act})
				x = b.Conv(x, graph.Filter{Name: "filter", Norm: "n2", Outputs: 8, Size: test.size, Stride: test.stride, Depthwise: true, Act: test.act})
				if test.excited {
					x = b.Scale(x, b.Linear(b.Mean(x), "excite", 8, graph.HardSigmoid, graph.Init{}, graph.Init{}, 1, 1))
				}
				return []int{b.Conv(x, graph.Filter{Name: "project", Norm: "n3", Outputs: 3, Size: 1, Stride: 1})}
			}, freezeNorms)
			if !slices.ContainsFunc(c.training.tape.made, func(o *op) bool { return o.name == "sandwich gradients" }) {
				t.Fatal("there is no sandwich")
			}
			c.compare(t)
		})
	}
}

// freezeNorms gives the norms statistics of 1 to 5.
func freezeNorms(t *Training) {
	t.config.FreezeNorms = true
	for i := range t.state.Buffers {
		t.state.Buffers[i] = float32(1 + i%5)
	}
}

// compare checks the gradients of all parameters and leaves.
func (c *layerCheck) compare(t *testing.T) {
	t.Helper()
	c.run(t)
	for _, p := range c.net.Params {
		values, got := c.state.Params[p.Offset:][:p.Len], c.gradients[p.Offset:][:p.Len]
		got = append([]float32(nil), got...)
		if node := c.leafGradients[p.Name]; node != nil {
			copy(got, node.Value().Data().([]float32))
		}
		compareDifferences(t, c, p.Name, values, got)
	}
}

// A criterion on several outputs at once: the gradients that meet in the pooled features, from the classifier, the
// projection and the criterion itself, are all there. What does not lead to an output has gradient 0.
func TestGradientsOfSeveralOutputsAreCentralDifferences(t *testing.T) {
	for _, outputs := range [][]graph.Output{
		{graph.Logits},
		{graph.Pooled},
		{graph.Projection},
		{graph.Logits, graph.Pooled},
		{graph.Projection, graph.Logits},
		{graph.Pooled, graph.Projection},
		{graph.Logits, graph.Pooled, graph.Projection},
		{graph.Projection, graph.Pooled, graph.Logits},
	} {
		t.Run(fmt.Sprint(outputs), func(t *testing.T) {
			newLayerCheck(t, 1, []graph.Shape{{H: 2, W: 1, C: 6}}, func(b *graph.Builder) []int {
				x := b.Linear(b.Pool(1), "classifier.0", 7, graph.HardSwish, graph.Init{}, graph.Init{})
				b.Outputs[graph.Logits] = b.Linear(x, "classifier.3", 4, "", graph.Init{}, graph.Init{})
				b.Outputs[graph.Projection] = b.Linear(b.Value(graph.Pooled), "projection", 5, "", graph.Init{}, graph.Init{})
				var values []int
				for _, o := range outputs {
					values = append(values, b.Value(o))
				}
				return values
			}).compare(t)
		})
	}
}

// gorgonia would merge two operations of equal hash in silence, and run one that comes late.
func TestBrokenGraphsAreRefused(t *testing.T) {
	b := graph.NewBuilder(1, 1)
	_, err := newTape(b.Graph, 1, nil, false, func(g *tape) error {
		x, y := g.newOp("twin", g.memory.Reserve(1), 1), g.newOp("twin", g.memory.Reserve(1), 1)
		y.id = x.id
		if _, err := g.apply(x, g.images); err != nil {
			return err
		}
		_, err := g.apply(y, g.images)
		return err
	})
	if !errors.Is(err, errCollision) {
		t.Errorf("twins: got %v", err)
	}
	_, err = newTape(b.Graph, 1, nil, false, func(*tape) error { panic("gorgonia's way to say so") })
	if err == nil || !strings.Contains(err.Error(), "gorgonia's way") {
		t.Errorf("a panic: got %v", err)
	}
	g := &tape{}
	first, late := g.newOp("first", g.memory.Reserve(1), 1), g.newOp("late", g.memory.Reserve(1), 1)
	late.run = func([][]float32) error { return nil }
	if _, err := late.Do(); err == nil || !strings.Contains(err.Error(), "late (operation 1) is executed at place 0") {
		t.Errorf("out of order: got %v", err)
	}
	if _, err := first.Do(gorgonia.NewF32(1)); err == nil || !strings.Contains(err.Error(), "0 inputs") {
		t.Errorf("too many inputs: got %v", err)
	}
}

func compareDifferences(t *testing.T, c *layerCheck, name string, values, got []float32) {
	t.Helper()
	largest, worst := 0.0, 0.0
	for i := range values {
		was := values[i]
		values[i] = was + differenceStep
		high := c.run(t)
		values[i] = was - differenceStep
		low := c.run(t)
		values[i] = was
		want := (high - low) / (2 * differenceStep)
		largest = max(largest, math.Abs(want))
		worst = max(worst, math.Abs(want-float64(got[i])))
	}
	if !(worst <= differenceTolerance*largest) {
		t.Errorf("%s: differs by %.2g from a gradient of size %.2g", name, worst, largest)
	}
	t.Logf("%s: %.1e of %.2g", name, worst/largest, largest)
}

// layerCheck is a training graph whose leaves are parameters.
type layerCheck struct {
	net           *graph.Graph
	state         *graph.State
	gradients     []float32
	training      *Training
	leafGradients map[string]symbol
	loss          float64
}

const layerBatch = 3

func newLayerCheck(t *testing.T, seed uint64, leaves []graph.Shape, build func(b *graph.Builder) []int, changes ...func(*Training)) *layerCheck {
	t.Helper()
	b := graph.NewBuilder(1, 1)
	names := []string{"x", "s"}
	for i, v := range leaves {
		b.Values = append(b.Values, v)
		b.Param(names[i], graph.Weight, graph.Init{}, layerBatch*v.Len())
	}
	outputs := build(b)
	c := &layerCheck{net: b.Graph, state: b.NewState(), leafGradients: map[string]symbol{}}
	r := random.New(random.PurposeTest, seed)
	for i := range c.state.Params {
		c.state.Params[i] = float32(r.Normal())
	}
	c.gradients = make([]float32, graph.Len(b.Params))
	weights := make([][]float64, len(outputs))
	for i, v := range outputs {
		weights[i] = make([]float64, layerBatch*b.Values[v].Len())
		for j := range weights[i] {
			weights[i][j] = r.Normal()
		}
	}
	c.training = &Training{state: c.state, nodes: map[int]symbol{}, config: Config{
		Gradients: c.gradients, Statistics: make([]float32, graph.Len(b.Buffers)),
		Loss: func(y, gradients [][]float32) (float64, error) {
			c.loss = 0
			for i := range weights {
				for j, w := range weights[i] {
					c.loss += w * float64(y[i][j])
					gradients[i][j] = float32(w)
				}
			}
			return c.loss, nil
		},
	}}
	for _, change := range changes {
		change(c.training)
	}
	var err error
	c.training.tape, err = newTape(b.Graph, layerBatch, c.training, false, func(g *tape) error {
		return c.build(g, len(leaves), outputs)
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *layerCheck) build(g *tape, leaves int, outputs []int) error {
	layers := g.net.Prune(outputs...).Ops
	g.plan(layers, outputs)
	for i := range leaves {
		v := g.net.Values[i+1]
		p := g.net.Params[i]
		n := g.parameter(p.Name, c.state.Params[p.Offset:][:p.Len], layerBatch, v.H, v.W, v.C)
		g.values[i+1].node = n
		g.train.nodes[i] = n
		g.train.wrt = append(g.train.wrt, i)
	}
	for i := range layers {
		if err := operations[layers[i].Type](g, &layers[i]); err != nil {
			return err
		}
	}
	if err := g.backward(outputs); err != nil {
		return err
	}
	for i := range leaves {
		c.leafGradients[g.net.Params[i].Name] = g.train.nodes[i].Deriv()
	}
	return nil
}

// run returns L.
func (c *layerCheck) run(t *testing.T) float64 {
	t.Helper()
	if err := c.training.Run(make([]float32, layerBatch)); err != nil {
		t.Fatal(err)
	}
	return c.loss
}

// The plans of networks need no more than what is needed at one time: nothing is lost between places.
func TestPlansAreTight(t *testing.T) {
	for _, name := range []string{"resnet18_cifar", "resnet50", "mobilenet_v2", "mobilenet_v3_large"} {
		n, err := arch.New(arch.Config{Architecture: name, Width: 0.5, Outputs: 10, Size: 64, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		training, err := build(n, nil, Config{Batch: 8, Outputs: []graph.Output{graph.Logits}})
		if err != nil {
			t.Fatal(err)
		}
		if planned, needed := training.tape.memory.Needed(); planned < needed || float64(planned) > 1.01*float64(needed) {
			t.Errorf("%s: %d bytes, where %d are needed at one time", name, planned, needed)
		}
	}
}
