package trained

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// Model is a trained network.
type Model struct {
	Network *nn.Network
	State   *graph.State
	Config  nn.ModelConfig
	Digest  string         // of its bytes, see lookup.Open
	Revised string         // see weights.Model
	Notes   []string       // for the user: what was assumed, and what is most likely wrong
	Folder  storage.Bucket // where it lies
	File    string         // the file of the weights in it
	Licence string         // see weights.Model
	Source  *weights.Model // as it was found, without the Tensors
}

// Open reads the model that a user has named, see lookup.Open. All its weights must be there.
func Open(ctx context.Context, address string, o weights.Options) (*Model, error) {
	found, err := lookup.Open(ctx, address, o)
	if err != nil {
		return nil, err
	}
	n, s, c, err := found.Network()
	if err != nil {
		return nil, err
	}
	return &Model{
		Network: n, State: s, Config: c, Digest: found.Digest, Revised: found.Revised, Notes: found.Notes, Folder: found.Folder, File: found.File,
		Licence: found.Licence, Source: found,
	}, nil
}

// Resize makes the network take images of another size, if its weights fit that. It sees the same part of an image.
func (m *Model) Resize(size int) error {
	n, c, err := m.Config.Resized(m.Network, size)
	if err == nil {
		m.Network, m.Config = n, c
	}
	return err
}

// Start reads the weights that a user has named into a state of a network, for it to start with. The classifier and the projection
// may differ; notes say for the user what of the weights was not taken. normalize is how their images were normalised; nil: nothing says it.
func Start(ctx context.Context, address string, n *nn.Network, s *graph.State, o weights.Options) (normalize *weights.Normalize, notes []string, err error) {
	o.Bare = true
	found, err := lookup.Open(ctx, address, o)
	if err != nil {
		return nil, nil, err
	}
	if found.Config.Transformer.Depth > 0 {
		return nil, nil, fmt.Errorf("%s contains a vision transformer (%s), which can be a teacher but not a student", found.Folder.URL(), found.Config.Architecture)
	}
	if found.Config.Architecture == arch.ONNX {
		return nil, nil, fmt.Errorf("%s/%s has a design of its own; to train it, set student.architecture to onnx", found.Folder.URL(), found.File)
	}
	left, err := n.Start(s, &safetensors.File{Tensors: found.TensorsFor(n.Epsilon())})
	if errors.Is(err, nn.ErrWeights) {
		theirs, mine := found.Config, n.Config()
		if theirs.Architecture != "" && theirs.Architecture != mine.Architecture || theirs.Width > 0 && theirs.Width != mine.Width {
			err = fmt.Errorf("it contains a %s of width %v, but the student is a %s of width %v: %w", theirs.Architecture, theirs.Width,
				mine.Architecture, mine.Width, err)
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s/%s: %w", found.Folder.URL(), found.File, err)
	}
	c := nn.ModelConfig{BGR: found.Config.BGR && n.Config().Channels == 3, Normalize: (*nn.Normalize)(found.Config.Normalize)}
	n.TakeRGB(s, &c)
	notes = append(notes, found.Notes...)
	for _, part := range left {
		notes = append(notes, fmt.Sprintf("loaded all weights from %s except %s", found.File, part))
	}
	return (*weights.Normalize)(c.Normalize), notes, nil
}
