package model

import (
	"context"
	"errors"
	"slices"

	"pupil/augment"
	"pupil/internal/learn/face"
)

// faceBatch is how many faces of a photograph go through the network at once.
const faceBatch = 4

// ExpectsFaces reports whether the model is to get aligned faces. The head, which may be nil, decides that, or else the model's landmarks.
func (m *Model) ExpectsFaces(h *Head) bool {
	if h != nil {
		return h.Faces
	}
	return len(m.Config.Landmarks) > 0 && !m.Dense()
}

// Landmarks are the points that faces are aligned to: the model's own, or else those of ArcFace.
func (m *Model) Landmarks() [5][2]float64 {
	if len(m.Config.Landmarks) > 0 {
		return [5][2]float64(m.Config.Landmarks)
	}
	return face.ArcFace(m.Config.Size)
}

// PrepareFaces is Prepare for a photograph whose faces are wanted, as by StreamConfig.Faces. The Input must be alone in its batch.
func (m *Model) PrepareFaces(data []byte, s *face.Search) Input {
	return Input{encoded: data, faces: s}
}

// faces fills in the Faces of a photograph and their outputs. It returns a fault of the image as broken, and any other as err.
func (r *Runner) faces(ctx context.Context, to *Result, data []byte, by augment.Decoding, key augment.Key, c StreamConfig) (broken, err error) {
	m, s := r.model, c.Faces
	img, _, err := m.view.Decode(by, data, 3, m.MaxPixels)
	if err != nil {
		return err, nil
	}
	found, err := s.Find(img)
	if errors.Is(err, face.ErrCrowd) {
		return err, nil
	} else if err != nil {
		return nil, err
	}
	reduction := Reduction(data, img)
	for _, f := range found {
		to.Faces = append(to.Faces, f.Scaled(reduction))
	}
	if s.Largest && len(found) == 0 {
		to.Broken = face.ErrNone // This error ends no stream.
	} else if s.Largest {
		found = found[:1]
	}
	side, landmarks := m.faceSquare(s.Landmarks)
	for some := range slices.Chunk(found, r.sizes[0]) {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		values := make([]float32, len(some)*m.view.Len())
		for i, f := range some {
			slot, aligned := values[i*m.view.Len():][:m.view.Len()], face.Align(img, f, landmarks, side).Convert(m.Config.Channels)
			m.view.Apply(slot, aligned, key)
			if err := c.Explain.illustrate(to, aligned, slot); err != nil {
				return nil, err
			}
		}
		out, err := r.Run(values)
		if err != nil {
			return nil, err
		}
		for range some {
			m.takeRow(to, &out)
		}
	}
	return nil, CheckFinite(to.Pooled, to.Logits, to.Projection, to.Map)
}

// faceSquare is the square to align a face in. It has the margin that the model's view cuts off, so that the landmarks hold in the network's input.
func (m *Model) faceSquare(landmarks [5][2]float64) (side int, moved [5][2]float64) {
	side = max(m.Config.Size, m.Config.Resize)
	margin := float64((side - m.Config.Size) / 2)
	for i, p := range landmarks {
		moved[i] = [2]float64{p[0] + margin, p[1] + margin}
	}
	return side, moved
}

// Reduction is the factor by which decoding has made an image smaller, as it does a huge JPEG.
func Reduction(data []byte, decoded *augment.Image) float64 {
	if _, width, height, err := augment.Describe(data); err == nil && width*height > augment.MaxPixels {
		return float64(max(width, height)) / float64(max(decoded.Width, decoded.Height))
	}
	return 1
}

// findAll is the pass for StreamConfig.Faces.
func (c *computer) findAll(ctx context.Context, w *work) error {
	if err := c.start(faceBatch); err != nil {
		return err
	}
	return c.each(ctx, w, func(i int, data []byte) (broken, err error) {
		return c.runner.faces(ctx, &w.results[i], data, w.items[i].Decoding, augment.Key{Sample: uint64(w.first + i)}, c.config)
	})
}
