//go:build slow

package train_test

import (
	"testing"

	"pupil/allreduce"
	"pupil/internal/tools/testsweep"
	"pupil/worker/train"
)

// A worker dies in the last step in float32 or in the first that rounds, and another joins. Frozen stages are computed ahead across that border, and with
// sums of 16 bits the others go back over it to a checkpoint.
func TestDeathWhereRoundingBegins(t *testing.T) {
	for _, wire := range []allreduce.Format{allreduce.Fixed32, allreduce.Fixed16} {
		w := elasticWorld(t)
		w.wire, w.freeze = wire, 1
		w.round(0.25)
		want := w.quiet(t)
		for i, d := range testsweep.Every(3, []death{{beforeCommit, 2, 0}, {afterCommit, 2, 1}, {beforeForward, 3, 2}, {inBucket, 3, 0}}) {
			s := newScene(t, w, 3, 1+i%2)
			for s.death = d; s.generation() != train.Finished; s.join() {
				if s.number > 10 {
					t.Fatal("the run does not end")
				}
			}
			if s.ended(want); s.number < 2 {
				t.Errorf("nobody died at %+v", d)
			}
		}
	}
}
