//go:build slow && !race

package train_test

import (
	"slices"
	"testing"

	"pupil/worker/optim"
	"pupil/worker/train"
)

// The finished student is the average over the steps, and a bound on the gradient's norm is felt.
func TestAverageAndClip(t *testing.T) {
	run := func(change func(w *world)) *train.State {
		w := newWorld(t, 4)
		change(w)
		states, _ := w.cluster(t, [][]int{{0, 1}, {2}}, 1, 0, nil)
		return states[0]
	}
	plain := run(func(*world) {})
	average := run(func(w *world) { w.average.Decay = 0.9 })
	if !slices.Equal(plain.Model.Params, average.Model.Params) {
		t.Error("the average changes what is trained")
	}
	if slices.Equal(average.Student().Params, average.Model.Params) || digest(t, plain) == digest(t, average) {
		t.Error("the student is not the average")
	}
	// The average is that of the weights after each step: replayed from the states that stop after each.
	w := newWorld(t, 4)
	start := w.state(t)
	want, err := optim.NewAverage(optim.AverageConfig{Decay: 0.9}, start.Model.Params, start.Model.Buffers)
	if err != nil {
		t.Fatal(err)
	}
	for stop := 1; stop < w.steps; stop++ {
		states, _ := newWorld(t, 4).cluster(t, [][]int{{0, 1, 2}}, 1, stop, nil)
		want.Update(states[0].Model.Params, states[0].Model.Buffers, stop-1)
	}
	want.Update(plain.Model.Params, plain.Model.Buffers, w.steps-1)
	if !slices.Equal(average.Student().Params, want.Params()) || !slices.Equal(average.Student().Buffers, want.Statistics()) {
		t.Error("the student is not the average of the weights after each step")
	}
	if clipped := run(func(w *world) { w.clip = 1e-3 }); slices.Equal(clipped.Model.Params, plain.Model.Params) {
		t.Error("the bound on the gradient's norm changes nothing")
	}
	if loose := run(func(w *world) { w.clip = 1e9 }); digest(t, loose) != digest(t, plain) {
		t.Error("a bound that is not reached changes the weights")
	}
}
