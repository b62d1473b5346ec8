package carry

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/evaluate"
	"pupil/worker/train"
)

// product is the state whose student a run leaves.
type product struct {
	*train.State
	lost     float64 // see nn.Provenance
	averaged bool    // The weights come from the moving average.
}

func productOf(s *train.State) product { return product{State: s, averaged: s.Average != nil} }

// chooseProduct takes the trained state of a finished job, or its start if the job compares the two and training has done harm. Every worker does that
// by itself, and so comes to the same student. The run's own state stays as it is, since another generation may need it.
func (r *run) chooseProduct(ctx context.Context, c evaluate.Config) (product, error) {
	if r.job.Spec.Student.CompareStart == "" {
		return r.solved(ctx)
	}
	start, lead, err := evaluate.CompareStart(ctx, r.job, cmp.Or(r.state.Measured, r.state.Student()), c)
	if err != nil {
		return product{}, fmt.Errorf("student.compare_start: %w", err)
	}
	if lead <= 0 {
		return productOf(r.state), nil
	}
	s := *r.state
	s.Model, s.Average, s.Measured = start, nil, nil
	return product{State: &s, lost: lead}, nil
}

// solved returns the trained state, with the last layers of student.solve if the job has that.
func (r *run) solved(ctx context.Context) (p product, err error) {
	if p = productOf(r.state); r.job.Spec.Student.Solve == 0 {
		return p, nil
	}
	p.State = new(*r.state)
	p.Model, err = r.job.Solve(ctx, p.Student(), p.Measured != nil)
	if p.Average = nil; err == nil && p.Measured != nil {
		p.Measured, err = r.job.Solve(ctx, p.Measured, false)
	}
	if err != nil {
		return p, fmt.Errorf("student.solve: %w", err)
	}
	return p, nil
}
