//go:build slow && !race

package train_test

import (
	"testing"

	"pupil/worker/train"
)

// TestCooldownLeavesGainsAlone: progress in either score keeps a run as it would be without a Cooldown.
func TestCooldownLeavesGainsAlone(t *testing.T) {
	plain, plan := coolingWorld(t, nil), [][]int{{0, 1, 2}}
	plain.cooldown = train.Cooldown{}
	want, _ := plain.cluster(t, plan, 1, 0, nil)
	for name, score := range map[string]func(int) (float64, float64){
		"only the loss improves":         func(step int) (float64, float64) { return 0.9, 0.5 - 0.01*float64(step) },
		"accuracy rises amid much noise": func(step int) (float64, float64) { return 0.008*float64(step) + 0.1*float64(step%2), 0.5 },
	} {
		got, _ := coolingWorld(t, score).cluster(t, plan, 1, 0, nil)
		if digest(t, got[0]) != digest(t, want[0]) {
			t.Errorf("%s: the run ends after step %d with other weights", name, got[0].Step)
		}
	}
}
