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
	lost float64 // see nn.Provenance
}

// chooseProduct takes the trained state of a finished job, or its start if the job compares the two and training has done harm. Every worker scores both
// by itself, and so comes to the same student. The run's own state stays as it is, since another generation may need it.
func (r *run) chooseProduct(ctx context.Context, c evaluate.Config) (product, error) {
	if r.job.Spec.Student.CompareStart == "" {
		return product{State: r.state}, nil
	}
	start, lead, err := evaluate.CompareStart(ctx, r.job, cmp.Or(r.state.Measured, r.state.Student()), c)
	if err != nil {
		return product{}, fmt.Errorf("student.compare_start: %w", err)
	}
	if lead <= 0 {
		return product{State: r.state}, nil
	}
	s := *r.state
	s.Model, s.Average, s.Measured = start, nil, nil
	return product{&s, lead}, nil
}
