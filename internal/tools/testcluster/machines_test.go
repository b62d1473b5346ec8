//go:build cluster

package testcluster_test

import (
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
)

// TestInitForCluster: init plans for a cluster's workers, and submit and status report those that a job leaves idle.
func TestInitForCluster(t *testing.T) {
	t.Parallel()
	c, folder := testcluster.StartCluster(t, 1), clothes(t, 3)
	initJob := []string{"init", filepath.Join(folder, "few"), filepath.Join(folder, "job"), "--teacher", "none", "--start-from", "none", "--for-cluster"}
	awaitWorkers(c, 0)
	_, messages, _ := c.Do(append(initJob, "--patience", "1s")...)
	expect(t, messages, "the cluster has no workers to plan for")
	c.StartWorker("w0")
	c.StartWorker("w1")
	until(t, c, func(s status) bool { return len(s.Workers) == 2 })

	out, messages, _ := c.Do(initJob...) // 30 images give one lane
	expect(t, messages, "only 1 of the 2 machines can speed up training")
	expect(t, out, `(?s)on 1 machine with 1 core .*coordinator submit \S+job.yaml --coordinator \S+\n`)

	_, messages, _ = c.Do("submit", filepath.Join(folder, "job", "job.yaml"), "--run", "a", "--min-workers", "2", "--set", "steps=100000")
	expect(t, messages, "the job has 1 lane, so 1 of the 2 workers will be idle")
	until(t, c, func(s status) bool { return len(s.Runs) == 1 && s.Runs[0].Step > 0 })
	out, _, _ = c.Do("status")
	expect(t, out, "without lanes: w1: a has 1 lane for its 2 workers")
}

// TestInitAwaitsWorkers: a script or a chart starts the cluster and the job together.
func TestInitAwaitsWorkers(t *testing.T) {
	t.Parallel()
	c, folder := testcluster.StartCluster(t, 1), clothes(t, 3)
	p := c.Begin("for workers to join", "init", filepath.Join(folder, "few"), "job", "--teacher", "none", "--start-from", "none", "--for-cluster")
	c.StartWorker("late")
	if code := p.Wait(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	expect(t, p.Text(), "on 1 machine with 1 core ")
}
