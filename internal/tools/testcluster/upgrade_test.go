//go:build upgrades

package testcluster_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
)

const (
	otherRelease = "is from another release"
	sameRelease  = "install the same release"
)

// TestUpgrade stops a cluster of the last release in the middle of a run, and starts this tree's programs on its folders. The run resumes by itself, and
// its checkpoints are those of a run that nothing disturbs.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	before, next := testcluster.Previous(t, testcluster.LastRelease), testcluster.Build(t)
	u := &upgrade{testcluster.StartClusterOf(t, before, 3), t, map[string]*testcluster.Process{}}
	start := func(when string) {
		for _, id := range []string{"w0", "w1"} {
			u.workers[id] = u.StartWorker(id)
		}
		u.goesOn(when)
	}
	u.JSON(new(any), append([]string{"submit", demo, "--run", "one", "--workers", "2"}, endless...)...)
	start("at its beginning")
	for _, w := range u.workers {
		terminate(t, w)
	}
	var s status
	u.JSON(&s, "status")
	stopped := s.Runs[0].Step
	for _, n := range u.Nodes {
		terminate(t, n)
	}

	u.Use(next)
	for i := range u.Nodes {
		u.StartNode(i)
	}
	start("after the upgrade")
	newest := func(s status) int { return s.Runs[0].Checkpoints[len(s.Runs[0].Checkpoints)-1] }
	s = until(t, u.Cluster, func(s status) bool { return len(s.Runs[0].Checkpoints) > 0 && newest(s) > stopped+5 })
	u.Do("cancel", "one")
	asUndisturbed(t, before, filepath.Join(u.Folder, "runs", "one"), newest(s)/5*5)
}

// TestUpgradeLeavesNobodyBehind replaces the coordinators one by one, as Kubernetes does. Before, in between and afterwards, whoever is from another
// release is refused and told what to do.
func TestUpgradeLeavesNobodyBehind(t *testing.T) {
	t.Parallel()
	const other = "f6a1da32b53c37ac92cfbb920e64a01a5960542c" // The last release will not do, since a tree has its edition until the job's keys change.
	before, next := testcluster.Previous(t, other), testcluster.Build(t)
	c := testcluster.StartClusterOf(t, before, 3)
	submit := append([]string{"submit", demo, "--run", "one"}, shortened(5)...)
	refused := func(who string, b testcluster.Binaries, advice string) {
		t.Helper()
		c.Use(b)
		if _, messages, code := c.Do(submit...); code == 0 || !strings.Contains(messages, otherRelease) {
			t.Errorf("a client %s: exit code %d\n%s", who, code, messages)
		}
		if advice == "" {
			return
		}
		if w := c.StartWorker("stranger"); w.Wait() == 0 || !strings.Contains(w.Text(), advice) {
			t.Errorf("a worker %s:\n%s", who, w.Text())
		}
	}
	refused("that is ahead of the cluster", next, sameRelease)
	for i := range c.Nodes {
		if i > 0 {
			refused("while the coordinators differ", next, "")
		}
		terminate(t, c.Nodes[i])
		c.StartNode(i)
	}
	refused("that is behind the cluster", before, sameRelease)
	c.Use(next)
	c.JSON(new(any), submit...)
}
