package quantize

import (
	"errors"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
)

// Measure returns the ranges of a lowered graph's channels on the images.
func (c Config) Measure(g *graph.Graph) (Ranges, error) {
	if len(c.Images) == 0 {
		return nil, errors.New("there are no images to calibrate with")
	}
	c.Images = subset.Spread(c.Images, Images)
	seen := NewRanges(g)
	if err := c.observe(g, made(g), seen.add); err != nil {
		return nil, err
	}
	seen.adjust(g)
	return seen, nil
}

// Plan is a graph with balanced channels, which is ready to be rounded.
type Plan struct {
	Graph *graph.Graph
	Spans [][2]float32 // by its values

	// By the values of the graph that was balanced:
	At    []int // the value in Graph
	units []unit
}

// Unit is what 1 means in a channel of At[value].
func (p *Plan) Unit(value, channel int) float32 { return p.units[value].of(channel) }

// Balance rewrites a lowered graph so that its channels have like ranges. The outputs keep the unit 1, except for the last apart channels of the logits,
// which a convolution must make. The units depend only on the ranges.
func Balance(g *graph.Graph, r Ranges, apart int) *Plan {
	units := chooseUnits(g, r)
	if apart > 0 {
		logits := r[g.Value(graph.Logits)]
		first, u := len(logits)-apart, slices.Repeat(unit{1}, len(logits))
		others := union(logits[:first], nil)
		for c := first; c < len(u); c++ {
			u[c] = max(logits[c][0]/min(others[0], -1), logits[c][1]/max(others[1], 1), 1.0/64)
		}
		units[g.Value(graph.Logits)] = u
	}
	return balance(g, r, units)
}

// Compensate rounds the weights of a rounded graph afresh, so that their errors cancel on the images. Its first operations are those of exact.
func (c Config) Compensate(exact, rounded *graph.Graph) error {
	c.Images = subset.Spread(c.Images, Images)
	inputs := newMoments(exact)
	if err := c.observe(exact, made(exact), inputs.add); err != nil {
		return err
	}
	inputs.compensate(rounded, c.Most)
	return nil
}
