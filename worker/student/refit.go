package student

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/job/refit"
	"pupil/internal/net/novelty"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/location"
)

// refitted reports whether the model has learned its job's held-out images.
func (m *Model) refitted() bool { return m.Config.Provenance != nil && m.Config.Provenance.Refit != "" }

// Measured returns the network that the job's held-out images measure: the student as it was before it learned them, which its run keeps. It returns m
// itself if that never learned them, or is no longer in its run.
func (m *Model) Measured(ctx context.Context) (*Model, error) {
	if !m.refitted() || m.Folder == nil {
		return m, nil
	}
	run, err := m.run(ctx)
	if err != nil {
		return m, context.Cause(ctx)
	}
	before, err := Load(ctx, storage.Prefix(run, refit.Folder))
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return m, nil
	case err != nil:
		return nil, fmt.Errorf("load the measured student: %w", err)
	}
	if p, own := before.Config.Provenance, m.Config.Provenance; p == nil || p.Job != own.Job || p.Dataset != own.Dataset {
		return m, nil
	}
	return before, nil
}

// run opens the folder that contains the model's.
func (m *Model) run(ctx context.Context) (storage.Bucket, error) {
	parent, _, err := location.Split(location.Of(m.Folder))
	if err != nil {
		return nil, err
	}
	return location.Open(ctx, parent)
}

// learnedTest reports whether a refit has shown the held-out images to a student, or to the weights that it started from. Unlike a history,
// it also knows that of a student of an earlier release that has left its run.
func (e *evaluation) learnedTest(ctx context.Context, m *Model) (bool, error) {
	if start := e.job.Spec.Student.Init; !m.refitted() && start != "" && !hubref.Explicit(start) && !weights.Name(start) {
		if initial, err := Open(ctx, start); err == nil { // weights that have moved reveal nothing
			m = initial
		}
	}
	if !m.refitted() {
		return false, nil
	}
	checksum, err := refit.Checksum(ctx, e.test)
	return checksum == m.Config.Provenance.Refit, err
}

// calibrateFinal gives a refitted student the limits that the held-out images have set for the measured one. No image is left that could set its own.
func (e *evaluation) calibrateFinal(ctx context.Context, final, measured *Model) error {
	record, err := measured.ownConfidence(ctx)
	if err == nil {
		err = offerConfidence(ctx, record, final)
	}
	if err != nil {
		return err
	}
	threshold, err := measured.rawThreshold(ctx)
	if err == nil && threshold != nil {
		err = final.saveThreshold(ctx, threshold)
	}
	if err != nil {
		return err
	}
	e.report("its novelty detector")
	training, err := e.familiarFeatures(ctx, final)
	if err != nil {
		return err
	}
	e.familiarTo = map[*Model]Features{final: training}
	held, err := e.features(ctx, final, e.test, e.heldOutFor(len(training.Labels)))
	if err != nil {
		return err
	}
	both := Features{Width: training.Width, Values: slices.Concat(training.Values, held.Values), Labels: slices.Concat(training.Labels, held.Labels)}
	both = both.Pick(dataset.SpreadLabels(both.Labels, len(training.Labels))) // more images would lower all scores, which the limit does not allow for
	d := novelty.Fit(both.Values, nil, both.Width)
	if d == nil {
		return nil
	}
	if e.detector != nil {
		d.Inherit(e.detector)
	}
	return final.saveDetector(ctx, d)
}

// heldOutFor is the number of held-out images that are in proportion to so many training images.
func (e *evaluation) heldOutFor(training int) int {
	return max(1, training*e.test.Count()/e.job.Data.Count())
}
