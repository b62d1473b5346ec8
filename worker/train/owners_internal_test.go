package train

import (
	"slices"
	"testing"
	"time"
)

// The matrices are those of MobileNetV3-Large's last stages.
func TestOwnersShareEvenly(t *testing.T) {
	var d directions
	total := 0
	for _, m := range [][3]int{{960, 240, 4}, {672, 168, 4}, {960, 160, 5}, {672, 160, 1}, {480, 120, 2}, {672, 112, 3}, {480, 80, 2}, {200, 80, 7}} {
		x := matrix{Values: make([]float32, m[0]*m[1]), Columns: m[1]}
		d.matrices, total = append(d.matrices, slices.Repeat([]matrix{x}, m[2])...), total+m[2]*x.Work()
	}
	for workers := leastOwners; workers <= 8; workers++ {
		work := make([]int, workers)
		for i, o := range d.owners(workers) {
			if o.publisher == o.checker {
				t.Fatalf("rank %d checks its own factor", o.checker)
			}
			work[o.publisher] += d.matrices[i].Work()
			work[o.checker] += d.matrices[i].Work()
		}
		if even := 2 * total / workers; slices.Max(work) > even*11/10 {
			t.Errorf("%d workers have %v multiplications, want about %d each", workers, work, even)
		}
	}
}

// Most steps are of the faster kind, also after the network's speed has changed.
func TestSharingFollowsTheFasterKind(t *testing.T) {
	var s sharing
	now := time.Now()
	for _, shared := range []time.Duration{90, 120, 90} {
		const unshared, steps = 100, 10 * trialEvery
		faster := 0
		for range steps {
			took := time.Duration(unshared)
			if s.agreed {
				took = shared
			}
			if took == min(shared, unshared) {
				faster++
			}
			now, s.agreed = now.Add(took), s.wanted()
			s.stepped(now)
		}
		if faster < steps*8/10 {
			t.Errorf("where a shared step takes %d%%, %d of %d steps were of the faster kind", shared, faster, steps)
		}
	}
}
