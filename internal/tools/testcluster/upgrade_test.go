//go:build upgrades

package testcluster_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

func startUpgrade(t *testing.T, b testcluster.Binaries) *upgrade {
	t.Helper()
	u := &upgrade{testcluster.StartClusterOf(t, b, 3), t, map[string]*testcluster.Process{}}
	for _, id := range []string{"w0", "w1"} {
		u.workers[id] = u.StartWorker(id)
	}
	var run struct{ Phase string }
	u.JSON(&run, append([]string{"submit", demo, "--run", "one", "--workers", "2"}, endless...)...)
	u.goesOn("at its beginning")
	return u
}

// TestRollingUpgrade replaces a release's programs by this tree's while a run continues, so that workers of both meet coordinators of both; with
// PUPIL_SOAK set also in the other orders, and back. The run's checkpoints are those of a run that nothing disturbs.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	testcluster.EachPrevious(t, rollingUpgrade)
}

func rollingUpgrade(t *testing.T, before testcluster.Binaries) {
	t.Parallel()
	next := testcluster.Build(t)
	oldVersion, oldNumerics := before.Version(t)
	newVersion, newNumerics := next.Version(t)
	if oldVersion == newVersion {
		t.Fatalf("both builds are %s", oldVersion)
	}
	if oldNumerics != newNumerics {
		t.Fatalf("%s has numerics %d and %s has %d: no run can go on with the other's workers; release this tree, and name it in testcluster.Released",
			oldVersion, oldNumerics, newVersion, newNumerics)
	}
	orders := map[string]func(u *upgrade){"mixed": func(u *upgrade) {
		u.worker("w0", next)
		u.coordinators(next)
		u.worker("w1", next)
	}}
	if os.Getenv("PUPIL_SOAK") != "" {
		orders["coordinators first, and back"] = func(u *upgrade) {
			u.coordinators(next)
			u.worker("w0", next)
			u.worker("w1", next)
			u.worker("w0", before)
			u.coordinators(before)
			u.worker("w1", before)
		}
		orders["workers first"] = func(u *upgrade) {
			u.worker("w0", next)
			u.worker("w1", next)
			u.coordinators(next)
		}
	}
	for name, replace := range orders {
		t.Run(name, func(t *testing.T) {
			u := startUpgrade(t, before)
			replace(u)
			var s status
			u.JSON(&s, "status")
			steps := s.Runs[0].Checkpoints
			u.Do("cancel", "one") // it has shown what it can
			asUndisturbed(t, next, filepath.Join(u.Folder, "runs", "one"), steps[len(steps)-1])
		})
	}
}

// TestUpgradeWithNewJobKey: a job with a key that the first release does not know waits until all coordinators do, and goes to workers that do.
func TestUpgradeWithNewJobKey(t *testing.T) {
	t.Parallel()
	before, next := testcluster.Previous(t, testcluster.Released[0]), testcluster.Build(t)
	c := testcluster.StartClusterOf(t, before, 3)
	c.StartWorker("old")
	until(t, c, func(s status) bool { return len(s.Workers) == 1 })
	c.Use(next)
	submit := append([]string{"submit", demo, "--run", "one", "--min-workers", "2", "--set", "gradient_rank=4"}, shortened(5)...)
	for i := range c.Nodes {
		if _, messages, code := c.Do(submit...); code == 0 || !strings.Contains(messages, "gradient_rank") {
			t.Fatalf("with %d of 3 coordinators upgraded: exit code %d\n%s", i, code, messages)
		}
		terminate(t, c.Nodes[i])
		c.StartNode(i)
	}
	var run struct{ Phase string }
	c.JSON(&run, submit...)
	c.StartWorker("new")
	c.StartWorker("newer")
	s := until(t, c, func(s status) bool { return s.Runs[0].Phase != "waiting" && s.Runs[0].Phase != "running" })
	events, _, _ := c.Do("events")
	if s.Runs[0].Phase != "finished" || !strings.Contains(events, "left out: its build, 890fa17, does not support gradient_rank in the job") {
		t.Errorf("the run is %s: %s\n%s", s.Runs[0].Phase, s.Runs[0].Reason, events)
	}
}

