package train_test

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"pupil/allreduce"
	"pupil/worker/optim"
	"pupil/worker/train"
)

func muonWorld(t *testing.T) *world {
	w := elasticWorld(t)
	w.optimizer.Name, w.optimizer.Momentum, w.bucket = optim.Muon, 0.9, 4<<10
	return w
}

// unhidden is the digest of a run in which Muon does all its work in the update, as it must if gradients may be clipped.
func (w world) unhidden(t *testing.T) string {
	t.Helper()
	w.clip = 1e30
	return w.quiet(t)
}

// finish runs generations until the job is done.
func (s *scene) finish() {
	s.t.Helper()
	for s.generation() != train.Finished {
		if s.number > 10 {
			s.t.Fatal("the run does not end")
		}
	}
}

// Directions that are found ahead, by each worker or by their owners, change no bit. Workers share from a generation's second step.
func TestDirections(t *testing.T) {
	for name, c := range map[string]struct {
		workers, shared int
		wire            allreduce.Format
	}{
		"alone": {workers: 1}, "two": {workers: 2}, "one without lanes": {workers: 4, shared: 3},
		"16 bits": {workers: 3, shared: 3, wire: allreduce.Fixed16},
	} {
		t.Run(name, func(t *testing.T) {
			w := muonWorld(t)
			w.wire = c.wire
			s := newScene(t, w, c.workers, 2)
			var published atomic.Int64
			s.publish = func(_ *member, factors []int32) {
				if published.Add(1); !slices.Contains(factors, 0) || slices.Max(factors) == 0 && slices.Min(factors) == 0 {
					t.Error("a worker publishes all factors, or none")
				}
			}
			s.finish()
			if got := int(published.Load()); got != c.shared*c.workers {
				t.Errorf("%d publications by %d workers, want %d steps with them", got, c.workers, c.shared)
			}
			s.ended(w.unhidden(t))
		})
	}
}

// An owner that dies takes nothing along: only its lane is computed again.
func TestDeathOfAnOwner(t *testing.T) {
	w := muonWorld(t)
	want := w.unhidden(t)
	for rank, p := range []phase{inFactors, beforeCommit, afterCommit} {
		s := newScene(t, w, 4, 1)
		s.death = death{phase: p, step: 1, rank: rank}
		s.finish()
		if most := w.steps*lanes + 1; len(s.members) != 3 || s.retold > most {
			t.Errorf("%s: %d workers are left, after %d micro-batches; want 3, and %d at most", p, len(s.members), s.retold, most)
		}
		s.ended(want)
	}
}

// A worker whose momentum is wrong finds wrong factors. It misleads nobody, and is named.
func TestWrongOwner(t *testing.T) {
	w := muonWorld(t)
	s := newScene(t, w, 4, 1)
	var once sync.Once
	s.flip = func(m *member, step int) {
		if m.id == 1 && step == 2 {
			once.Do(func() {
				for _, g := range m.state.Optimizer.(optim.Directed).Matrices() {
					m.state.Optimizer.Moments()[0].Values[g.Offset]++
				}
			})
		}
	}
	s.finish()
	if !slices.Equal(s.named, []int{1}) || s.number != 2 {
		t.Errorf("workers %v were named, in %d generations", s.named, s.number)
	}
	s.ended(w.unhidden(t))
}

// A factor that is damaged after it was found is not used.
func TestDamagedFactor(t *testing.T) {
	w := muonWorld(t)
	s := newScene(t, w, 3, 1)
	s.publish = func(m *member, factors []int32) {
		for i := 0; m.id == 0 && i < len(factors); i += 7 {
			factors[i] ^= 1 << 20
		}
	}
	s.finish()
	s.ended(w.unhidden(t))
}
