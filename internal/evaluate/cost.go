package evaluate

import (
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
	teacher, err := e.openTeacher()
	if err != nil {
		return nil, err
	}
	if c.Teacher, err = dryrun.CostOf(teacher); err != nil || e.job.Second == nil {
		return c, err
	}
	return c, e.addSecondCost(c.Teacher)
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
