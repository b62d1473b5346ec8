package student

import (
	"crypto/sha256"
	"fmt"

	"pupil/worker/model"
	"pupil/worker/nn"
	"pupil/worker/setup"
)

// Resize makes the model see the same part of each picture at another size, before it is used. That changes its features, and so its Digest.
func (m *Model) Resize(size int) error {
	if m.settled.Store(true); size == m.Config.Size {
		return nil
	}
	resized := model.Model{Network: m.Network, Config: m.Config}
	if err := resized.Resize(size); err != nil {
		return err
	}
	view, err := setup.Plain(resized.Config)
	if err != nil {
		return err
	}
	m.Network, m.Config, m.view, m.Digest, m.revision = resized.Network, resized.Config, view, m.digestAt(size), nil
	return nil
}

func (m *Model) digestAt(size int) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s at %d pixels", m.base, size)))
}

// matchSize takes the size that a head or a gallery was made at, which its digest shows by trial.
func (m *Model) matchSize(digest string) error {
	for size := 1; size <= nn.MaxSize; size++ {
		switch {
		case digest != m.digestAt(size):
		case m.settled.Load():
			return fmt.Errorf("it was made with pictures of %d pixels, and the model is being used with %d", size, m.Config.Size)
		default:
			m.Notes = append(m.Notes, fmt.Sprintf("pictures have %d pixels, as when this head or gallery was made", size))
			return m.Resize(size)
		}
	}
	if digest == m.base {
		return fmt.Errorf("it was made with the model's own size of pictures, not with %d pixels", m.Config.Size)
	}
	return nil
}
