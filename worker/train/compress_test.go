package train_test

import (
	"testing"

	"pupil/worker/train"
)

// Compressed gradients give the same bits for any plan, threads and buckets, and after a resume.
func TestCompressed(t *testing.T) {
	for _, freeze := range []int{0, 2} {
		w := elasticWorld(t)
		w.freeze = freeze
		whole := w.quiet(t)
		w.rank = 2
		want := w.quiet(t)
		if want == whole {
			t.Fatalf("freeze %d: whole gradients give the same weights", freeze)
		}
		var from *train.Snapshot
		for i, plan := range [][][]int{{{2, 0}, {1}}, {{}, {0, 1, 2}}, {{1}, {2}, {0}}} {
			w.bucket = []int{0, 1, 1 << 30}[i]
			states, _ := w.cluster(t, plan, 1+i, 0, from)
			for rank, s := range states {
				if d := digest(t, s); d != want {
					t.Errorf("freeze %d, plan %v, rank %d: weights %.16s, want %.16s", freeze, plan, rank, d, want)
				}
			}
			_, saved := w.cluster(t, plan, 1, 1+i, nil)
			from = saved.last
		}
	}
}
