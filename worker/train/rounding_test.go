package train_test

import (
	"slices"
	"testing"

	"pupil/internal/net/nn"
	"pupil/worker/train"
)

// round makes a share of the world's last steps round.
func (w *world) round(share float64) {
	c := nn.ModelConfig{Config: w.student.Config(), Normalize: &nn.Normalize{Mean: []float64{0.5}, Std: []float64{0.2}}}
	w.rounding = &train.Rounding{Share: share, Student: w.student.Integer(c)}
	for image := range slices.Chunk(w.batch(0, 0).Student, size*size) {
		w.rounding.Images = append(w.rounding.Images, w.rounding.Student.Pixels(image))
	}
}

// The first two of four steps are those of a run in float32. A run can stop before, at or after the step that first rounds.
func TestRoundingResumes(t *testing.T) {
	plain, w := elasticWorld(t), elasticWorld(t)
	w.round(0.5)
	want := w.quiet(t)
	for stop := 1; stop < w.steps; stop++ {
		exact, _ := plain.cluster(t, [][]int{{0, 1, 2}}, 1, stop, nil)
		stopped, saved := w.cluster(t, [][]int{{2, 0}, {1}}, 2, stop, nil)
		m := stopped[0].Model
		if same := slices.Equal(m.Params, exact[0].Model.Params); same != (stop <= 2) || (m.Ranges != nil) != (stop >= 2) {
			t.Errorf("after step %d: the weights are those of float32: %v; there are %d ranges", stop, same, len(m.Ranges))
		}
		resumed, _ := w.cluster(t, [][]int{{1}, {2}, {0}}, 3, 0, saved.last)
		if got := digest(t, resumed[2]); got != want {
			t.Errorf("resumed after step %d: weights %.16s, want %.16s", stop, got, want)
		}
	}
}

// A run that its cooldown shortens still rounds, and does so before the student is measured.
func TestRoundingFollowsTheCooldown(t *testing.T) {
	w := coolingWorld(t, func(int) (float64, float64) { return 0.5, 0.3 })
	w.round(0.1)
	states, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil)
	if s := states[0]; s.Step > 8 || s.Measured.Ranges == nil || !slices.Equal(s.Measured.Ranges, s.Student().Ranges) {
		t.Errorf("the run ends after step %d, and its measured student has %d ranges", s.Step, len(s.Measured.Ranges))
	}
}
