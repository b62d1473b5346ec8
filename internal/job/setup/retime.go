package setup

import (
	"cmp"

	"pupil/internal/learn/retiming"
)

// planRetiming maps the steps of a job with retime onto those that it had at first.
func (j *Job) planRetiming() error {
	r := j.Spec.Retime
	first, err := j.Spec.Retimed(0).TotalSteps(j.Order.Count)
	if err != nil || len(r.After) == 0 {
		return err
	}
	j.Retiming = retiming.History{Steps: first}
	for i, after := range r.After {
		steps := int(r.Steps[i])
		j.Retiming.Changes = append(j.Retiming.Changes, retiming.Change{After: int(after), End: steps - j.Refit.Length(steps)})
	}
	return j.Refit.CheckRetime(j.Spec, j.Order)
}

// Scheduled returns the number of steps that the learning rate's schedule has. These are the steps before the refit, in the job's first length.
func (j *Job) Scheduled() int {
	steps := cmp.Or(j.Retiming.Steps, j.Steps)
	return steps - j.Refit.Length(steps)
}
