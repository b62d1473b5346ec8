package evaluate

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/data/images"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
)

// offerConfidence stores a record, which may be nil, with a student that has none. One that is there may be from the user's own images, so it
// only gains the priors that it lacks.
func offerConfidence(ctx context.Context, r *confidence.Record, m *model.Model) error {
	present, err := m.OwnConfidence(ctx)
	switch {
	case err != nil || r == nil:
		return err
	case present == nil:
		return m.SaveConfidence(ctx, r)
	case r.Priors != nil && present.Priors == nil:
		present.Priors = r.Unmeasured().Priors
		return m.SaveConfidence(ctx, present)
	}
	return nil
}

// offerBoth offers a record to the measured student, and to the final one, which may be the same.
func offerBoth(ctx context.Context, r *confidence.Record, measured, final *model.Model) error {
	if err := offerConfidence(ctx, r, measured); err != nil {
		return err
	}
	return offerConfidence(ctx, r.Inherited(), final)
}

// calibrateClasses fits and stores the confidence of the student's own classifier, or of a head that was fitted now.
func (e *evaluation) calibrateClasses(ctx context.Context, m *model.Model, c *model.Classifier, test model.Features) (err error) {
	if e.Run == nil || !c.Own() && !e.fitted {
		return nil
	}
	if c.Own() {
		if c.Confidence, err = e.ownPriors(ctx, m, test); err != nil {
			return err
		}
	}
	r, err := c.FitFeatures(e.grouped(test), e.classes)
	if r == nil {
		return err
	}
	if !c.Own() {
		c.Head.Temper(r)
		return c.Head.Save(ctx, m.Folder, model.HeadFile)
	}
	c.Confidence = r
	return offerConfidence(ctx, r, m)
}

// estimateConfidence softens a student that has no held-out images. It has learned its teacher's mistakes, and is too sure of them. It is surer of its
// training images than of new ones, so on those it gets a mean doubt of half the teacher's cross-validated error.
func (e *evaluation) estimateConfidence(ctx context.Context, m *model.Model, c *model.Classifier, v *wire.CrossValidation) error {
	const enough = 300 // images
	if e.Run == nil || !c.Own() || v.Labels < model.LeastImages {
		return nil
	}
	count := e.job.Data.Count()
	var logits [][]float64
	err := m.Stream(ctx, images.FromNumbers(e.job.Data, subset.Spread(subset.All(count), enough)), e.stream(ctx, m), func(r model.Result) error {
		if r.Broken == nil {
			logits = append(logits, c.RawLogits(r.Pooled, r.Logits))
		}
		return nil
	})
	if err != nil {
		return err
	}
	c.Confidence = c.Confidence.Unmeasured()
	c.Confidence.Temperature = confidence.Soften(logits, (1+v.Teacher)/2)
	return nil
}
