package weights

import (
	"errors"
	"fmt"
	"strings"

	"pupil/internal/net/arch"
	"pupil/storage/safetensors"
)

// ErrUnknown says that weights are of a network that Pupil does not have.
var ErrUnknown = errors.New("the weights match no network that Pupil supports")

// anyNetwork is the way out for every network that Pupil cannot run.
const anyNetwork = "any network can teach through a file of its features (docs/teachers.md#a-file-of-features)"

// unknownNetwork is an ErrUnknown that says why, and what works instead.
func unknownNetwork(why error) error {
	return fmt.Errorf("%w: %w. Other convolutional networks can be given as ONNX, and %s", ErrUnknown, why, anyNetwork)
}

// recognise finds out which network a file's tensors are, and takes them in their order, with Pupil's names. What does not belong to the network
// is left out, and so is a strange classifier unless the tensors are wanted bare. A network that is not known still has a Match, for its prefix.
func (m *Model) recognise(tensors []safetensors.Tensor, bare bool) (*arch.Match, error) {
	match, err := arch.Recognise(shapesOf(tensors))
	if errors.Is(err, arch.ErrNames) {
		var some []string
		for _, t := range tensors[:min(len(tensors), 5)] {
			some = append(some, fmt.Sprintf("%.60s %v", t.Name, t.Shape))
		}
		err = fmt.Errorf("it begins with %s; Pupil reads %s", strings.Join(some, ", "), arch.Families())
	}
	left := 0
	m.Tensors = nil
	for _, t := range tensors {
		name, ok := match.Local(t.Name)
		if n, _ := t.Len(); !ok && n != 1 { // not a counter
			left++
		}
		if ok && (bare || !match.IsStrange(name)) {
			t.Name, t.Shape = match.Rename(name, t.Shape)
			m.Tensors = append(m.Tensors, t)
		}
	}
	if left > 0 {
		m.Notes = append(m.Notes, fmt.Sprintf("from %s, only the tensors under %s are loaded; left out: %d", m.File, match.Prefix, left))
	}
	if layers := match.Strange; len(layers) > 0 && !bare {
		m.Notes = append(m.Notes, fmt.Sprintf("the classifier in %s has extra layers (%s), whose operations cannot be inferred from the weights; "+
			"it is left out, and only the features are used", m.File, strings.Join(layers[:min(len(layers), 10)], ", ")))
	}
	if err != nil {
		return match, unknownNetwork(err)
	}
	return match, nil
}

func shapesOf(tensors []safetensors.Tensor) arch.Shapes {
	shapes := make(arch.Shapes, len(tensors))
	for _, t := range tensors {
		shapes[t.Name] = t.Shape
	}
	return shapes
}

func configOf(c arch.Config) Config {
	return Config{
		Architecture: c.Architecture, Width: c.Width, Outputs: c.Outputs, Size: c.Size, Channels: c.Channels, Projection: c.Projection, Hidden: c.Hidden,
		Transformer: c.Transformer,
	}
}
