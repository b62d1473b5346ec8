//go:build e2e

package testcluster_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/storage/safetensors"
)

// quiet is the SHA-256 of the weights of the demo with some settings, from a run that nothing disturbs. Each is made once.
func quiet(t *testing.T, settings ...string) string {
	t.Helper()
	quietRuns.Lock()
	defer quietRuns.Unlock()
	key := strings.Join(settings, " ")
	if quietRuns.weights[key] == "" {
		s := testcluster.Run(t, demo, append(settings, "--set", "evaluate.bank=1", "--set", "evaluate.baselines=false", "--workers", "1", "--storage", t.TempDir()+"/run")...)
		quietRuns.weights[key] = s.WeightsSHA256
	}
	return quietRuns.weights[key]
}

var quietRuns = struct {
	sync.Mutex
	weights map[string]string
}{weights: map[string]string{}}

// upgrade is a cluster whose processes are replaced by those of another build while a run continues.
type upgrade struct {
	*testcluster.Cluster
	t       *testing.T
	workers map[string]*testcluster.Process
}

// endless is a job that no test sees the end of.
var endless = []string{
	"--set", "steps=100000", "--set", "batch=32", "--set", "student.width=0.25", "--set", "dataset.test=",
	"--set", "checkpoint.every=5", "--set", "checkpoint.keep_every=5",
}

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

// coordinators replaces them one by one, the leader last.
func (u *upgrade) coordinators(b testcluster.Binaries) {
	u.t.Helper()
	u.Use(b)
	var s status
	u.JSON(&s, "status")
	leader := slices.IndexFunc(u.Nodes, func(n *testcluster.Process) bool { return n.Name == s.Leader })
	for i := range u.Nodes {
		n := (leader + 1 + i) % len(u.Nodes)
		terminate(u.t, u.Nodes[n])
		u.StartNode(n)
		u.goesOn("after coordinator " + u.Nodes[n].Name)
	}
}

// worker replaces one.
func (u *upgrade) worker(id string, b testcluster.Binaries) {
	u.t.Helper()
	u.Use(b)
	terminate(u.t, u.workers[id])
	u.workers[id] = u.StartWorker(id)
	u.goesOn("after worker " + id)
}

// goesOn wants two workers to work on the run, and steps of theirs.
func (u *upgrade) goesOn(when string) {
	u.t.Helper()
	from, generation := 0, -1
	s := until(u.t, u.Cluster, func(s status) bool {
		if len(s.Runs) != 1 || s.Runs[0].Phase != "running" && s.Runs[0].Phase != "waiting" {
			return len(s.Runs) > 0
		}
		if r := s.Runs[0]; len(r.Workers) != 2 || r.Generation != generation {
			from, generation = r.Step, r.Generation
		}
		return len(s.Runs[0].Workers) == 2 && s.Runs[0].Step >= from+3
	})
	if r := s.Runs[0]; r.Phase != "running" {
		u.t.Fatalf("%s the run is %s: %s", when, r.Phase, r.Reason)
	}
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

// asUndisturbed wants a checkpoint of endless to have the same parts as that of one worker alone.
func asUndisturbed(t *testing.T, b testcluster.Binaries, run string, step int) {
	t.Helper()
	alone := filepath.Join(t.TempDir(), "run")
	b.Start(t, testcluster.Root(), demo, append(endless, "--workers", "1", "--storage", alone)...)
	folder := ""
	for at := 5; at <= step; at += 5 {
		folder = filepath.Join("checkpoints", fmt.Sprintf("%08d", at))
		limit := testlimit.For(t, folder+" of the run alone")
		for _, err := os.Stat(filepath.Join(alone, folder, "manifest.json")); err != nil; _, err = os.Stat(filepath.Join(alone, folder, "manifest.json")) {
			select {
			case <-limit.Done():
				t.Fatal(context.Cause(limit))
			case <-time.After(10 * time.Millisecond):
			}
		}
	}
	parts := func(run string) map[string]string { // digests of the tensors, by the part's name
		files, err := filepath.Glob(filepath.Join(run, folder, "*.safetensors"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s in %s: %d parts, error %v", folder, run, len(files), err)
		}
		digests := map[string]string{}
		for _, path := range files {
			data := testfile.Read(t, path)
			f, err := safetensors.Decode(data)
			if err != nil {
				t.Fatal(err)
			}
			name, _, _ := strings.Cut(filepath.Base(path), "-")
			if digests[name], err = safetensors.Digest(f); err != nil {
				t.Fatal(err)
			}
		}
		return digests
	}
	if got, want := parts(run), parts(alone); !maps.Equal(got, want) {
		t.Errorf("step %d has the parts %q; an undisturbed run has %q", step, got, want)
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
