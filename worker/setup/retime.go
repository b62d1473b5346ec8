package setup

import (
	"fmt"
	"math"

	"pupil/worker/train"
)

// planRetiming maps the steps of a job with retime onto those that it had at first.
func (j *Job) planRetiming() error {
	r := j.Spec.Retime
	before, err := j.Spec.Retimed(0).TotalSteps(j.Order.Count)
	if err != nil || len(r.After) == 0 {
		return err
	}
	end := func(steps int) int { return steps - j.Refit.Length(steps) } // of the learning rate's schedule
	j.Retiming = train.Retiming{Steps: before}
	for i := range r.After {
		after, steps := int(r.After[i]), int(r.Steps[i])
		last := min(end(before), end(steps))
		if last -= int(math.Ceil(j.Spec.Student.Integer * float64(last))); after >= last {
			return fmt.Errorf("retime.after: step %d is too late to change the length from %d steps to %d; use a step before %d", after, before, steps, last)
		}
		j.Retiming.Changes, before = append(j.Retiming.Changes, train.Change{After: after, End: end(steps)}), steps
	}
	return nil
}
