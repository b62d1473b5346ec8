package setup

import (
	"pupil/worker/optim"
)

// Schedule is the learning rate of the job's steps before the refit.
func (j *Job) Schedule() optim.Schedule {
	s := j.Spec.Schedule
	return optim.Schedule{
		Name: s.Name, Peak: j.Spec.Optimizer.LearningRate, Warmup: s.Warmup, Final: s.Final, Steps: j.Steps - j.RefitSchedule().Steps,
		Milestones: s.Milestones, Gamma: s.Gamma,
		PctStart: s.PctStart, DivFactor: s.DivFactor, FinalDivFactor: s.FinalDivFactor,
	}
}

// RefitSchedule is the learning rate of the refit's steps, or zero if there is no refit. The shorter a refit is, the lower its peak, since it has less
// time to settle again.
func (j *Job) RefitSchedule() optim.Schedule {
	if j.Refit.Count == 0 {
		return optim.Schedule{}
	}
	steps := j.Steps - j.Refit.From
	factor := min(0.5, 2*float64(steps)/float64(j.Steps))
	return optim.Schedule{Name: optim.ScheduleCosine, Peak: factor * j.Spec.Optimizer.LearningRate, Warmup: 0.2, Final: 0.01, Steps: steps}
}
