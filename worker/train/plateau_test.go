//go:build slow && !race

package train_test

import (
	"context"
	"testing"

	"pupil/internal/net/graph"
	"pupil/worker/train"
)

// TestPlateau: a job ends at the second measurement in a row without a new best, whoever carries it, and after a stop as well.
func TestPlateau(t *testing.T) {
	w := newWorld(t, 10)
	found := map[int]int{2: 3, 4: 5, 6: 5, 8: 4, 10: 9}
	w.plateau = train.Plateau{Patience: 2, Every: 2, Right: func(_ context.Context, step int, _ *graph.State) (int, error) { return found[step], nil }}
	alone, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, nil)
	if alone[0].Step != 8 {
		t.Errorf("the job ended after step %d, not 8", alone[0].Step)
	}
	want := digest(t, alone[0])
	together, _ := w.cluster(t, [][]int{{2}, {0, 1}}, 1, 0, nil)
	_, saved := w.cluster(t, [][]int{{0, 1, 2}}, 1, 7, nil)
	resumed, _ := w.cluster(t, [][]int{{0, 1, 2}}, 1, 0, saved.last)
	for name, s := range map[string]*train.State{"one worker": together[0], "the other": together[1], "after a stop": resumed[0]} {
		if got := digest(t, s); s.Step != 8 || got != want {
			t.Errorf("%s: ended after step %d with %s, not after 8 with %s", name, s.Step, got, want)
		}
	}
}
