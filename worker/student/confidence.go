package student

import (
	"context"
	"errors"

	"pupil/coordinator/wire"
	"pupil/internal/base/schema"
	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/worker/student/images"
)

// ConfidenceFile is in a student's folder, and has the temperature and the held-out answers of its own classifier. The other files there do not depend
// on it, so builds that ignore it stay consistent.
const ConfidenceFile = "confidence.json"

const confidenceVersion = 1

type storedConfidence struct {
	Version int    `json:"version"`
	Student string `json:"student"` // digest
	confidence.Record
}

// ownConfidence reads the record of the network's own classifier; nil: there is none for this student at this size.
func (m *Model) ownConfidence(ctx context.Context) (*confidence.Record, error) {
	if f, head := m.attached(); f != nil && !head && m.Digest == m.base {
		return confidence.Get(f.Metadata)
	}
	var stored storedConfidence
	err := m.readStored(ctx, ConfidenceFile, 64<<20, "remove it, and run worker eval RUN --write or worker calibrate", func(data []byte) error {
		return errors.Join(schema.Decode(data, confidenceVersion, &stored), stored.Check())
	})
	if err != nil || stored.Student == "" || stored.Student != m.Digest {
		return nil, err
	}
	return &stored.Record, nil
}

func (m *Model) saveConfidence(ctx context.Context, r *confidence.Record) error {
	return m.writeStored(ctx, ConfidenceFile, storedConfidence{confidenceVersion, m.Digest, *r})
}

// offerConfidence stores a record, which may be nil, with the students that have none. One that is there may be from the user's own images.
func offerConfidence(ctx context.Context, r *confidence.Record, students ...*Model) error {
	for _, m := range students {
		present, err := m.ownConfidence(ctx)
		if err == nil && present == nil && r != nil {
			err = m.saveConfidence(ctx, r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// calibrateClasses fits and stores the threshold and the confidence of the student's own classifier, or of a head that was fitted now.
func (e *evaluation) calibrateClasses(ctx context.Context, m *Model, c *Classifier, test Features) error {
	if e.Run == nil || !c.Own() && !e.fitted {
		return nil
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
	return offerConfidence(ctx, &confidence.Record{Temperature: confidence.Soften(logits, (1+v.Teacher)/2)}, m)
}
