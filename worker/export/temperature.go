package export

import (
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

// tempered returns weights whose last layer has taken in the bias and the temperature of the network's own classifier, so that no runtime needs to know of them.
func (c *Config) tempered(n *nn.Network, s *graph.State) *graph.State {
	if !c.Own || c.Confidence == nil || c.Confidence.Temperature == 0 && c.Confidence.Bias == nil {
		return s
	}
	g, out := n.Graph(), *s
	last := g.Maker(g.Value(graph.Logits))
	for slices.Contains([]graph.Type{graph.Mean, graph.MaxPool, graph.AveragePool, graph.Crop, graph.PReLU}, last.Type) { // these pass a factor on
		last = g.Maker(last.In[0])
	}
	out.Params = slices.Clone(s.Params)
	if bias := g.LogitBias(); bias != nil { // no other network is given one
		confidence.Shift(bias.Of(out.Params), c.Confidence)
	}
	for _, p := range last.Tensors() {
		confidence.Divide(p.Of(out.Params), c.Confidence)
	}
	return &out
}
