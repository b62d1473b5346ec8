package probe_test

import (
	"fmt"
	"slices"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/plan/probe"
	"pupil/coordinator/plan/recipe"
)

// status has a slow worker b, whose lanes take 2 seconds of a step of 4. It waits 1 for gradients, and the rest is the update.
func status(generation uint64, step int, slower float64) *api.Run {
	return &api.Run{Generation: generation, Step: step, MinWorkers: 2, StepSeconds: 4 * slower, Workers: []api.Worker{
		{ID: "b", Threads: 1, Lanes: []int{0}, Step: step, Compute: 2 * slower, Under: 1.5, Exposed: 1},
		{ID: "a", Threads: 2, Lanes: []int{1, 2, 3}, Step: step, Compute: 2 * slower, Under: 2.5, Exposed: 2},
	}}
}

func TestStopwatch(t *testing.T) {
	want := []recipe.Timing{{Threads: 2, Lanes: 3, Computing: 1.5, Exchange: 2.5, Exposed: 2}, {Threads: 1, Lanes: 1, Computing: 3, Exchange: 1.5, Exposed: 1}}
	for name, run := range map[string][]*api.Run{
		"cold, repeated and odd steps": {{}, status(1, 0, 9), status(1, 3, 9), status(1, 4, 1), status(1, 4, 1), status(1, 5, 9), status(1, 7, 1)},
		"lanes move early":             {status(1, 0, 9), status(1, 9, 9), status(2, 16, 9), status(2, 20, 1), status(2, 21, 1), status(2, 22, 1)},
		"lanes move late":              {status(1, 0, 9), status(1, 9, 1), status(1, 16, 1), status(2, 20, 9)},
	} {
		var watch probe.Stopwatch
		for i, r := range run {
			if timed, needed := watch.Add(r); (timed == needed) != (i == len(run)-1) {
				t.Errorf("%s: %d of %d steps after status %d", name, timed, needed, i)
			}
		}
		if got := watch.Timings(); !slices.Equal(got, want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// A worker counts as slow only if all its steps are.
func TestNoiseMakesNoWorkerSlow(t *testing.T) {
	var watch probe.Stopwatch
	for step := range 7 {
		r := &api.Run{}
		r.Generation, r.Step, r.StepSeconds = 1, step, 2
		for i, seconds := range [][3]float64{{1, 1, 1}, {1, 0.9, 1}, {1, 1, 1.1}, {1.7, 1, 1.6}, {2, 2.5, 2.2}} {
			w := api.Worker{}
			w.ID, w.Threads, w.Lanes, w.Step, w.Compute, w.Under = fmt.Sprint(i), 1, []int{i}, step, seconds[step%3], 1
			r.Workers = append(r.Workers, w)
		}
		watch.Add(r)
	}
	var got []float64
	for _, timing := range watch.Timings() {
		got = append(got, timing.Computing)
	}
	if want := []float64{1, 1, 1, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
