package shrinker

import (
	"maps"
	"math"
	"slices"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/trained"
)

// builtIn is a network whose architecture has a name. A cut leaves it that architecture with other arch.Widths, and with batch norms, so the result is a
// network like any other.
type builtIn struct {
	model  *trained.Model
	part   part
	layers []string // These are the layers of the uncut architecture that have a width.
}

// asBuiltIn returns nil for a network that brings its own layers, or whose features are those of a projection.
func asBuiltIn(m *trained.Model, p part) (*builtIn, error) {
	c := m.Config.Config
	if !slices.Contains(arch.Names(), c.Architecture) || c.Embedding {
		return nil, nil
	}
	c.Widths, c.Outputs, c.Projection, c.Decoder, c.Pyramid = "", max(1, c.Outputs), 0, 0, 0
	uncut, err := arch.New(c)
	if err != nil {
		return nil, err
	}
	b := &builtIn{model: m, part: p}
	for _, o := range uncut.Ops {
		if o.MixesChannels() && o.Out != uncut.Value(graph.Logits) {
			b.layers = append(b.layers, o.Name)
		}
	}
	return b, nil
}

// bound returns the part that is cut, with its weights.
func (b *builtIn) bound() *graph.Graph {
	g := b.model.Network.Graph().Bind(b.model.State)
	if g.Outputs = maps.Clone(g.Outputs); b.part == beforeLast && b.model.Config.Outputs > 0 {
		g.Outputs[graph.Pooled] = g.Maker(g.Value(graph.Logits)).In[0]
	}
	if delete(g.Outputs, graph.Projection); b.part != whole {
		delete(g.Outputs, graph.Logits)
	}
	return g.Prune(g.ValuesOf(graph.Pooled, graph.Logits)...)
}

// boundAt is bound for another size of the input.
func (b builtIn) boundAt(side int) (*graph.Graph, error) {
	b.model = new(*b.model)
	if err := b.model.Resize(side); err != nil {
		return nil, err
	}
	return b.bound(), nil
}

// layer returns the operation with filters that has a name, or else one without a type.
func layer(g *graph.Graph, name string) graph.Op {
	if i := slices.IndexFunc(g.Ops, func(o graph.Op) bool { return o.Filters() && o.Name == name }); i >= 0 {
		return g.Ops[i]
	}
	return graph.Op{}
}

// design returns the architecture of a cut.
func (b *builtIn) design(cut *graph.Graph) arch.Config {
	channels := make([]int, len(b.layers))
	for i, name := range b.layers {
		if o := layer(cut, name); o.Filters() {
			channels[i] = cut.Values[o.Out].C
		}
	}
	c := b.model.Config.Config
	c.Widths, c.Projection, c.Decoder, c.Pyramid = arch.WidthsOf(channels), 0, 0, 0
	switch b.part {
	case backbone:
		c.Outputs, c.Hidden = 0, 0
	case beforeLast: // The last layer means nothing, but the hidden one before it needs it.
		c.Outputs = min(c.Outputs, 1)
	case whole:
	}
	return c
}

// with returns the model of a cut, given the channels that it has kept of each value. Only a student that trains like an uncut one needs these.
func (b *builtIn) with(cut *graph.Graph, kept [][]int, c nn.ModelConfig) (m *trained.Model, err error) {
	c.Config = b.design(cut)
	m = &trained.Model{Config: c}
	if m.Network, err = nn.New(c.Config); err != nil {
		return nil, err
	}
	m.State = m.Network.NewState()
	uncut := b.bound()
	for _, o := range m.Network.Graph().Bind(m.State).Ops {
		switch old, folded := layer(uncut, o.Name), layer(cut, o.Name); {
		case !o.Filters() || !folded.Filters():
		case b.part == beforeLast && o.Norm != nil:
			unfold(o, folded, old, kept[old.Out])
		default:
			fill(o, folded)
		}
	}
	return m, nil
}

// An optimiser's steps depend on how a channel's scale is shared between its filter and its norm. The recipes that repair a cut were tuned with all of it in the
// filter, and the default one with pretrained norms.

// fill makes a bound layer compute what a folded one does. Its norm only adds the bias.
func fill(to, folded graph.Op) {
	if copy(to.Weight.Data, folded.Weight.Data); to.Norm == nil {
		copy(to.Bias.Data, folded.Bias.Data)
		return
	}
	n := to.Norm
	for k, bias := range folded.Bias.Data {
		n.Mean.Data[k], n.Variance.Data[k], n.Scale.Data[k], n.Shift.Data[k] = 0, 1-n.Epsilon, 1, bias
	}
}

// unfold is fill for a layer with a norm, which has some channels of an old layer. The norm keeps its old statistics, and each filter the old mean square of
// its weights.
func unfold(to, folded, old graph.Op, kept []int) {
	copy(to.Weight.Data, folded.Weight.Data)
	rms := func(weights []float32, channel, channels int) float64 {
		sum := 0.0
		for i := channel; i < len(weights); i += channels {
			sum += float64(float64(weights[i]) * float64(weights[i]))
		}
		return math.Sqrt(sum * float64(channels) / float64(len(weights)))
	}
	const tiny = 1e-12
	n, was := to.Norm, old.Norm
	for k, c := range kept {
		factor := math.Copysign(max(tiny, rms(folded.Weight.Data, k, len(kept)))/max(tiny, rms(old.Weight.Data, c, was.Scale.Len)), float64(was.Scale.Data[c]))
		for i := k; i < len(to.Weight.Data); i += len(kept) {
			to.Weight.Data[i] = float32(float64(to.Weight.Data[i]) / factor)
		}
		n.Mean.Data[k], n.Variance.Data[k] = was.Mean.Data[c], was.Variance.Data[c]
		n.Scale.Data[k] = float32(factor * math.Sqrt(float64(n.Variance.Data[k])+float64(n.Epsilon)))
		n.Shift.Data[k] = float32(float64(folded.Bias.Data[k]) + float64(factor*float64(n.Mean.Data[k])))
	}
}
