package net_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/browser"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/integer"
	"pupil/internal/net/onnx"
	"pupil/internal/net/tflite"
	"pupil/internal/net/train"
	"pupil/internal/task/classes"
	"pupil/internal/tools/testsweep"
)

// bound is a graph with weights, for pixels from 0 to 1.
func bound(g *graph.Graph) (*graph.Graph, *graph.State) {
	s := g.NewState()
	g.Init(s, 1)
	b := g.Bind(s)
	b.Input.Mean, b.Input.Std = []float64{0, 0, 0}, []float64{1, 1, 1}
	return b, s
}

func rounded(g *graph.Graph) *graph.Graph {
	return g.Round(func(int) [2]float32 { return [2]float32{-1, 1} }, 127)
}

// consumers do their work with a graph, as far as they can.
var consumers = map[string]func(g *graph.Graph) error{
	"be used for inference": func(g *graph.Graph) error {
		b, _ := bound(g)
		for _, g := range []*graph.Graph{b, rounded(b.Fold().Lower(graph.Logits)).Simulate()} {
			f, err := infer.Freeze(g, infer.FreezeConfig{Quantized: g == b})
			if err != nil {
				return err
			}
			i, err := infer.New(f, infer.Config{Batch: 2, Values: g.ValuesOf(graph.Logits)})
			if err != nil {
				return err
			}
			if err := i.Run(make([]float32, 2*g.Values[0].Len())); err != nil {
				return err
			}
		}
		return nil
	},
	"be trained": func(g *graph.Graph) error {
		_, err := train.Bytes(g, train.Config{Batch: 2, Outputs: []graph.Output{graph.Logits}})
		return err
	},
	"be exported to ONNX": func(g *graph.Graph) error {
		b, _ := bound(g)
		for _, g := range []*graph.Graph{b, b.Fold(), rounded(b.Fold().Lower(graph.Logits))} {
			if _, err := onnx.Write(g, onnx.Options{Map: masks(g), Readout: classes.Task{}.Readout(make([]string, g.Shape(graph.Logits).C), nil)}); err != nil {
				return err
			}
		}
		return nil
	},
	"be exported to TensorFlow Lite": func(g *graph.Graph) error {
		b, _ := bound(g)
		_, err := tflite.Write(rounded(b.Fold().Lower(graph.Logits)), tflite.Options{Map: masks(b), Readout: classes.Task{}.Readout(make([]string, b.Shape(graph.Logits).C), nil)})
		return err
	},
	"become an integer network": func(g *graph.Graph) error {
		_, err := integer.Estimate(g, nil)
		return err
	},
	"be exported for a browser": func(g *graph.Graph) error {
		b, _ := bound(g)
		script, err := browser.Model(b.Fold().Lower(graph.Logits), browser.About{})
		for _, kind := range strings.Split(string(script), `"kind":`)[1:] {
			if kind, _, _ = strings.Cut(kind, ","); !strings.Contains(string(browser.Engine), "case "+kind+":") {
				return fmt.Errorf("student.js has no case %s", kind)
			}
		}
		return err
	},
}

// TestEachConsumerTakesEachArchitecture walks the architectures by the consumers.
func TestEachConsumerTakesEachArchitecture(t *testing.T) {
	for _, name := range testsweep.Every(7, arch.Names()) {
		g, err := arch.New(arch.Config{Architecture: name, Width: 0.125, Outputs: 3, Size: 32, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		for purpose, consume := range consumers {
			if err := consume(g); err != nil {
				t.Errorf("%s cannot %s: %v", name, purpose, err)
			}
		}
	}
}

// TestEachConsumerTakesADecoder does the same with a map of logits that is not square.
func TestEachConsumerTakesADecoder(t *testing.T) {
	for _, name := range []string{"mobilenet_v2_tf", "mobilenet_v3_small", "mobilenet_v4_conv_small", "resnet18"} {
		g, err := arch.NewAt(arch.Config{Architecture: name, Width: 0.125, Outputs: 3, Size: 32, Channels: 3, Decoder: 4}, 32, 64)
		if err != nil {
			t.Fatal(err)
		}
		for purpose, consume := range consumers {
			if err := consume(g); err != nil {
				t.Errorf("%s cannot %s: %v", name, purpose, err)
			}
		}
	}
}

// masks is how the logits are read, if they are a map.
func masks(g *graph.Graph) encode.Map { return encode.Map{Masks: g.Shape(graph.Logits).H > 1} }

// tiny is a classifier with one more operation behind a convolution.
func tiny(norm string, more graph.Type) *graph.Graph {
	b := graph.NewBuilder(4, 3)
	b.Name = "tiny"
	x := b.Conv(0, graph.Filter{Name: "conv", Norm: norm, Outputs: 4, Size: 1, Stride: 1})
	x = b.Op(graph.Op{Type: more, Name: "block", In: []int{x, x}}, b.Values[x])
	b.Outputs[graph.Logits] = b.Linear(b.Pool(x), "fc", 2, "", graph.Default(4), graph.Init{})
	return b.Graph
}

// TestWhatAConsumerLacks: the error names network, purpose and operation.
func TestWhatAConsumerLacks(t *testing.T) {
	for purpose, consume := range consumers {
		err := consume(tiny("norm", "recurrence"))
		if err == nil || slices.ContainsFunc([]string{"tiny ", "cannot " + purpose, `"recurrence"`, "block"}, func(part string) bool { return !strings.Contains(err.Error(), part) }) {
			t.Errorf("%s, with an unknown operation: %v", purpose, err)
		}
		if err := consume(tiny("", graph.Add)); err != nil {
			t.Errorf("%s, with a convolution without a batch norm: %v", purpose, err)
		}
	}
}

func Example() {
	g, err := arch.New(arch.Config{Architecture: "efficientnet_lite0", Width: 1, Outputs: 1000, Size: 224, Channels: 3})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(graph.Len(g.Params), "parameters,", len(g.Ops), "operations,", len(g.Fuse(g.Value(graph.Logits)).Ops), "when fused")
	// Output: 4652008 parameters, 60 operations, 51 when fused
}
