package nn

import (
	"fmt"

	"pupil/augment"
	"pupil/internal/net/arch"
)

// PlainView returns the network's pipeline without augmentation. It takes the largest centred square of an image, or resizes and then cuts it, and
// normalises the pixels.
func (c ModelConfig) PlainView() (*augment.Pipeline, error) {
	p := augment.Config{Size: c.Size, Channels: c.Channels, Resize: c.Resize, Rounded: c.Rounded, Bicubic: c.Interpolation == "bicubic", Cut: augment.Cut(c.Crop)}
	if p.Tones = c.Tones(); c.Config.Padded() {
		p.Resize = max(c.Resize, c.Size)
	}
	if c.Normalize != nil {
		p.Mean, p.Std = c.Normalize.Mean, c.Normalize.Std
	}
	return augment.New(p)
}

// Tones say what the network sees behind a transparent image, and how deep samples become eight bits.
func (c ModelConfig) Tones() augment.Tones {
	return augment.Tones{Background: c.Background, Levels: c.Levels}
}

// Resized returns the network and its config for images of another size, if its weights fit that. It sees the same part of an image.
func (c ModelConfig) Resized(n *Network, size int) (*Network, ModelConfig, error) {
	if size < 1 || size > arch.MaxSize {
		return nil, c, fmt.Errorf("size is %d; it must be in 1..%d", size, arch.MaxSize)
	}
	if patch := c.Transformer.Patch; patch > 0 && size%patch != 0 && size != c.Size {
		below := max(patch, size-size%patch)
		return nil, c, fmt.Errorf("%s uses patches of %d pixels, and %d is not a multiple of that; use %d or %d", c.Architecture, patch, size, below, below+patch)
	}
	c.Size, c.Resize, c.Landmarks = size, c.Resize*size/c.Size, c.LandmarksAt(size)
	n, err := n.Resized(size)
	return n, c, err
}
