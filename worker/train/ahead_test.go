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
	workAhead(t, w, w.quiet(t))
}

// Steps at half the size give other weights, but the same ones with any workers, and after a death in a step of either size.
func TestHalfSteps(t *testing.T) {
	w := elasticWorld(t)
	w.freeze = 2
	whole := w.quiet(t)
	w.halfEvery = 2
	want := w.quiet(t)
	if want == whole {
		t.Error("half the size has changed nothing")
	}
	for i, p := range phases[:4] {
		s := newScene(t, w, 3, 1)
		s.death = death{phase: p, step: 1 + i%2, rank: 1}
		for s.generation() != train.Finished && s.number < 10 {
		}
		s.ended(want)
	}
	workAhead(t, w, want)
}

func workAhead(t *testing.T, w *world, want string) {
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
