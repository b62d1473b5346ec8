package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/unsure"
	"pupil/internal/net/nn"
	"pupil/storage"
)

// Cascade passes the images that a student is unsure of on to its teacher.
type Cascade struct {
	Teacher   *Predictor
	Threshold float64 // an image goes to the teacher if the student's two best logits are closer than this
	Source    string  // teacher.sha256 of the student's job

	original string // see cascade.Record
	gaps     cascade.Gaps
	student  *confidence.Record // Its bias counts for the gap. It may be nil.
}

// Cascade is nil unless the classifier is the own one of a cascade's student.
func (c *Classifier) Cascade() *Cascade { return c.cascade }

// Unsure reports whether an image with these logits of the student goes to the teacher.
func (c *Cascade) Unsure(logits []float32) bool {
	return cascade.Gap(Shifted(logits, c.student)) < c.Threshold
}

// Shifted returns a network's logits with the bias of a record, which may be nil.
func Shifted(logits []float32, r *confidence.Record) []float32 {
	logits = slices.Clone(logits)
	confidence.Shift(logits, r)
	return logits
}

// Origin names the teacher whose features are kept with the unsure images, as an update knows it.
func (c *Cascade) Origin() (string, error) {
	if c.original != "" {
		return c.original, nil
	}
	return Identify(c.Source, c.Teacher.Model)
}

// Identify is unsure.Identify for a model.
func Identify(pin string, m *Model) (string, error) {
	view, err := m.Config.PlainView()
	if err != nil {
		return "", err
	}
	return string(unsure.Identify(pin, view.Config(), append([][]float32{m.State.Params}, m.State.Fixed...)...)), nil
}

// Share is the part of the held-out images that goes to the teacher.
func (c *Cascade) Share() float64 { return c.gaps.Share(c.Threshold) }

// SetShare moves the threshold so that this part of the held-out images goes to the teacher.
func (c *Cascade) SetShare(share float64) { c.Threshold = c.gaps.Threshold(share) }

// Settle returns a result whose Logits give the classifier's answer, also where that is the teacher's.
func (c *Classifier) Settle(r Result) Result {
	if r.Teacher != nil {
		logits := c.cascade.Teacher.Classifier.Logits(r.Teacher.Pooled, nil)
		if c.Confidence != nil {
			confidence.Divide(logits, &confidence.Record{Temperature: 1 / cmp.Or(c.Confidence.Temperature, 1)})
			for k, bias := range c.Confidence.Bias {
				logits[k] -= bias
			}
		}
		r.Logits = vector.Convert[float32](logits)
	}
	return r
}

// openCascade gives the network's own classifier its teacher, if the model's folder is that of a cascade.
func (m *Model) openCascade(ctx context.Context, c *Classifier) error {
	const advice = "copy the cascade's whole folder again, or make it again with pupil eval RUN --best"
	if !c.Own() || m.source != nil && m.source.File != nn.WeightsFile { // an exported file may lie in any folder
		return nil
	}
	return m.readStored(ctx, cascade.File, 1<<20, advice, func(data []byte) error {
		r, err := cascade.Decode(data)
		if err != nil {
			return err
		}
		if r.Student != m.base {
			return fmt.Errorf("the student has changed (SHA-256 %.12s..., expected %.12s...)", m.base, r.Student)
		}
		teacher, err := openFallback(ctx, storage.Prefix(m.Folder, cascade.TeacherFolder), r, c.Classes)
		if err == nil {
			c.cascade = &Cascade{Teacher: teacher, Threshold: r.Threshold, Source: r.Source, original: r.Original, gaps: r.Gaps, student: c.Confidence}
		}
		return err
	})
}

// openFallback opens a cascade's teacher, which must be the record's and know the student's classes. No error wraps storage.ErrNotFound, which
// callers take for an optional file.
func openFallback(ctx context.Context, folder storage.Bucket, r cascade.Record, classes []string) (*Predictor, error) {
	var h *Head
	m, err := Load(ctx, folder)
	if err == nil && m.Digest != r.Teacher {
		return nil, fmt.Errorf("the teacher has changed (SHA-256 %.12s..., expected %.12s...)", m.Digest, r.Teacher)
	} else if err == nil {
		h, err = LoadHead(ctx, folder, HeadFile, m)
	}
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case errors.Is(err, storage.ErrNotFound):
		return nil, fmt.Errorf("the teacher is missing: %v", err)
	case err != nil:
		return nil, fmt.Errorf("the teacher is damaged: %v", err)
	case h.Digest != r.Head || h.Task != nil || !slices.Equal(h.Classes, classes):
		return nil, fmt.Errorf("the teacher's head has changed (SHA-256 %.12s..., expected %.12s...)", h.Digest, r.Head)
	}
	return m.OpenPredictor(ctx, h)
}

// cascaded is the network of a Predictor whose classifier has a Cascade.
type cascaded struct {
	student *Model
	*Cascade
}

// Stream is Model.Stream, and gives each unsure image the Result of the teacher too. The teacher runs on the student's threads, and with its settings.
func (n cascaded) Stream(ctx context.Context, set *images.Set, c StreamConfig, take func(Result) error) error {
	f := n.fallback(n.student, StreamConfig{SkipBroken: c.SkipBroken, Faces: c.Faces, Keep: c.Keep})
	p, err := f.Teacher.Model.passFor(f.config)
	if err != nil {
		return err
	}
	if f.config.Batch = p.batch; set.Count == 1 {
		f.config.sharing = c.Threads
	}
	if p.cached {
		f.cache = f.Teacher.Model.OpenCache(ctx, f.config)
		defer f.cache.Flush(ctx)
	}
	c.fallback = f
	return n.student.Stream(ctx, set, c, take)
}

// consult has the teacher compute the unsure images of a batch whose results are the student's.
func (c *computer) consult(ctx context.Context, w *work) error {
	f := c.config.fallback
	if c.teacher == nil {
		c.teacher = f.newConsultant()
	}
	var unsure []*Result
	var items []images.Item
	for i := range w.results {
		if r := &w.results[i]; r.Broken == nil && f.Unsure(r.Logits) {
			item := images.Of(r.Name, r.Label, r.Encoded)
			item.Decoding = w.items[i].Decoding
			unsure, items = append(unsure, r), append(items, item)
		} else if !c.config.Encoded {
			r.Encoded = nil
		}
	}
	answers, err := c.teacher.Answer(ctx, items, c.config.Faces)
	for i := range answers {
		unsure[i].Teacher, unsure[i].Broken = &answers[i], answers[i].Broken
	}
	return err
}
