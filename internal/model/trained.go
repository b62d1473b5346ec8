package model

import (
	"context"
	"fmt"
	"image"
	"slices"

	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/net/yolo"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/internal/task/tasks"
)

// This file holds how a detector with classes of its own runs and teaches. It is a student for boxes, or a network in ONNX.

// FindsOwn reports whether the model is such a detector.
func (m *Model) FindsOwn() bool { return tasks.Traits(m.Config.Task).Detected }

// decodesBoxes reports whether the network is one of onnxgraph.NewDetector.
func (m *Model) decodesBoxes() bool { return m.Config.Config.DecodesBoxes() }

// choose is Describe for such a detector, whose classes the words choose among.
func (m *Model) choose(ctx context.Context, w Words) (*Classifier, error) {
	t, err := detector.NewTrained(m.Config.Classes, w.Classes, w.Descriptions)
	if err == nil && !w.Annotated {
		err = t.Require(w.Classes)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrWords, err)
	}
	own, err := m.OpenPredictor(ctx, nil)
	if err == nil {
		err = own.Classifier.UseRecalls(nil)
	}
	if err != nil {
		return nil, err
	}
	t.Calibration, t.Most = own.Classifier.Calibration(), m.convention.Most
	return &Classifier{Classes: w.Classes, task: m.task, finder: t}, nil
}

// letterboxes reports whether the model is a detector's ONNX file, whose images are fitted into one shape.
func (m *Model) letterboxes() bool { return m.convention != yolo.Convention{} }

// resizeDetector is Resize for a network that decodes its boxes.
func (m *Model) resizeDetector(shorter int) error {
	if m.source == nil || m.source.ONNX.Fixed() {
		return fmt.Errorf("this detector was exported for %d pixels; export it again for another size", m.Config.Size)
	}
	resized, err := m.source.ONNX.DetectorAt(shorter)
	if err != nil {
		return err
	}
	m.Network, m.State = nn.FromONNX(resized)
	m.Config.Size, m.Config.Aspect, m.Digest = shorter, 1, digestAt(m.base, shorter)
	return nil
}

// letterboxed is Map for a model that letterboxes.
func (r *Mapper) letterboxed(s *Scene) (*task.Map, error) {
	m, classes := r.model, len(r.model.Config.Classes)
	l, freeze := m.convention.Fit(image.Pt(s.width, s.height), image.Pt(arch.Frame(m.shorterSide(), m.Config.Aspect))), m.frozen
	if !m.decodesBoxes() {
		freeze = func() (*nn.Frozen, error) { return m.frozenAt(l.Input) }
	}
	inference, err := r.inference(l.Input, freeze)
	if err != nil {
		return nil, err
	}
	pooled, output, err := inference.Run(detector.Letterboxed(m.convention, l, m.view, s.pixels))
	if err == nil {
		err = CheckFinite(output)
	}
	if err != nil {
		return nil, err
	}
	if m.decodesBoxes() {
		return detector.FromCandidates(m.convention, l, output, classes)
	}
	out := detector.FromLogits(m.convention, l, output, m.Config.Decoder, classes)
	out.Pooled = slices.Clone(pooled)
	return out, nil
}

// expectCrowds makes a job's detector keep the boxes of the job's classes first.
func (m *Model) expectCrowds(w Words) error {
	t, err := detector.NewTrained(m.Config.Classes, w.Classes, w.Descriptions)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrWords, err)
	}
	m.crowds = t.Keeper()
	return nil
}

func (m *Model) keeper() detector.Keeper {
	if m.crowds.Ample {
		return m.crowds
	}
	return detector.NewKeeper(m.convention)
}

// listAll is the pass of a teacher. A map's Values are those of its keeper. The choice of classes matters only to a crowded image, so the cache has the
// others for any choice.
func (c *computer) listAll(ctx context.Context, w *work) error {
	chosen := c.model.keeper()
	return c.each(ctx, w, func(i int, data []byte) (broken, err error) {
		to, by := &w.results[i], w.items[i].Decoding
		var m *task.Map
		list := func(k detector.Keeper, key []byte) {
			if to.Dense = new(task.Map); c.cache != nil && m == nil {
				to.Dense.Values, to.Cached = c.cache.Get(ctx, key)
			}
			if !to.Cached && c.config.CachedOnly {
				to.Broken = errUncached
			}
			if to.Cached || to.Broken != nil {
				return
			}
			if m == nil {
				if m, broken, err = c.mapOf(ctx, data, by); broken != nil || err != nil {
					return
				}
			}
			if to.Dense.Values = k.Keep(m, len(c.model.Config.Classes)); c.cache != nil {
				c.cache.Put(ctx, key, to.Dense.Values)
			}
		}
		_, key := cacheKeys(data, by)
		if list(detector.Keeper{Ample: chosen.Ample}, key); chosen.Wanted != nil && detector.Full(to.Dense.Values) {
			list(chosen, fmt.Append(key, chosen.Wanted))
		}
		return broken, err
	})
}
