package evaluate

import (
	"context"
	"runtime/debug"

	"pupil/internal/job/learned"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/teach"
	"pupil/internal/teach/dryrun"
)

// costs measures the trained student, and the teacher if the two are compared. A dense student is not compared with its teacher.
func (e *evaluation) costs(trained *model.Model) (c *wire.Costs, err error) {
	c = &wire.Costs{}
	if c.Student, err = dryrun.CostOf(trained); err != nil || e.job.Teacher == nil || !e.job.Spec.Evaluate.Baselines || trained.Dense() {
		return c, err
	}
	first, err := e.costOfTeacher()
	if c.Teacher = &first; err != nil || e.job.Second == nil {
		return c, err
	}
	return c, e.addSecondCost(c.Teacher)
}

// costOfTeacher measures the first teacher as the run would deliver it. It does so once, so that a report has the same figures in all places.
func (e *evaluation) costOfTeacher() (wire.Cost, error) {
	if e.teacherCost != nil {
		return *e.teacherCost, nil
	}
	teacher, err := e.openTeacher()
	if err != nil {
		return wire.Cost{}, err
	}
	if config := deliveredConfig(teacher); config.Int8 {
		if teacher, err = model.NewModel(teacher.Network, teacher.State, config); err != nil {
			return wire.Cost{}, err
		}
		debug.FreeOSMemory() // The teacher's file is freed before its weights are packed once more.
	}
	if e.teacherCost, err = dryrun.CostOf(teacher); err != nil {
		return wire.Cost{}, err
	}
	return *e.teacherCost, nil
}

// addSecondCost adds the second teacher's cost to that of the first, since the head needs both.
func (e *evaluation) addSecondCost(total *wire.Cost) error {
	second, err := teach.CachedTeacher(e.job.Second, nil)
	if err != nil {
		return err
	}
	cost, err := dryrun.CostOf(second)
	if err != nil {
		return err
	}
	total.Megabytes += cost.Megabytes
	total.Milliseconds += cost.Milliseconds
	return nil
}

// checkLimits notes in a report which of the user's limits the model that the run delivers does not keep. A choice has the job's limits, and a student those
// of its history.
func (e *evaluation) checkLimits(ctx context.Context, student *model.Model, r *Report) error {
	if v := e.job.Spec.Evaluate; v.Best != "" && r.Choice != nil {
		r.Beyond = wire.Limits{Milliseconds: v.MaxMS, Megabytes: v.MaxMB}.Broken(r.Choice.Offer(r.Choice.Chosen).Cost())
		return nil
	}
	h, err := learned.HistoryOf(ctx, student)
	if err == nil && r.Costs != nil && r.Costs.Student != nil {
		r.Beyond = wire.LimitsOf(h.Settings).Broken(*r.Costs.Student)
	}
	return err
}
