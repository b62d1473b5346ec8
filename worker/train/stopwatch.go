package train

import (
	"time"

	"pupil/internal/ops/tracing"
)

// stopwatch measures the time that a lane computes: it stands still while the lane waits.
type stopwatch struct {
	total  time.Duration
	since  time.Time     // when it was started
	lapped time.Duration // of total, at the end of the last phase
}

// phases are the parts of a lane's step: the waiting for its batch, and those in which it computes, without their waiting.
type phases struct{ input, teacher, forward, joint, backward time.Duration }

func (p phases) add(to *Times) {
	to.Input = max(to.Input, p.input.Seconds())
	to.Teacher += p.teacher.Seconds()
	to.Forward += p.forward.Seconds()
	to.Joint += p.joint.Seconds()
	to.Backward += p.backward.Seconds()
}

// begin begins the step's first phase.
func (l *lane) begin() { l.begun, l.clock, l.phases = time.Now(), stopwatch{}, phases{} }

// end ends a phase, for the step's Times and its trace, and begins the next one.
func (l *lane) end(name string, phase *time.Duration) {
	now := time.Now()
	if c := &l.clock; c.since.IsZero() {
		*phase = now.Sub(l.begun)
	} else {
		computed := c.total + now.Sub(c.since)
		*phase, c.lapped = computed-c.lapped, computed
	}
	if t := l.trainer.trace; t != nil {
		t.Span(tracing.Span{Name: name, Lane: l.number, Bucket: -1, Begun: l.begun, Ended: now})
	}
	l.begun = now
}
