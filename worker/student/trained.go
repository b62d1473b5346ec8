package student

import (
	"context"
	"fmt"
	"image"
	"math"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/net/arch"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/internal/task/tasks"
)

// This file holds how a detector with classes of its own runs and teaches. It is a student for boxes, or a network in ONNX.

func (m *Model) findsOwn() bool { return tasks.Traits(m.Config.Task).Detected }

// decodesBoxes reports whether the network is one of onnxgraph.NewDetector.
func (m *Model) decodesBoxes() bool { return arch.Config(m.Config.Config).DecodesBoxes() }

// choose is Describe for such a detector, whose classes the words choose among.
func (m *Model) choose(ctx context.Context, w Words) (*Classifier, error) {
	t, err := detector.NewTrained(m.Config.Classes, w.Classes, w.Descriptions)
	if err == nil && !w.annotated {
		err = t.Require(w.Classes)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrWords, err)
	}
	own, err := m.OpenPredictor(ctx, nil)
	if err != nil {
		return nil, err
	}
	t.Calibration = own.Classifier.Calibration()
	return &Classifier{Classes: w.Classes, task: m.task, finder: t}, nil
}

// letterboxed is Map for a network that decodes its boxes. The network has one shape, so the image is fitted into the middle of that, on grey.
func (r *Mapper) letterboxed(s *Scene) (*task.Map, error) {
	const grey = 114.0 / 255
	m, input := r.model, r.model.Network.Graph().Values[0]
	inference, err := r.inference(image.Pt(input.W, input.H), m.frozen)
	if err != nil {
		return nil, err
	}
	scale := min(float64(input.W)/float64(s.width), float64(input.H)/float64(s.height))
	width, height := max(1, int(math.Round(scale*float64(s.width)))), max(1, int(math.Round(scale*float64(s.height))))
	left, top, row := (input.W-width)/2, (input.H-height)/2, width*input.C
	fitted, padded := make([]float32, height*row), slices.Repeat([]float32{grey}, input.Len())
	m.view.Stretch(fitted, s.pixels, width, height, image.Rect(0, 0, width, height))
	for y := range height {
		copy(padded[((top+y)*input.W+left)*input.C:], fitted[y*row:][:row])
	}
	_, table, err := inference.Run(padded)
	if err == nil {
		err = checkFinite(table)
	}
	if err != nil {
		return nil, err
	}
	out, err := detector.FromCandidates(table, len(m.Config.Classes), target.Rect{float64(left), float64(top), float64(left + width), float64(top + height)})
	if err == nil {
		out.Width, out.Height = s.width, s.height
	}
	return out, err
}

// listAll is the pass of a teacher. A map's Values are those of detector.Keep.
func (c *computer) listAll(ctx context.Context, w *work) error {
	return c.each(ctx, w, func(i int, data []byte) (broken, err error) {
		to, by := &w.results[i], w.items[i].Decoding
		_, key := cacheKeys(data, by)
		if to.Dense = new(task.Map); c.cache != nil {
			to.Dense.Values, to.Cached = c.cache.Get(ctx, key)
		}
		if !to.Cached && c.config.cachedOnly {
			to.Broken = errUncached
		}
		if to.Cached || to.Broken != nil {
			return nil, nil
		}
		m, broken, err := c.mapOf(ctx, data, by)
		if broken != nil || err != nil {
			return broken, err
		}
		if to.Dense.Values = detector.Keep(m, len(c.model.Config.Classes)); c.cache != nil {
			c.cache.Put(ctx, key, to.Dense.Values)
		}
		return nil, nil
	})
}
