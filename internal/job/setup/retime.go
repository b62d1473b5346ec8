package setup

import "pupil/worker/train"

// planRetiming maps the steps of a job with retime onto those that it had at first.
func (j *Job) planRetiming() error {
	r := j.Spec.Retime
	first, err := j.Spec.Retimed(0).TotalSteps(j.Order.Count)
	if err != nil || len(r.After) == 0 {
		return err
	}
	j.Retiming = train.Retiming{Steps: first}
	for i, after := range r.After {
		steps := int(r.Steps[i])
		j.Retiming.Changes = append(j.Retiming.Changes, train.Change{After: int(after), End: steps - j.Refit.Length(steps)})
	}
	return j.Refit.CheckRetime(j.Spec, j.Order)
}
