package model

import (
	"context"
	"crypto/sha256"
	"fmt"

	"pupil/augment"
	"pupil/internal/net/arch"
	"pupil/storage"
)

// Resize makes the model see the same part of each image at another size, before it is used. That changes its features, and so its Digest.
// For a Dense model it is the shorter side of the whole image.
func (m *Model) Resize(size int) error {
	m.settled.Store(true)
	if m.Dense() {
		return m.rescale(size)
	}
	if size == m.Config.Size {
		return nil
	}
	network, config, err := m.Config.Resized(m.Network, size)
	if err != nil {
		return err
	}
	view, err := config.PlainView()
	if err != nil {
		return err
	}
	m.Network, m.Config, m.view, m.Digest, m.revision = network, config, view, digestAt(m.base, size), nil
	return nil
}

// Squash makes the model see images whole, before it is used. Its heads and galleries do not fit those features.
func (m *Model) Squash() (err error) {
	m.Config.Resize, m.Config.Crop = m.Config.Size, string(augment.CutSquash)
	m.view, err = m.Config.PlainView()
	return err
}

func digestAt(base string, size int) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s at %d pixels", base, size)))
}

// sizeOf finds by trial the size at which a model has a digest; 0: at its own, or at none.
func sizeOf(base, digest string) int {
	for size := 1; size <= arch.MaxSize; size++ {
		if digest == digestAt(base, size) {
			return size
		}
	}
	return 0
}

// headSize is the size at which the head in a folder was fitted to the model with a digest; 0: at the model's own, or there is no such head.
func headSize(ctx context.Context, folder storage.Bucket, digest string) int {
	data, err := storage.ReadAll(ctx, folder, HeadFile, MaxHeadBytes)
	if err != nil {
		return 0
	}
	h, err := DecodeHead(data)
	if err != nil || h.Student == digest {
		return 0
	}
	return sizeOf(digest, h.Student)
}

// FollowHead takes the size of the head next to the model, unless Resize or Match has decided. So a folder's head, galleries and features go together.
func (m *Model) FollowHead(ctx context.Context) error {
	if m.settled.Load() || m.Folder == nil {
		return nil
	}
	size := headSize(ctx, m.Folder, m.base)
	if size == 0 {
		return nil
	}
	m.Notes = append(m.Notes, fmt.Sprintf("using an input size of %d pixels, to match the model's head; override it with --size", size))
	return m.Resize(size)
}

// matchSize takes the size that a head or a gallery was made at.
func (m *Model) matchSize(digest string) error {
	switch size := sizeOf(m.base, digest); {
	case size == 0:
	case m.settled.Load():
		return fmt.Errorf("it was created with an input size of %d pixels, but the model is using %d", size, m.Config.Size)
	default:
		m.Notes = append(m.Notes, fmt.Sprintf("using an input size of %d pixels, to match this head or gallery", size))
		return m.Resize(size)
	}
	if digest == m.base {
		return fmt.Errorf("it was created with the model's own input size, not with %d pixels", m.Config.Size)
	}
	return nil
}
