package weights

import (
	"fmt"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/storage/safetensors"
)

// Network builds the model's network, and moves the Tensors into its state. All its weights must be there.
func (m *Model) Network() (n *nn.Network, s *graph.State, c nn.ModelConfig, err error) {
	where := m.Folder.URL() + "/"
	if c, err = m.modelConfig(); err != nil {
		return nil, nil, c, fmt.Errorf("%s%s: %w", where, ConfigFile, err)
	}
	if n, s, err = m.networkOf(c.Config); err != nil {
		return nil, nil, c, fmt.Errorf("%s%w", where, err)
	}
	n.TakeRGB(s, &c)
	c.Int8, m.Tensors = m.Int8, nil
	return n, s, c, nil
}

// networkOf builds a model's network with its weights. An error begins with the file that is at fault.
func (m *Model) networkOf(c arch.Config) (*nn.Network, *graph.State, error) {
	if m.ONNX != nil {
		n, s := nn.FromONNX(m.ONNX)
		return n, s, nil
	}
	n, err := nn.New(c)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", ConfigFile, err)
	}
	s := n.NewState()
	if err := n.Import(s, &safetensors.File{Tensors: m.TensorsFor(n.Epsilon())}); err != nil {
		kind := ""
		if m.Torch {
			kind = ", a PyTorch file"
		}
		return nil, nil, fmt.Errorf("%s%s: %w", m.File, kind, err)
	}
	return n, s, nil
}

// modelConfig is the config.json of a model: the one next to the weights, if it is whole, else what was found out.
func (m *Model) modelConfig() (nn.ModelConfig, error) {
	if m.Written != nil {
		return nn.DecodeModelConfig(m.Written)
	}
	c := m.Config
	out := nn.ModelConfig{
		Architecture: c.Architecture, Width: c.Width, Outputs: c.Outputs, Size: c.Size, Channels: c.Channels, Projection: c.Projection,
		Embedding: c.Embedding, Hidden: c.Hidden, Decoder: c.Decoder, Pyramid: c.Pyramid, Transformer: c.Transformer,
		Resize: c.Resize, Rounded: c.Rounded, Interpolation: c.Interpolation, Crop: c.Crop, Classes: c.Classes,
	}
	out.Background, out.Levels, out.Task, out.Aspect = c.Background, c.Levels, c.Task, c.Aspect
	out.BGR, out.Landmarks, out.Draft = c.BGR, c.Landmarks, c.Draft
	if c.Normalize != nil {
		out.Normalize = &nn.Normalize{Mean: c.Normalize.Mean, Std: c.Normalize.Std}
	}
	return out, out.Validate()
}
