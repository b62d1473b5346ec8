//go:build integration

package testcluster_test

import (
	"bufio"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testlimit"
)

// checkpointed makes the demo a job of 120 small steps.
var checkpointed = []string{
	"--set", "steps=120", "--set", "batch=16", "--set", "student.width=0.25", "--set", "dataset.test=", "--set", "checkpoint.every=20",
}

// TestCoordinatorsGone kills all three coordinators at once, and with them all brokers, while a run is under way. The workers continue
// meanwhile, as their own records show; then the coordinators come back with their folders and are told of what was done. Nobody
// was given up, no step made again: the weights are those of the quiet run, in its first generation.
func TestCoordinatorsGone(t *testing.T) {
	t.Parallel()
	const steps, alone = 120, 15
	want := quiet(t, checkpointed...)
	c := testcluster.StartCoordinators(t, 3, "--worker-timeout", "10s") // so that a busy machine's delays are nobody's death
	record := t.TempDir()
	workers := []*testcluster.Process{c.StartWorker("w0", "--record", record), c.StartWorker("w1", "--record", record)}
	var run struct{ Phase string }
	c.JSON(&run, append([]string{"submit", demo, "--run", "one", "--min-workers", "2"}, checkpointed...)...)
	running(t, c, 5)
	for _, n := range c.Nodes {
		n.Kill()
	}
	// Whoever feeds a step has committed those before it.
	begin := fed(t, record, "w0")
	for _, w := range workers {
		limit := testlimit.For(t, w.Name+" to go on without coordinators")
		for ticker := time.NewTicker(20 * time.Millisecond); fed(t, record, w.Name) < begin+alone; {
			select {
			case <-ticker.C:
			case <-limit.Done():
				t.Fatalf("%v: it has fed step %d, and does not reach %d:\n%s", context.Cause(limit), fed(t, record, w.Name), begin+alone,
					w.Text())
			}
		}
	}
	if begin+alone >= steps {
		t.Fatalf("the coordinators died in step %d of %d: too late to see anything", begin, steps)
	}
	for i := range c.Nodes {
		c.StartNode(i)
	}
	endsWell(t, c, want, record, steps)
	// The checkpoints that were made meanwhile are known as well.
	var detail struct {
		Checkpoints []int `json:"checkpoints"`
	}
	c.JSON(&detail, "status", "one")
	if n := len(detail.Checkpoints); n < steps/20 {
		t.Errorf("the coordinators know of the checkpoints %v", detail.Checkpoints)
	}
}

// fed is the newest step that a worker has recorded, counted from 0.
func fed(t *testing.T, folder, worker string) (step int) {
	t.Helper()
	f, err := os.Open(filepath.Join(folder, worker+".jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var line struct {
			Step int `json:"step"`
		}
		if json.Unmarshal(lines.Bytes(), &line) == nil { // the last one may be under way
			step = max(step, line.Step)
		}
	}
	return step
}

// endsWell waits for the end of the only run, and holds that it is whole: its weights, all in one generation, and each sample fed once.
func endsWell(t *testing.T, c *testcluster.Cluster, weights, record string, steps int) {
	t.Helper()
	s := until(t, c, func(s status) bool { return len(s.Runs) == 1 && s.Runs[0].Phase != "running" })
	if r := s.Runs[0]; r.Phase != "finished" || r.Generation != 1 || r.Weights != weights {
		t.Errorf("the run ended so: %+v; want the weights %s in generation 1", r, weights)
	}
	var audit struct {
		ExactlyOnce bool `json:"exactly_once"`
		Gapless     bool `json:"gapless"`
		Committed   int  `json:"committed_steps"`
		Fed         struct {
			Agrees bool `json:"agrees"`
		} `json:"fed"`
	}
	c.JSON(&audit, "audit", "one", "--record", record)
	if !audit.ExactlyOnce || !audit.Gapless || !audit.Fed.Agrees || audit.Committed != steps {
		t.Errorf("audit %+v", audit)
	}
}

// running waits for a step of the run, which must be under way then.
func running(t *testing.T, c *testcluster.Cluster, step int) status {
	t.Helper()
	s := until(t, c, func(s status) bool { return s.Leader != "" && len(s.Runs) == 1 && s.Runs[0].Step >= step })
	if s.Runs[0].Phase != "running" {
		t.Fatalf("the run is over before all has happened: %+v", s)
	}
	return s
}

// TestLeaderDies kills the leader of three coordinators in mid-run. Another takes over, and the workers repeat no step.
func TestLeaderDies(t *testing.T) {
	t.Parallel()
	want, record := quiet(t, checkpointed...), t.TempDir()
	c := testcluster.StartCluster(t, 3, "--worker-timeout", "10s")
	c.StartWorker("w0", "--record", record)
	c.StartWorker("w1", "--record", record)
	c.JSON(new(any), append([]string{"submit", demo, "--run", "one", "--min-workers", "2"}, checkpointed...)...)
	leader := running(t, c, 5).Leader
	c.Nodes[slices.IndexFunc(c.Nodes, func(n *testcluster.Process) bool { return n.Name == leader })].Kill()
	until(t, c, func(s status) bool { return s.Leader != "" && s.Leader != leader })
	endsWell(t, c, want, record, 120)
}
