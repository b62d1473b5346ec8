package carry

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/evaluate"
	"pupil/internal/job/setup"
	"pupil/worker/train"
)

// product is the state whose student a run leaves.
type product struct {
	*train.State
	job      *setup.Job // This describes the student, whose size may have been chosen.
	lost     float64    // see nn.Provenance
	averaged bool       // The weights come from the moving average.
}

func productOf(j *setup.Job, s *train.State) product {
	return product{State: s, job: j, averaged: s.Average != nil}
}

// chooseProduct takes the trained state of a finished job, or its start if the job compares the two and training has done harm. Every worker does that
// by itself, and so comes to the same student. The run's own state stays as it is, since another generation may need it.
func (r *run) chooseProduct(ctx context.Context, c evaluate.Config) (product, error) {
	if r.job.Spec.Student.CompareStart == "" {
		return r.sized(ctx)
	}
	start, lead, err := evaluate.CompareStart(ctx, r.job, cmp.Or(r.state.Measured, r.state.Student()), c)
	if err != nil {
		return product{}, fmt.Errorf("student.compare_start: %w", err)
	}
	if lead <= 0 {
		return productOf(r.job, r.state), nil
	}
	s := *r.state
	s.Model, s.Average, s.Measured = start, nil, nil
	return product{State: &s, job: r.job, lost: lead}, nil
}

// sized returns the solved state, at the smaller size if the job has student.choose_size and the student does as well there.
func (r *run) sized(ctx context.Context) (product, error) {
	p, err := r.solved(ctx, r.job)
	if err != nil || !r.job.Spec.Student.ChooseSize {
		return p, err
	}
	needs, err := r.job.NeedsPixels(ctx, cmp.Or(p.Measured, p.Student()))
	if err != nil {
		return p, fmt.Errorf("student.choose_size: %w", err)
	} else if needs {
		return p, nil
	}
	smaller, err := r.job.Smaller()
	if err != nil {
		return p, err
	}
	return r.solved(ctx, smaller)
}

// solved returns the trained state, with the last layers of student.solve if the job has that.
func (r *run) solved(ctx context.Context, j *setup.Job) (p product, err error) {
	if p = productOf(j, r.state); j.Spec.Student.Solve == 0 {
		return p, nil
	}
	p.State = new(*r.state)
	p.Model, err = j.Solve(ctx, p.Student(), p.Measured != nil)
	if p.Average = nil; err == nil && p.Measured != nil {
		p.Measured, err = j.Solve(ctx, p.Measured, false)
	}
	if err != nil {
		return p, fmt.Errorf("student.solve: %w", err)
	}
	return p, nil
}
