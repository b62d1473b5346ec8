package trained

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// Model is a trained network.
type Model struct {
	Network *nn.Network
	State   *graph.State
	Config  nn.ModelConfig
	Digest  string         // of its bytes, see weights.Open
	Revised string         // see weights.Model
	Notes   []string       // for the user: what was assumed, and what is most likely wrong
	Folder  storage.Bucket // where it lies
	File    string         // the file of the weights in it
	Licence string         // see weights.Model
	Source  *weights.Model // as it was found, without the Tensors
}

// Open reads the model that a user has named, see weights.Open. All its weights must be there.
func Open(ctx context.Context, address string, o weights.Options) (*Model, error) {
	found, err := weights.Open(ctx, address, o)
	if err != nil {
		return nil, err
	}
	where := found.Folder.URL() + "/"
	c, err := configOf(found)
	if err != nil {
		return nil, fmt.Errorf("%s%s: %w", where, weights.ConfigFile, err)
	}
	n, s, err := networkOf(found, c.Config)
	if err != nil {
		return nil, fmt.Errorf("%s%w", where, err)
	}
	n.TakeRGB(s, &c)
	c.Int8, found.Tensors = found.Int8, nil
	return &Model{
		Network: n, State: s, Config: c, Digest: found.Digest, Revised: found.Revised, Notes: found.Notes, Folder: found.Folder, File: found.File,
		Licence: found.Licence, Source: found,
	}, nil
}

// networkOf builds a model's network with its weights. An error begins with the file that is at fault.
func networkOf(found *weights.Model, c arch.Config) (*nn.Network, *graph.State, error) {
	if found.ONNX != nil {
		n, s := nn.FromONNX(found.ONNX)
		return n, s, nil
	}
	n, err := nn.New(c)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", weights.ConfigFile, err)
	}
	s := n.NewState()
	if err := n.Import(s, &safetensors.File{Tensors: found.TensorsFor(n.Epsilon())}); err != nil {
		kind := ""
		if found.Torch {
			kind = ", a PyTorch file"
		}
		return nil, nil, fmt.Errorf("%s%s: %w", found.File, kind, err)
	}
	return n, s, nil
}

// Resize makes the network take images of another size, if its weights fit that. It sees the same part of an image.
func (m *Model) Resize(size int) error {
	c := m.Config
	if size < 1 || size > arch.MaxSize {
		return fmt.Errorf("size is %d; it must be in 1..%d", size, arch.MaxSize)
	}
	if patch := c.Transformer.Patch; patch > 0 && size%patch != 0 && size != c.Size {
		below := max(patch, size-size%patch)
		return fmt.Errorf("%s uses patches of %d pixels, and %d is not a multiple of that; use %d or %d", c.Architecture, patch, size, below, below+patch)
	}
	c.Size, c.Resize, c.Landmarks = size, c.Resize*size/c.Size, c.LandmarksAt(size)
	n, err := m.Network.Resized(size)
	if err != nil {
		return err
	}
	m.Network, m.Config = n, c
	return nil
}

// configOf is the config.json of a model: the one next to the weights, if it is whole, else what was found out.
func configOf(m *weights.Model) (nn.ModelConfig, error) {
	if m.Written != nil {
		return nn.DecodeModelConfig(m.Written)
	}
	c := m.Config
	out := nn.ModelConfig{
		Config: arch.Config{
			Architecture: c.Architecture, Width: c.Width, Outputs: c.Outputs, Size: c.Size, Channels: c.Channels, Projection: c.Projection,
			Embedding: c.Embedding, Hidden: c.Hidden, Decoder: c.Decoder, Pyramid: c.Pyramid, Transformer: c.Transformer,
		},
		Resize: c.Resize, Rounded: c.Rounded, Interpolation: c.Interpolation, Crop: c.Crop, Classes: c.Classes,
	}
	out.Background, out.Levels, out.Task, out.Aspect = c.Background, c.Levels, c.Task, c.Aspect
	out.BGR, out.Landmarks = c.BGR, c.Landmarks
	if c.Normalize != nil {
		out.Normalize = &nn.Normalize{Mean: c.Normalize.Mean, Std: c.Normalize.Std}
	}
	return out, out.Validate()
}

// Start reads the weights that a user has named into a state of a network, for it to start with. The classifier and the projection
// may differ; notes say for the user what of the weights was not taken. normalize is how their images were normalised; nil: nothing says it.
func Start(ctx context.Context, address string, n *nn.Network, s *graph.State, o weights.Options) (normalize *weights.Normalize, notes []string, err error) {
	o.Bare = true
	found, err := weights.Open(ctx, address, o)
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
