//go:build slow && !race

package train_test

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"pupil/allreduce"
	"pupil/worker/optim"
	"pupil/worker/train"
)

func newWorld16(t *testing.T, steps int) *world {
	w := newWorld(t, steps)
	w.wire = allreduce.Fixed16
	w.optimizer = optim.Config{Name: "adamw", WeightDecay: 0.01, Beta1: 0.9, Beta2: 0.999, Epsilon: 1e-8}
	return w
}

// feedback is what a checkpoint has of the lanes' error feedback.
func feedback(t *testing.T, s *train.Snapshot) []byte {
	t.Helper()
	data, err := s.Parts[train.PartFeedback].Encode()
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// With sums of 16 bits, as with 32: the same bits for any plan, and after a resume; the error feedback of all lanes is
// in the checkpoint, whoever carried them.
func TestWire16(t *testing.T) {
	w := newWorld16(t, 5)
	states, saved := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil)
	want, rest := digest(t, states[0]), feedback(t, saved.last)
	if !bytes.ContainsFunc(rest[len(rest)/2:], func(r rune) bool { return r != 0 }) {
		t.Error("there is no error feedback")
	}
	for _, plan := range [][][]int{{{2, 0}, {1}}, {{1}, {2}, {0}}, {{}, {0, 1, 2}}} {
		states, saved := w.cluster(t, plan, 2, 0, nil)
		for rank, s := range states {
			if d := digest(t, s); d != want {
				t.Errorf("plan %v, rank %d: weights %.16s, want %.16s", plan, rank, d, want)
			}
		}
		if !bytes.Equal(feedback(t, saved.last), rest) {
			t.Errorf("plan %v: another error feedback", plan)
		}
	}
	for _, stop := range []int{1, 4} {
		_, saved := w.cluster(t, [][]int{{0}, {1, 2}}, 2, stop, nil)
		resumed, again := w.cluster(t, [][]int{{2}, {1}, {0}}, 1, 0, saved.last)
		if d := digest(t, resumed[1]); d != want {
			t.Errorf("stopped after step %d and resumed: weights %.16s, want %.16s", stop, d, want)
		}
		if !bytes.Equal(feedback(t, again.last), rest) {
			t.Errorf("stopped after step %d and resumed: another error feedback", stop)
		}
	}
	for _, w.bucket = range []int{1, 1 << 30} { // each tensor on its own, or all together
		if states, _ := w.cluster(t, [][]int{{0}, {1, 2}}, 2, 0, nil); digest(t, states[1]) != want {
			t.Errorf("buckets of %d bytes: other weights", w.bucket)
		}
	}
	w.wire = allreduce.Fixed32
	if states, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil); digest(t, states[0]) == want {
		t.Error("sums of 32 bits give the same weights")
	}
}

// Rounded gradients give the same bits for any plan, and after a resume. The fewer bits they have, the further the weights are from the exact ones.
func TestGradientBits(t *testing.T) {
	w := newWorld(t, 3)
	exact, _ := w.cluster(t, [][]int{{0}, {1, 2}}, 1, 0, nil)
	unrounded := w.sent
	distance := func(s *train.State) (sum float64) {
		for i, x := range exact[0].Model.Params {
			sum += math.Abs(float64(x - s.Model.Params[i]))
		}
		return sum
	}
	w.bits = 23
	if all, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil); distance(all[0]) != 0 {
		t.Error("more bits than the sums hold change the weights")
	}
	w.bits = 16
	fine, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil)
	w.bits = 10
	alone, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil)
	if near, far := distance(fine[0]), distance(alone[0]); near == 0 || far < 2*near {
		t.Errorf("the weights are off by %g with 16 bits, and by %g with 10", near, far)
	}
	if two, _ := w.cluster(t, [][]int{{0}, {1, 2}}, 1, 0, nil); digest(t, two[1]) != digest(t, alone[0]) || 10*w.sent > 9*unrounded {
		t.Errorf("two workers must give the same student, and send less than %d bytes; they sent %d", unrounded, w.sent)
	}
	_, saved := w.cluster(t, [][]int{{0}, {1, 2}}, 2, 2, nil)
	if resumed, _ := w.cluster(t, [][]int{{2}, {1}, {0}}, 1, 0, saved.last); digest(t, resumed[1]) != digest(t, alone[0]) {
		t.Error("other workers and a resume change the student")
	}
}

// Wide statistics give the same bits for any plan, and after a resume. They change only the running statistics, and these only a little.
func TestWideStatisticsInARun(t *testing.T) {
	w := newWorld(t, 4)
	narrow, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil)
	w.wide = true
	alone, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil)
	_, saved := w.cluster(t, [][]int{{0}, {1, 2}}, 2, 2, nil)
	if resumed, _ := w.cluster(t, [][]int{{2}, {1}, {0}}, 1, 0, saved.last); digest(t, resumed[1]) != digest(t, alone[0]) {
		t.Error("other workers and a resume change the student")
	}
	a, b := narrow[0].Model, alone[0].Model
	near := func(x, y float32) bool { return math.Abs(float64(x-y)) < 1e-2 }
	if !slices.Equal(a.Params, b.Params) || slices.Equal(a.Buffers, b.Buffers) || !slices.EqualFunc(a.Buffers, b.Buffers, near) {
		t.Error("the weights should be equal, and the running statistics only close")
	}
}
