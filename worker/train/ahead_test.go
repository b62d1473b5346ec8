package train_test

import (
	"sync"
	"testing"

	"pupil/internal/ops/tracing"
	"pupil/worker/train"
)

// holding is a trace that holds a worker up after its commit, until one of its lanes has worked ahead.
type holding struct {
	once  sync.Once
	ahead chan struct{}
}

func (h *holding) Span(s tracing.Span) {
	switch s.Name {
	case "ahead":
		h.once.Do(func() { close(h.ahead) })
	case "commit":
		<-h.ahead
	}
}

func (*holding) End() {}

// Frozen stages that are computed before the update change no bit, and no batch is asked for twice.
func TestWorkAhead(t *testing.T) {
	w := elasticWorld(t)
	w.freeze = 2
	want := w.quiet(t)
	w.trace = func(step int) train.Trace {
		if step == w.steps-1 {
			return nil
		}
		return &holding{ahead: make(chan struct{})}
	}
	s := newScene(t, w, 2, 1)
	if outcome := s.generation(); outcome != train.Finished || s.retold != lanes*w.steps {
		t.Errorf("outcome %v, after %d batches; want %d", outcome, s.retold, lanes*w.steps)
	}
	s.ended(want)
}
