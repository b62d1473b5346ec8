package job_test

import (
	"testing"

	"pupil/internal/job"
)

func TestEvaluationPlan(t *testing.T) {
	for _, c := range []struct {
		v                job.Evaluate
		classes          int
		student          job.Sample
		probes, baseline bool
	}{
		{job.Evaluate{}, 2000, job.Sample{}, true, true},
		{job.Evaluate{}, 2001, job.Sample{Training: 10000, Test: 19990}, false, true},
		{job.Evaluate{Quick: true}, 300, job.Sample{Training: 10000}, true, true},
		{job.Evaluate{Quick: true, Bank: 2000}, 2000, job.Sample{Training: 2000, Test: 20000}, false, true},
		{job.Evaluate{Quick: true}, 20000, job.Sample{Training: 2000, Test: 2000}, false, false},
	} {
		if p := c.v.Plan(c.classes); p.Student != c.student || p.Probes != c.probes || p.Covers(p.Untrained, c.classes) != c.baseline {
			t.Errorf("%+v with %d classes: %+v", c.v, c.classes, p)
		}
	}
}