// TestUpgradeWithNewJobValue: a job with values that b87f006 knows and does not announce is taken while a coordinator of it is there, and goes to
// its worker, not to one of the release before.
func TestUpgradeWithNewJobValue(t *testing.T) {
	t.Parallel()
	first, second, next := testcluster.Previous(t, testcluster.Released[0]), testcluster.Previous(t, testcluster.Released[1]), testcluster.Build(t)
	c := testcluster.StartClusterOf(t, next, 3)
	var s status
	c.JSON(&s, "status")
	follower := slices.IndexFunc(c.Nodes, func(n *testcluster.Process) bool { return n.Name != s.Leader })
	terminate(t, c.Nodes[follower])
	c.Use(second)
	c.StartNode(follower)
	c.Use(first)
	c.StartWorker("first")
	c.Use(next)
	until(t, c, func(s status) bool { return len(s.Workers) == 1 })
	var run struct{ Phase string }
	c.JSON(&run, "submit", demo, "--run", "one", "--set", "steps=2", "--set", "batch=16", "--set", "dataset.test=", "--set", "student.width=0.25",
		"--set", "student.architecture=resnet20")
	c.Use(second)
	c.StartWorker("second")
	s = until(t, c, func(s status) bool { return s.Runs[0].Phase != "waiting" && s.Runs[0].Phase != "running" })
	events, _, _ := c.Do("events")
	if s.Runs[0].Phase != "finished" || !strings.Contains(events, "its build, 890fa17, does not support student.architecture=resnet20 in the job") {
		t.Errorf("the run is %s: %s\n%s", s.Runs[0].Phase, s.Runs[0].Reason, events)
	}
}

// TestPlanForOlderMembers: the planner does without a key that some worker or coordinator lacks, and warns of one that the user has asked for.
func TestPlanForOlderMembers(t *testing.T) {
	t.Parallel()
	first, newest, next := testcluster.Previous(t, testcluster.Released[0]), testcluster.Previous(t, testcluster.Released[len(testcluster.Released)-1]), testcluster.Build(t)
	for name, members := range map[string]struct {
		coordinators, follower, worker testcluster.Binaries
		knows                          bool
	}{
		"all new":             {next, next, next, true},
		"an old worker":       {next, next, first, false},
		"an old follower":     {next, first, next, false},
		"the last release":    {newest, newest, next, true},
		"that, an old worker": {newest, newest, first, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := testcluster.StartClusterOf(t, members.coordinators, 3)
			var s status
			c.JSON(&s, "status")
			follower := slices.IndexFunc(c.Nodes, func(n *testcluster.Process) bool { return n.Name != s.Leader })
			terminate(t, c.Nodes[follower])
			c.Use(members.follower)
			c.StartNode(follower)
			c.Use(members.worker)
			c.StartWorker("only")
			c.Use(next)
			until(t, c, func(s status) bool { return len(s.Workers) == 1 })
			folder := filepath.Join(t.TempDir(), "job")
			_, messages, code := c.Do("init", "deploy/examples/fashion-mnist/test", folder, "--for-cluster", "--minutes", "0.1", "--teacher", "none",
				"--start-from", "none", "--set", "gradient_bits=14")
			if code != 0 {
				t.Fatalf("exit code %d\n%s", code, messages)
			}
			wide := strings.Contains(string(testfile.Read(t, filepath.Join(folder, "job.yaml"))), "wide_statistics")
			if warned := regexp.MustCompile(`too old for .*gradient_bits`).MatchString(messages); wide != members.knows || warned == members.knows {
				t.Errorf("the job has wide_statistics: %t\n%s", wide, messages)
			}
		})
	}
}
