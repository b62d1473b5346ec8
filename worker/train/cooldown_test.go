package train_test

import (
	"context"
	"slices"
	"testing"

	"pupil/internal/net/graph"
	"pupil/worker/optim"
	"pupil/worker/train"
)

// coolingWorld has a job of 15 steps, a fifth of which are the refit, with a score after each step.
func coolingWorld(t *testing.T, score func(step int) (accuracy, loss float64)) *world {
	w := newWorld(t, 15)
	constant := func(steps int) optim.Schedule {
		return optim.Schedule{Name: optim.ScheduleConstant, Peak: w.schedule.Peak, Steps: steps}
	}
	w.schedule, w.refit = constant(12), constant(3)
	w.cooldown = train.Cooldown{
		Patience: 2, Every: 1,
		Refit: func(steps int) optim.Schedule { return constant(steps / 5) },
		Score: func(_ context.Context, step int, _ *graph.State) (float64, float64, error) {
			accuracy, loss := score(step)
			return accuracy, loss, nil
		},
	}
	return w
}

// TestCooldown: scores that are flat from step 2 stall the run at step 5. It cools down for two steps and refits for one, however it is carried or stopped.
func TestCooldown(t *testing.T) {
	w := coolingWorld(t, func(step int) (float64, float64) { return 0.4 * float64(min(step, 2)), 0.3 })
	one, two := [][]int{{0, 1, 2}}, [][]int{{2}, {0, 1}}
	states, _ := w.cluster(t, one, 1, 0, nil)
	for _, stop := range []int{3, 5, 6, 7} {
		_, saved := w.cluster(t, one, 1, stop, nil)
		resumed, _ := w.cluster(t, two, 1, 0, saved.last)
		states = append(states, resumed...)
	}
	for i, s := range states {
		if s.Step != 8 || s.Measured == nil || s.Measured.Batches != s.Model.Batches-1 || digest(t, s) != digest(t, states[0]) {
			t.Errorf("state %d ends after step %d with %s; want step 8, a refit of one step, and %s", i, s.Step, digest(t, s), digest(t, states[0]))
		}
	}
}

// TestSharedScoreOutlivesAGeneration: a worker that has a step's score gives its part again to one that has lost it.
func TestSharedScoreOutlivesAGeneration(t *testing.T) {
	w := coolingWorld(t, nil)
	var lose func(step int, own []int) error
	w.cooldown.Shared = func(_ context.Context, step int, _ *graph.State, own []int, sum func([]int64) error) (accuracy, loss float64, err error) {
		count := []int64{int64(len(own))}
		if err = sum(count); err == nil && count[0] != lanes {
			t.Errorf("step %d: the score is of %d lanes", step, count[0])
		}
		if err == nil && lose != nil {
			err = lose(step, own)
		}
		return 0.4 * float64(min(step, 2)), 0.3, err
	}
	want := w.quiet(t)

	s, known := newScene(t, w, 2, 1), make(chan struct{})
	lose = func(step int, own []int) error {
		switch {
		case step != 3 || s.number > 1:
		case slices.Contains(own, 0):
			close(known)
		default:
			<-known
			s.abort(errOver)
			return errOver
		}
		return nil
	}
	if first, second := s.generation(), s.generation(); first != 0 || second != train.Finished || s.members[0].state.Step != 8 {
		t.Errorf("the generations end with %v and %v, after step %d", first, second, s.members[0].state.Step)
	}
	s.ended(want)
}
