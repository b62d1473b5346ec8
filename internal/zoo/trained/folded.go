package trained

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

// Folded returns a model of the architecture onnx that computes the same and can be trained. Its norms are folded into its weights, and it has no
// projection. If it comes from an ONNX file, its export has that file's input and outputs.
func (m *Model) Folded() (*Model, error) {
	if m.Config.Decoder > 0 {
		return nil, errors.New("it predicts masks or boxes, but must be a classifier or a feature extractor")
	}
	return m.fold(true)
}

// Backbone is Folded as far as the pooled features, without a classifier, a decoder or an ONNX file's interface. It resizes images as Pupil's own students do.
func (m *Model) Backbone() (*Model, error) {
	b, err := m.fold(false)
	if err != nil {
		return nil, err
	}
	b.Config.Task, b.Config.Classes, b.Config.Landmarks, b.Config.Aspect, b.Notes = "", nil, nil, 0, nil
	b.Config.Resize, b.Config.Rounded, b.Config.Interpolation, b.Config.Crop = 0, false, "", ""
	return b, nil
}

func (m *Model) fold(heads bool) (*Model, error) {
	g, lacking := m.Network.Graph(), []string(nil)
	switch {
	case g.Fixed != nil:
		return nil, fmt.Errorf("it is a vision transformer (%s), which can teach but cannot be trained", m.Config.Architecture)
	case m.Source != nil && m.Source.ONNX != nil:
		file, err := m.Source.ONNX.At(m.Config.Size)
		if err != nil {
			return nil, err
		}
		g, lacking = file.Student()
	default:
		g = g.Bind(m.State).Fold()
	}
	if !heads {
		g = new(*g)
		g.Outputs, g.Interface = maps.Clone(g.Outputs), nil
		delete(g.Outputs, graph.Logits)
	}
	folded, err := m.listed(g, g.Interface)
	if err != nil {
		return nil, fmt.Errorf("it can teach but cannot be trained: %w", err)
	}
	if lacking != nil {
		folded.Notes = []string{fmt.Sprintf("the student will lack these outputs of %s, which do not follow from its features or logits: %s",
			m.File, strings.Join(lacking, ", "))}
	}
	return folded, nil
}

// WithGraph returns a model from Folded with other layers, those of a bound graph whose outputs mean the same. It is for the packages of this module.
func (m *Model) WithGraph(g *graph.Graph) (*Model, error) {
	return m.listed(g, m.Network.Graph().Interface)
}

func (m *Model) listed(g *graph.Graph, keep *graph.Interface) (*Model, error) {
	c, state, err := arch.List(g, keep)
	if err != nil {
		return nil, err
	}
	out := &Model{State: state, Config: m.Config, Licence: m.Licence}
	out.Config.Config, out.Config.Provenance = c, nil
	if out.Network, err = nn.New(out.Config.Config); err != nil {
		return nil, err
	}
	return out, out.Network.Graph().Fits(state)
}
