//go:build cluster

package testcluster_test

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"pupil/internal/tools/teststore"
)

// TestDemoChaos strikes two clusters at once. Their jobs are fitted to outlast their schedules, which needs a steady pace, so each has
// a core of its own and no other test runs meanwhile.
func TestDemoChaos(t *testing.T) {
	teststore.SetEnvironment(t)
	cores := someCores(t)
	var both sync.WaitGroup
	both.Go(func() { t.Run("processes", func(t *testing.T) { strikeProcesses(t, cores[0]) }) })
	if len(cores) == 1 {
		both.Wait()
	}
	t.Run("store", func(t *testing.T) { strikeStore(t, cores[len(cores)-1]) })
	both.Wait()
}

// strikeProcesses strikes workers, the leader and the broker of a cluster of three coordinators while it trains.
func strikeProcesses(t *testing.T, core string) {
	r := strike(t, core, `
faults:
  - {at: 1s, do: kill, whom: worker, for: 1s}
  - {at: 3s, do: kill, whom: leader, for: 1s}
  - {at: 5s, do: join}
  - {at: 7s, do: leave, whom: worker, for: 500ms}
  - {at: 9s, do: cut, whom: worker, for: 5s}
  - {at: 10s, do: corrupt, whom: checkpoint}
  - {at: 13s, do: stop, whom: leader, for: 2s}
  - {at: 16s, do: kill, whom: coordinators, for: 1s}
  - {at: 19s, do: kill, whom: broker, for: 500ms}
  - {at: 20s, do: stop, whom: worker, for: 4s}
  - {at: 22s, do: kill, whom: workers, for: 1s}
  - {at: 25s, do: lose, whom: worker, for: 3s}
  - {at: 30s, do: kill, whom: worker, for: 1s}
`+bucketFaults("29s"), "--fit-steps", "--set", "batch=32", "--set", "checkpoint.every=10", "--set", "checkpoint.unsaved=100000")
	if r.Faults < 9 || r.Generations < 4 {
		t.Errorf("%+v", r)
	}
	for _, want := range []injected{{Fault: "kill", Whom: "worker-"}, {Fault: "stop", Whom: "worker-"}, {Fault: "stop", Whom: "coordinator-"}} {
		if !slices.ContainsFunc(r.Injected, func(i injected) bool {
			return i.Fault == want.Fault && strings.HasPrefix(i.Whom, want.Whom) && i.Skipped == ""
		}) {
			t.Errorf("no %s of a %s in %+v", want.Fault, want.Whom, r.Injected)
		}
	}
}

// strikeStore strikes a run whose checkpoints are on an S3-compatible store, and the way to it. Then it gives one in a folder
// grey faults, which is compared with the same quiet run.
func strikeStore(t *testing.T, core string) {
	server := teststore.Versity(t)
	report := filepath.Join(t.TempDir(), "report.json")
	r := strike(t, core, `
faults:
  - {at: 0s, do: fail, whom: bucket, for: 2s}
  - {at: 3s, do: full, whom: bucket, for: 3s}
  - {at: 4s, do: kill, whom: worker, for: 1s}
  - {at: 7s, do: slow, whom: bucket, for: 2s}
  - {at: 9s, do: corrupt, whom: checkpoint}
  - {at: 10s, do: fail, whom: bucket, for: 4s}
  - {at: 11s, do: kill, whom: workers, for: 1s}
  - {at: 12s, do: kill, whom: leader, for: 1s}
`, "--storage", server.URL(t, "runs"), "--workers", "2", "--fit-steps", "--set", "checkpoint.every=5", "--set", "checkpoint.unsaved=100000", "--report", report)
	if r.Faults < 6 {
		t.Errorf("%+v", r)
	}
	again := strike(t, core, `
faults:
  - {at: 0s, do: block, whom: worker-0, for: 30s}
  - {at: 0s, do: throttle, whom: worker-1, for: 1s}
  - {at: 9s, do: starve, whom: worker-2, for: 2s}
  - {at: 10s, do: flap, whom: worker-1, for: 5s}
`, "--workers", "3", "--fit-steps", "--quiet", report)
	if again.QuietFrom != report || again.SHA256 != r.SHA256 || again.Faults < 2 {
		t.Errorf("%+v", again)
	}
}
