package train_test

import (
	"testing"

	"pupil/internal/net/nn"
	"pupil/internal/zoo/trained"
)

// A student with folded norms has no statistics. It too gets the same bits for any plan and threads, and after a resume.
func TestFoldedStudent(t *testing.T) {
	w := elasticWorld(t)
	folded, err := (&trained.Model{Network: w.student, State: w.student.NewState()}).Folded()
	if err != nil {
		t.Fatal(err)
	}
	folded.Config.Projection = w.student.Config().Projection
	if w.student, err = nn.New(folded.Config.Config); err != nil {
		t.Fatal(err)
	}
	for _, w.rank = range []int{0, 2} {
		want := w.quiet(t)
		if want == digest(t, w.state(t)) {
			t.Fatalf("gradient rank %d: training changes nothing", w.rank)
		}
		_, saved := w.cluster(t, [][]int{{2, 0}, {1}}, 2, 2, nil)
		states, _ := w.cluster(t, [][]int{{1}, {2}, {0}}, 3, 0, saved.last)
		if got := digest(t, states[2]); got != want {
			t.Errorf("gradient rank %d: weights %.16s, want %.16s", w.rank, got, want)
		}
	}
}
