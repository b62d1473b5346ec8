package evaluate

import (
	"context"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/job/refit"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/novelty"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
)

// learnedTest reports whether a refit has shown the held-out images to a student, or to the weights that it started from. Unlike a history,
// it also knows that of a student of an earlier release that has left its run.
func (e *evaluation) learnedTest(ctx context.Context, m *model.Model) (bool, error) {
	if start := e.job.Spec.Student.Init; !m.Refitted() && start != "" && !hubref.Explicit(start) && !lookup.Name(start) {
		if initial, err := inference.Open(ctx, start); err == nil { // weights that have moved reveal nothing
			m = initial
		}
	}
	if !m.Refitted() {
		return false, nil
	}
	checksum, err := refit.Checksum(ctx, e.test)
	return checksum == m.Config.Provenance.Refit, err
}

// calibrateFinal gives a refitted student the limits that the held-out images have set for the measured one. No image is left that could set its own.
func (e *evaluation) calibrateFinal(ctx context.Context, final, measured *model.Model) error {
	record, err := measured.OwnConfidence(ctx)
	if err == nil {
		err = offerConfidence(ctx, record.Inherited(), final)
	}
	if err != nil {
		return err
	}
	e.report("its novelty detector")
	training, err := e.familiarFeatures(ctx, final)
	if err != nil {
		return err
	}
	e.familiarTo = map[*model.Model]model.Features{final: training}
	held, err := e.features(ctx, final, e.test, e.heldOutFor(len(training.Labels)))
	if err != nil {
		return err
	}
	both := model.Features{Width: training.Width, Values: slices.Concat(training.Values, held.Values), Labels: slices.Concat(training.Labels, held.Labels)}
	both = both.Pick(dataset.SpreadLabels(both.Labels, len(training.Labels))) // more images would lower all scores, which the limit does not allow for
	d := novelty.Fit(both.Values, nil, both.Width)
	if d == nil {
		return nil
	}
	if e.detector != nil {
		d.Inherit(e.detector)
	}
	return final.SaveDetector(ctx, d)
}

// heldOutFor is the number of held-out images that are in proportion to so many training images.
func (e *evaluation) heldOutFor(training int) int {
	return max(1, training*e.test.Count()/e.job.Data.Count())
}
