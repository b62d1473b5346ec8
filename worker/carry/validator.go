package carry

import (
	"context"
	"errors"
	"fmt"

	"pupil/coordinator/job"
	"pupil/worker/nn"
	"pupil/worker/setup"
	"pupil/worker/student"
	"pupil/worker/student/images"
	"pupil/worker/train"
)

// validator counts the held-out images that a student classifies correctly while it is in training.
type validator struct {
	job     *setup.Job
	images  *images.Set
	classes []string // of the images
}

// validationImages is the number of held-out images that are looked at: enough for 1.5 points, and soon done.
const validationImages = 1000

// newValidator returns nil for a job that does not ask for it (checkpoint.metric, plateau), or has nothing to measure.
func newValidator(ctx context.Context, j *setup.Job) (*validator, error) {
	ends := j.Spec.Plateau.Patience > 0
	if !ends && j.Spec.Checkpoint.Metric != job.MetricHeldOut {
		return nil, nil
	}
	if len(j.StudentConfig.Classes) == 0 {
		if ends {
			return nil, errors.New("plateau.patience: the student has no classifier to measure, or the images have no classes; remove plateau")
		}
		return nil, nil
	}
	d, err := j.OpenTest(ctx)
	if d == nil || err != nil {
		return nil, err
	}
	return &validator{j, images.FromDataset(d, validationImages), d.Manifest().Classes}, nil
}

// count looks at a student's weights. The same weights give the same answer on any worker.
func (j *validator) count(ctx context.Context, weights *nn.State) (right, of int, err error) {
	m, err := student.NewModel(j.job.Student, weights, j.job.StudentConfig)
	if err != nil {
		return 0, 0, err
	}
	c, err := m.Classifier(nil)
	if err != nil {
		return 0, 0, err
	}
	f, err := m.Collect(ctx, j.images, student.StreamConfig{SkipBroken: j.job.Spec.Dataset.Broken == job.BrokenSkip})
	if err != nil {
		return 0, 0, err
	}
	if f = f.Labelled(); len(f.Labels) == 0 {
		return 0, 0, errors.New("the held-out images have no labels")
	}
	return student.Right(c.Guesses(f), f, j.classes), len(f.Labels), nil
}

// checkpoints judges those of a run alongside its training; nil: the job does not ask for it.
func (r *run) checkpoints(ctx context.Context, j *validator) (func(context.Context, train.Snapshot) (map[string]float64, error), error) {
	if j == nil || r.job.Spec.Checkpoint.Metric != job.MetricHeldOut {
		return nil, nil
	}
	state, err := r.job.State(ctx) // that checkpoints are read into
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, s train.Snapshot) (map[string]float64, error) {
		if r.job.Refit.Has(s.Step - 1) { // it has seen the held-out images
			return nil, nil
		}
		if err := state.Restore(s); err != nil {
			return nil, err
		}
		right, of, err := j.count(ctx, state.Student())
		if err != nil {
			return nil, err
		}
		return map[string]float64{job.MetricHeldOut: r.report(s.Step, right, of)}, nil
	}, nil
}

// plateau is when the run ends early.
func (r *run) plateau(j *validator) train.Plateau {
	p := r.job.Spec.Plateau
	if p.Patience == 0 {
		return train.Plateau{}
	}
	const measurements = 20
	if p.Every == 0 {
		p.Every = max(1, r.job.Steps/measurements)
	}
	return train.Plateau{Patience: p.Patience, Every: p.Every, Right: func(ctx context.Context, step int, weights *nn.State) (int, error) {
		right, of, err := j.count(ctx, weights)
		if now := r.control.now.Load(); err == nil && now.rank == 0 {
			r.report(step, right, of)
		}
		return right, err
	}}
}

// report shows what was found at a step, and returns the share.
func (r *run) report(step, right, of int) float64 {
	accuracy := float64(right) / float64(of)
	r.control.heldOut.Store(&accuracy)
	r.control.now.Load().session.Notice(fmt.Sprintf("after step %d: %.1f%% of the held-out images are classified correctly", step, 100*accuracy))
	return accuracy
}
