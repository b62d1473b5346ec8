package cluster_test

import (
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job"
)

func TestDeletedRunLeavesNoWorkerOut(t *testing.T) {
	s, now := cluster.New(), time.Unix(1, 0)
	submit := cluster.Submit{Run: "a", Spec: &job.Spec{Lanes: 1}, MinWorkers: 1, Restore: -1}
	for _, c := range []cluster.Command{
		cluster.Join{Worker: "w", Session: "s"},
		submit,
		cluster.Preparing{Worker: "w", Run: "a"},
		cluster.Prepared{Worker: "w", Session: "s", Run: "a", Error: "no data"},
		cluster.Concluded{Run: "a", Phase: cluster.Failed},
		cluster.Forgotten{Run: "a", Deleted: true},
		submit,
	} {
		if err := s.Apply(now, c); err != nil {
			t.Fatal(err)
		}
	}
	if d, why := cluster.Decide(s, now, cluster.DefaultConfig()); d.Kind != cluster.DoPlan {
		t.Errorf("%s: %s", d.Kind, why)
	}
}
