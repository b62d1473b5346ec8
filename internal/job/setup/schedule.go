package setup

import (
	"cmp"

	"pupil/worker/optim"
)

// Schedule is the learning rate of the job's steps before the refit.
func (j *Job) Schedule() optim.Schedule {
	s, steps := j.Spec.Schedule, cmp.Or(j.Retiming.Steps, j.Steps)
	return optim.Schedule{
		Name: s.Name, Peak: j.Spec.Optimizer.LearningRate, Warmup: s.Warmup, Final: s.Final, Steps: steps - j.Refit.Length(steps),
		Milestones: s.Milestones, Gamma: s.Gamma,
		PctStart: s.PctStart, DivFactor: s.DivFactor, FinalDivFactor: s.FinalDivFactor,
	}
}

// RefitSchedule is the learning rate of the refit's steps, or zero if there is no refit.
func (j *Job) RefitSchedule() optim.Schedule { return j.RefitScheduleOf(j.Steps) }

// RefitScheduleOf is RefitSchedule for a run of any length. The shorter a refit is, the lower its peak, since it has less time to settle again.
func (j *Job) RefitScheduleOf(total int) optim.Schedule {
	steps := j.Refit.Length(total)
	if steps == 0 {
		return optim.Schedule{}
	}
	factor := min(0.5, 2*float64(steps)/float64(total))
	return optim.Schedule{Name: optim.ScheduleCosine, Peak: factor * j.Spec.Optimizer.LearningRate, Warmup: 0.2, Final: 0.01, Steps: steps}
}
