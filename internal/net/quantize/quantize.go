// Package quantize turns a lowered graph into one for runtimes that compute in int8 alone, with the help of some images.
//
// Such runtimes give all channels of a value the same 256 steps. In pretrained MobileNets some channels reach 100, while others, which count as much, stay
// within the 0.4 below zero that hard swish has. So the graph is first rewritten to an equal one whose channels have like ranges (balance.go). Then weights
// are rounded so that their errors cancel on the images (compensate.go). Where that is not enough, some layers compute in float32 (spare.go).
package quantize

import (
	"math"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

// Images is how many images Int8 uses at most; more gain nothing. It computes each Passes times.
const (
	Images = 128
	Passes = 2
)

// Config says how a graph is quantized.
type Config struct {
	Images   [][]byte // of the kind that the network will see: [size, size, channels]
	Most     float32  // steps on either side of 0 of a weight that is multiplied in int8
	Progress func()   // called after each image of each pass; nil: nobody
}

// Int8 is like graph.Graph.Round. The result depends on the images and their order, but not on threads.
func Int8(g *graph.Graph, c Config) (*graph.Graph, error) {
	seen, err := c.Measure(g)
	if err != nil {
		return nil, err
	}
	plan := Balance(g, seen, 0)
	g, c.Images = plan.Graph, subset.Spread(c.Images, Images)
	inputs := newMoments(g)
	if err := c.observe(g, made(g), inputs.add); err != nil {
		return nil, err
	}
	round := func(most float32) *graph.Graph {
		rounded := g.Round(func(v int) span { return plan.Spans[v] }, most)
		inputs.compensate(rounded, most)
		return rounded
	}
	rounded := round(c.Most)
	finest := rounded
	if c.Most < math.MaxInt8 {
		finest = round(math.MaxInt8)
	}
	return c.spare(g, rounded, finest)
}

// made are all values but the image.
func made(g *graph.Graph) (values []int) {
	for _, o := range g.Ops {
		values = append(values, o.Out)
	}
	return values
}

// observe computes the images in order, and shows each one's pixels and wanted values to see, by their numbers.
func (c Config) observe(g *graph.Graph, wanted []int, see func(values [][]float32)) error {
	frozen, err := infer.Freeze(g, infer.FreezeConfig{Direct: true})
	if err != nil {
		return err
	}
	inference, err := infer.New(frozen, infer.Config{Batch: 1, Values: wanted})
	if err != nil {
		return err
	}
	values := make([][]float32, len(g.Values))
	for _, image := range c.Images {
		values[0] = values[0][:0]
		for _, v := range image {
			values[0] = append(values[0], float32(v))
		}
		if err := inference.Run(values[0]); err != nil {
			return err
		}
		for _, v := range wanted {
			values[v] = inference.Value(v)
		}
		see(values)
		if c.Progress != nil {
			c.Progress()
		}
	}
	return nil
}
