package model

import (
	"context"

	"pupil/internal/net/novelty"
	"pupil/storage/safetensors"
)

// NoveltyFile is in a student's folder, and lets its own classifier say "none of these". A head has the same in its own file.
const NoveltyFile = "novelty.safetensors"

// Novelty is how unlike an image is to those that the classifier has learned from: above 1 it shows none of the classes. nil: the classifier cannot decide.
func (c *Classifier) Novelty(pooled []float32) *float64 {
	if c.Detector == nil {
		return nil
	}
	return new(c.Detector.Score(pooled))
}

// OwnDetector reads the detector of the network's own classifier; nil: there is none for this student.
func (m *Model) OwnDetector(ctx context.Context) (d *novelty.Detector, err error) {
	if f, head := m.attached(); f != nil && !head && m.Digest == m.base {
		return novelty.Get(f, m.Network.Features())
	}
	err = m.readStored(ctx, NoveltyFile, MaxHeadBytes, "remove it, or "+evalAgain, func(data []byte) error {
		f, err := safetensors.Decode(data)
		if err == nil && f.Metadata["student"] == m.Digest {
			d, err = novelty.Get(f, m.Network.Features())
		}
		return err
	})
	return d, err
}

// SaveDetector stores a detector of novel images in the model's folder.
func (m *Model) SaveDetector(ctx context.Context, d *novelty.Detector) error {
	f := &safetensors.File{Metadata: map[string]string{"kind": "pupil novelty", "student": m.Digest}}
	d.Put(f)
	return safetensors.Put(ctx, m.Folder, NoveltyFile, f)
}
