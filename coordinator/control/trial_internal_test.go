package control

import "testing"

// Neither a slow spell nor an outage multiplies the estimate of a long run.
func TestPaceOutlastsSlowSpells(t *testing.T) {
	var p pace
	for range 30000 {
		p.add(0.01)
	}
	for range recentSteps {
		p.add(0.035)
	}
	if p.add(600); p.mean() < 0.01 || p.mean() > 0.011 {
		t.Errorf("a step takes %g seconds", p.mean())
	}
}
