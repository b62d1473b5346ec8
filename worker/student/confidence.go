package student

import (
	"cmp"
	"context"
	"errors"

	"pupil/internal/base/schema"
	"pupil/internal/base/subset"
	"pupil/internal/data/images"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
)

// ConfidenceFile is in a student's folder, and has the bias, the temperature, the priors and the held-out answers of its own classifier. The other files there do not depend
// on it, so builds that ignore it stay consistent.
const ConfidenceFile = "confidence.json"

const (
	confidenceVersion = 1
	calibrateAgain    = "remove it, and run worker eval RUN --write or worker calibrate"
)

type storedConfidence struct {
	Version int    `json:"version"`
	Student string `json:"student"`           // digest
	Weights string `json:"weights,omitempty"` // the digest at the student's own size, if that is another
	confidence.Record
}

// ownConfidence reads the record of the network's own classifier; nil: there is none for this student. At another size, only its bias and priors hold.
func (m *Model) ownConfidence(ctx context.Context) (*confidence.Record, error) {
	if f, head := m.attached(); f != nil && !head && m.Digest == m.base {
		return confidence.Get(f.Metadata)
	}
	var stored storedConfidence
	err := m.readStored(ctx, ConfidenceFile, 64<<20, calibrateAgain, func(data []byte) error {
		return errors.Join(schema.Decode(data, confidenceVersion, &stored), stored.Check())
	})
	switch {
	case err != nil || stored.Student == "":
	case stored.Student == m.Digest:
		return &stored.Record, nil
	case stored.Priors != nil && cmp.Or(stored.Weights, stored.Student) == m.base:
		return stored.Unmeasured(), nil
	}
	return nil, err
}

func (m *Model) saveConfidence(ctx context.Context, r *confidence.Record) error {
	stored := storedConfidence{Version: confidenceVersion, Student: m.Digest, Record: *r}
	if m.base != m.Digest {
		stored.Weights = m.base
	}
	return m.writeStored(ctx, ConfidenceFile, stored)
}

// offerConfidence stores a record, which may be nil, with the students that have none. One that is there may be from the user's own images, so it
// only gains the priors that it lacks.
func offerConfidence(ctx context.Context, r *confidence.Record, students ...*Model) error {
	for _, m := range students {
		present, err := m.ownConfidence(ctx)
		if err == nil && present == nil && r != nil {
			err = m.saveConfidence(ctx, r)
		} else if err == nil && r != nil && r.Priors != nil && present.Priors == nil {
			present.Priors = r.Unmeasured().Priors
			err = m.saveConfidence(ctx, present)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// calibrateClasses fits and stores the threshold and the confidence of the student's own classifier, or of a head that was fitted now.
func (e *evaluation) calibrateClasses(ctx context.Context, m *Model, c *Classifier, test Features) (err error) {
	if e.Run == nil || !c.Own() && !e.fitted {
		return nil
	}
	if c.Own() {
		if c.confidence, err = e.ownPriors(ctx, m, test); err != nil {
			return err
		}
	}
	r, err := c.fitFeatures(test, e.classes)
	if r == nil {
		return err
	}
	if !c.Own() {
		c.head.temper(r)
		return c.head.Save(ctx, m.Folder, HeadFile)
	}
	c.confidence = nil // ThresholdFile is for builds that apply no temperature
	if err := m.saveThreshold(ctx, ChooseThreshold(c.Guesses(test))); err != nil {
		return err
	}
	c.confidence = r
	return offerConfidence(ctx, r, m)
}

// estimateConfidence softens a student that has no held-out images. It has learned its teacher's mistakes, and is too sure of them. It is surer of its
// training images than of new ones, so on those it gets a mean doubt of half the teacher's cross-validated error.
func (e *evaluation) estimateConfidence(ctx context.Context, m *Model, c *Classifier, v *wire.CrossValidation) error {
	const enough = 300 // images
	if e.Run == nil || !c.Own() || v.Labels < leastImages {
		return nil
	}
	count := e.job.Data.Count()
	var logits [][]float64
	err := m.Stream(ctx, images.FromNumbers(e.job.Data, subset.Spread(subset.All(count), enough)), e.stream(ctx, m), func(r Result) error {
		if r.Broken == nil {
			logits = append(logits, c.rawLogits(r.Pooled, r.Logits))
		}
		return nil
	})
	if err != nil {
		return err
	}
	c.confidence = c.confidence.Unmeasured()
	c.confidence.Temperature = confidence.Soften(logits, (1+v.Teacher)/2)
	return nil
}
