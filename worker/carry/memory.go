package carry

import (
	"cmp"
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/net/inspect"
	"pupil/internal/net/qat"
	nettrain "pupil/internal/net/train"
	"pupil/worker/agent"
	"pupil/worker/feed"
)

// program is the memory that a worker takes without a job, at least.
const program = 40 << 20

// need returns the memory that training a job takes at least, without taking it. live says that the lanes run the teacher, and stored is how many of its
// outputs are kept. It leaves out garbage and passing copies, so that it refuses no job that could run.
func need(j *setup.Job, live bool, stored int) (wire.Need, error) {
	s := j.Spec
	c := inspect.Config{Batch: s.Batch / s.Lanes, Moments: job.Moments(s.Optimizer.Name), Average: s.Average.Decay > 0, Short: s.Wire == job.WireInt16}
	lane := nettrain.Config{Batch: c.Batch, Freeze: s.Student.Freeze, FreezeNorms: s.Student.FreezeNorms}
	for _, h := range j.Heads {
		c.Outputs, lane.Outputs = append(c.Outputs, h.Student), append(lane.Outputs, h.Student)
	}
	student, err := inspect.Of(j.Trained, c)
	if err != nil {
		return wire.Need{}, fmt.Errorf("student: %w", err)
	}
	g := j.Trained.Graph()
	if s.Student.Integer > 0 { // the last steps need the most
		g = qat.Outline(g)
	}
	activations, err := nettrain.Bytes(g, lane) // unlike inspect's, without those of frozen stages
	if err != nil {
		return wire.Need{}, fmt.Errorf("student: %w", err)
	}
	if j.Halved != nil { // Its graph has a quarter of the pixels.
		activations += activations / 4
	}
	in := j.Trained.Config()
	views := 4 * int64(feed.DefaultPrefetch*c.Batch*in.Size*in.Size*in.Channels)
	n := wire.Need{Shared: program + student.Training.Shared() + 4*int64(stored), Lane: activations + student.Training.Gradients + views}
	if !live {
		return n, nil
	}
	teacher, err := inspect.Of(j.Teacher, inspect.Config{Batch: c.Batch, Freeze: j.TeacherFreeze()})
	if err != nil {
		return wire.Need{}, fmt.Errorf("teacher: %w", err)
	}
	return wire.Need{Shared: n.Shared + teacher.Inference.Parameters, Lane: n.Lane + teacher.Inference.Activations}, nil
}

// Need implements agent.Sizer.
func (t *Trainer) Need() wire.Need { return t.need }

// checkMemory refuses lanes that do not fit, before they take any memory. The coordinator then plans by the job's need.
func (t *Trainer) checkMemory(lanes int) error {
	switch t.need.Lanes(t.Memory, lanes) {
	case lanes:
		return nil
	case 0: // so the run will not come back
		t.closeRun()
	}
	return tooLarge(fmt.Sprintf("the job needs %s of memory for %s, and this worker has %s (--memory)",
		plural.Bytes(t.need.Shared+int64(lanes)*t.need.Lane), plural.Count(lanes, "lane"), plural.Bytes(t.Memory)))
}

// keepTeachers lets teachers stay loaded, in half of the memory that some bytes for training leave.
func (t *Trainer) keepTeachers(training int64) (release func()) {
	const usual = 4 << 30
	return t.teachers.Hold((cmp.Or(t.Memory, min(usual, system.UsableMemory()), usual) - training) / 2)
}

// tooLarge is an agent.ErrInterrupted: another plan may fit.
type tooLarge string

func (e tooLarge) Error() string { return string(e) }
func (tooLarge) Unwrap() error   { return agent.ErrInterrupted }
