package qat_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/onnxgraph"
	"pupil/internal/net/qat"
	"pupil/internal/net/train"
	"pupil/internal/tools/testonnx"
)

const batch = 16

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// trial is a calibrated student with some images.
type trial struct {
	qat.Student
	weights *graph.State
	images  []float32
	output  graph.Output
}

func newTrial(g *graph.Graph, weights *graph.State) trial {
	g.Input = graph.Preparation{Mean: []float64{0.485, 0.456, 0.406}, Std: []float64{0.229, 0.224, 0.225}}
	c, r := trial{Graph: g, Boxes: g.Shape(graph.Logits).H > 1, weights: weights}, random.New(random.PurposeTest, 1)
	if g.Value(graph.Logits) < 0 {
		c.output = graph.Pooled
	}
	pixels := make([][]byte, batch)
	for n := range pixels {
		colour := []int{r.IntN(128), r.IntN(128), r.IntN(128)}
		for i := range g.Values[0].Len() {
			v := colour[i%3] + r.IntN(128)
			pixels[n], c.images = append(pixels[n], byte(v)), append(c.images, float32((float64(v)/255-g.Input.Mean[i%3])/g.Input.Std[i%3]))
		}
	}
	weights.Ranges = must(c.Calibrate(weights, pixels))
	return c
}

func drawn(g *graph.Graph) trial {
	weights := g.NewState()
	g.Init(weights, 1)
	return newTrial(g, weights)
}

// step returns the output of a training step, and the gradient of the sum of every other element.
func (c trial) step(g *graph.Graph, weights *graph.State, freeze int) (output, gradients []float32) {
	gradients = make([]float32, len(weights.Params))
	lane := must(train.New(g, weights, train.Config{
		Batch: batch, Freeze: freeze, FreezeNorms: true, Outputs: []graph.Output{c.output}, Gradients: gradients, Statistics: slices.Clone(weights.Buffers),
		Loss: func(outputs, gradients [][]float32) (float64, error) {
			output = slices.Clone(outputs[0])
			for i := range output {
				gradients[0][i] = float32(i % 2)
			}
			return 0, nil
		},
	}))
	must(lane, lane.Run(c.images))
	return output, gradients
}

func (c trial) simulated(freeze int) (output, gradients []float32) {
	s, rounded := must(c.Simulate(c.weights.Ranges)), c.Graph.NewState()
	s.Round(rounded, c.weights, 2)
	return c.step(s.Graph, rounded, freeze)
}

func (c trial) integer(o graph.Output) []float32 {
	inference := must(c.Freeze(c.weights)).NewInference(batch)
	return must(inference, inference.Run(c.images)).Value(c.Graph.Value(o))
}

// distance is the sum of the differences, relative to the sum of the wanted magnitudes.
func distance(got, want []float32) float64 {
	var off, size float64
	for i, v := range want {
		off, size = off+math.Abs(float64(got[i]-v)), size+math.Abs(float64(v))
	}
	return off / size
}

// The networks are shallow, since a tie that falls the other way changes some roundings in every later layer.
func TestSimulationRoundsAsTheIntegerNetwork(t *testing.T) {
	for _, act := range []graph.Activation{"", graph.ReLU, graph.ReLU6, graph.HardSwish, graph.HardSigmoid} {
		b := graph.NewBuilder(8, 3)
		x := b.Conv(0, graph.Filter{Name: "stem", Norm: "norm", Outputs: 12, Size: 3, Stride: 2, Act: act})
		x = b.Add(b.Conv(x, graph.Filter{Name: "filter", Outputs: 12, Size: 3, Stride: 1, Depthwise: true}), x, "")
		b.Outputs[graph.Logits] = b.Conv(x, graph.Filter{Name: "map", Outputs: 6, Size: 1, Stride: 1})
		c := drawn(b.Graph)
		exact, _ := c.step(c.Graph, c.weights, 0)
		simulated, _ := c.simulated(0)
		want := c.integer(graph.Logits)
		if got, plain := distance(simulated, want), distance(exact, want); !(got < plain/4) {
			t.Errorf("%q: the simulation is off by %.2g, and float32 by %.2g", act, got, plain)
		}
	}
}

// With every kind of layer, the simulation's outputs are near the integer network's, and its gradients near those of float32.
func TestEveryLayerLearnsThroughTheRounding(t *testing.T) {
	trials := map[string]trial{"decoder": drawn(must(arch.New(arch.Config{Architecture: "resnet10", Width: 0.125, Size: 64, Channels: 3, Outputs: 6, Decoder: 8})))}
	for name, build := range testonnx.Students {
		b := testonnx.New(1, 17, 0, 3, testonnx.Size, testonnx.Size)
		g, _ := must(onnxgraph.NewModel(must(onnxfile.Decode(b.File(build(b)...), nil)), onnxgraph.Options{Size: testonnx.Size})).Student()
		config, weights, err := arch.List(g, g.Interface)
		trials[name] = newTrial(must(arch.New(must(config, err))), weights)
	}
	for name, c := range trials {
		for freeze := range 2 {
			if _, err := c.Graph.Stages(freeze); err != nil { // it has only one
				break
			}
			_, want := c.step(c.Graph, c.weights, freeze)
			output, got := c.simulated(freeze)
			if off, turned := distance(output, c.integer(c.output)), distance(got, want); !(off < 0.05 && turned < 0.1) {
				t.Errorf("%s with %d frozen stages: the outputs are off by %.2g, and the gradients by %.2g", name, freeze, off, turned)
			}
		}
	}
}

func TestProjectionOfIntegerFeatures(t *testing.T) {
	c := drawn(must(arch.New(arch.Config{Architecture: "resnet10", Width: 0.125, Size: 32, Channels: 3, Outputs: 3, Projection: 5})))
	c.output = graph.Projection
	want, _ := c.step(c.Graph, c.weights, 0)
	if off := distance(c.integer(graph.Projection), want); !(off < 0.05) {
		t.Errorf("the projection is off by %.2g", off)
	}
}

func TestOutlineTakesTheMemoryOfTheSimulation(t *testing.T) {
	c := drawn(must(arch.New(arch.Config{Architecture: "mobilenet_v3_small", Width: 0.5, Size: 32, Channels: 3, Outputs: 3})))
	lane := train.Config{Batch: 2, Outputs: []graph.Output{graph.Logits}}
	got, want := must(train.Bytes(qat.Outline(c.Graph), lane)), must(train.Bytes(must(c.Simulate(c.weights.Ranges)).Graph, lane))
	if math.Abs(float64(got)/float64(want)-1) > 0.1 {
		t.Errorf("got %d bytes, want about %d", got, want)
	}
}
