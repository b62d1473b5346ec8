package export

import (
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/system"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/integer"
	"pupil/internal/net/nn"
	"pupil/internal/net/qat"
	"pupil/internal/net/quantize"
)

// Precision is how a file's numbers are written.
type Precision string

// The precisions. Shorter numbers make smaller files, which are less exact.
const (
	Float32 Precision = "float32"
	Float16 Precision = "float16" // weights; what is computed of them is float32
	Int8    Precision = "int8"    // weights and what is computed; see Quantized.Spared. It needs Config.Quantized
	Integer Precision = "integer" // int8 from the input, which is the pixels less 128, to the outputs. It needs Config.Quantized
)

// Range is from the least to the greatest value that a layer gives.
type Range [2]float32

// Pixels are images as a network takes them, [size, size, channels], as a Target's file takes them: 0 to 255.
func Pixels(images []float32, m nn.ModelConfig) []byte {
	c := Config{Model: m}
	mean, std := c.normalisation()
	return qat.Pixels(images, mean, std)
}

var errNoImages = errors.New("export: there are no images to calibrate with")

var errTransformer = errors.New("a vision transformer can be exported only as safetensors or as float32 ONNX (also for onnxruntime and photoprism); " +
	"for other runtimes and smaller files, train a student from it: pupil init IMAGES JOB --teacher MODEL")

// lowered is the network from pixels to its last output, with numbers as the Config's precision has them.
func (c *Config) lowered(n *nn.Network, s *graph.State) (*graph.Graph, error) {
	if n.Graph().Fixed != nil {
		return nil, errTransformer
	}
	return c.lower(n, s)
}

// lower is lowered that also takes a transformer, which only inference can then compute.
func (c *Config) lower(n *nn.Network, s *graph.State) (*graph.Graph, error) {
	if n.Graph().Fixed != nil && c.Precision != "" && c.Precision != Float32 {
		return nil, errTransformer
	}
	g, err := c.bound(n, s)
	if err != nil {
		return nil, err
	}
	if c.form.page {
		g = g.Ungroup(func(graph.Op) bool { return false })
	}
	if g.Value(graph.Logits) >= 0 {
		g = g.Fold().Lower(graph.Logits)
	} else {
		g = g.Fold().Lower(graph.Pooled)
	}
	switch c.Precision {
	case "", Float32:
		return g, nil
	case Float16:
		return g.MapWeights(encode.AsFloat16), nil
	case Int8:
		if q := c.Quantized; q != nil && (q.steps > c.steps() || q.integer != nil) {
			return nil, errors.New("export: int8: the network was quantized for another target; give Quantize the Config of Target.Adapt")
		} else if q != nil {
			return q.net, nil
		}
		if len(c.Ranges) != len(g.Values) {
			return nil, fmt.Errorf("export: int8: %d ranges for %d values, and nothing from Quantize", len(c.Ranges), len(g.Values))
		}
		return g.Round(func(v int) [2]float32 { return c.Ranges[v] }, c.steps()), nil
	}
	return nil, fmt.Errorf("export: the precision is %q; it must be %s, %s or %s", c.Precision, Float32, Float16, Int8)
}

// steps are how many a weight in int8 has on either side of 0. On x86 processors without VNNI, ONNX Runtime adds two products of 8 bits in 16 bits,
// which all but filters of 7 bits can exceed.
func (c *Config) steps() float32 {
	if c.form.pixels {
		return 64
	}
	return 127
}

// Quantized is a network in int8, with the classifier and for the target of the Config that it was made with.
type Quantized struct {
	net     *graph.Graph
	steps   float32
	integer *integer.Network // nil for int8
}

// Spared is the share of the multiply-adds that are done in float32: those of the layers that int8 would spoil.
func (q *Quantized) Spared() float64 { return quantize.Spared(q.net) }

// Quantize makes what int8 needs, or the Config's precision Integer, from images of the kind that the student will see: [size, size, channels], 0 to 255.
func Quantize(n *nn.Network, s *graph.State, c Config, images [][]byte) (*Quantized, error) {
	if c.Precision == Integer {
		return c.quantizeInteger(n, s, images)
	}
	c.Precision = Float32
	g, err := c.lowered(n, s)
	if err != nil {
		return nil, err
	}
	if g, err = quantize.Int8(g, quantize.Config{Images: images, Most: c.steps(), Progress: c.Progress}); err != nil {
		return nil, fmt.Errorf("export: int8: %w", err)
	}
	return &Quantized{net: g, steps: c.steps()}, nil
}

// Compute is what a file of the Config gives for images as Quantize takes them: logits, or features without a classifier.
func Compute(n *nn.Network, s *graph.State, c Config, images [][]byte) ([][]float32, error) {
	outputs, _, err := ComputeFeatures(n, s, c, images)
	return outputs, err
}

// ComputeFeatures is Compute that also gives the pooled features, [images, width]. Those of a network with a decoder are 0.
func ComputeFeatures(n *nn.Network, s *graph.State, c Config, images [][]byte) (outputs [][]float32, features []float32, err error) {
	if c.Precision == Integer {
		return c.computeInteger(images, n.Features())
	}
	g, err := c.lower(n, s)
	if err != nil {
		return nil, nil, err
	}
	last, pooled := len(g.Ops), g.Value(graph.Pooled)
	outputs, features = make([][]float32, len(images)), make([]float32, len(images)*n.Features())
	if g.Roundings != nil {
		g = g.Simulate()
	}
	return outputs, features, c.each(g, images, g.ValuesOf(graph.Pooled, graph.Logits), func(image, value int, data []float32) {
		if value == last {
			outputs[image] = slices.Clone(data)
		}
		if value == pooled {
			copy(features[image*len(data):], data)
		}
	})
}

// each computes images on all processors, and hands some values of each to take.
func (c *Config) each(g *graph.Graph, images [][]byte, values []int, take func(image, value int, data []float32)) error {
	frozen, err := infer.Freeze(g, infer.FreezeConfig{Direct: true})
	if err != nil {
		return err
	}
	var group errgroup.Group
	for first, workers := 0, system.Threads(); first < workers; first++ {
		group.Go(func() error {
			inference, err := infer.New(frozen, infer.Config{Batch: 1, Values: values})
			for i := first; i < len(images) && err == nil; i += workers {
				pixels := make([]float32, len(images[i]))
				for at, v := range images[i] {
					pixels[at] = float32(v)
				}
				if err = inference.Run(pixels); err != nil {
					return fmt.Errorf("export: image %d: %w", i, err)
				}
				for _, v := range values {
					take(i, v, inference.Value(v))
				}
				if c.Progress != nil {
					c.Progress()
				}
			}
			return err
		})
	}
	return group.Wait()
}
