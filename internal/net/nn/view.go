package nn

import "pupil/augment"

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
