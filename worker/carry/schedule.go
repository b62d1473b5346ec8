package carry

import (
	"pupil/internal/job/setup"
	"pupil/worker/optim"
)

// scheduleOf is the learning rate of the job's steps before the refit.
func scheduleOf(j *setup.Job) optim.Schedule {
	s := j.Spec.Schedule
	return optim.Schedule{
		Name: s.Name, Peak: j.Spec.Optimizer.LearningRate, Warmup: s.Warmup, Final: s.Final, Steps: j.Scheduled(),
		Milestones: s.Milestones, Gamma: s.Gamma,
		PctStart: s.PctStart, DivFactor: s.DivFactor, FinalDivFactor: s.FinalDivFactor,
	}
}

// refitScheduleOf is the learning rate of the refit in a run of some length, or zero if there is no refit.
// The shorter a refit is, the lower its peak, since it has less time to settle again.
func refitScheduleOf(j *setup.Job, total int) optim.Schedule {
	steps := j.Refit.Length(total)
	if steps == 0 {
		return optim.Schedule{}
	}
	factor := min(0.5, 2*float64(steps)/float64(total))
	return optim.Schedule{Name: optim.ScheduleCosine, Peak: factor * j.Spec.Optimizer.LearningRate, Warmup: 0.2, Final: 0.01, Steps: steps}
}
