package cluster_test

import (
	"strings"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job"
)

// TestIdle says for each kind of reason why a worker is idle.
func TestIdle(t *testing.T) {
	s, now, c := cluster.New(), time.Unix(1e9, 0), cluster.DefaultConfig()
	c.Prepare = 0
	settle := func() {
		t.Helper()
		for {
			d, _ := cluster.Decide(s, now, c)
			if d.Command == nil {
				return
			}
			if err := s.Apply(now, d.Command); err != nil {
				t.Fatal(err)
			}
		}
	}
	does := func(all ...cluster.Command) {
		t.Helper()
		for _, x := range all {
			if err := s.Apply(now, x); err != nil {
				t.Fatal(err)
			}
			settle()
		}
	}
	join := func(id, kernel string, numerics int) cluster.Join {
		return cluster.Join{Worker: id, Session: "s", Host: "h", PID: 1, Threads: 1, Kernel: kernel, Numerics: numerics, Build: "v9"}
	}
	submit := func(run string, lanes, least, most int) cluster.Submit {
		return cluster.Submit{Run: run, Spec: &job.Spec{Lanes: lanes}, MinWorkers: least, MaxWorkers: most, Restore: -1}
	}
	says := func(worker, want string) {
		t.Helper()
		if _, why := s.Idle(now, c); why[worker] != want {
			t.Errorf("worker %s: %q, want %q", worker, why[worker], want)
		}
	}
	does(join("w0", "avx2", 7))
	says("w0", cluster.NoRun)
	does(submit("a", 1, 1, 0))
	says("w0", "")
	does(join("w1", "avx2", 7), join("w2", "generic", 7), join("w3", "avx2", 8))
	says("w1", "a has as many workers as lanes (1)")
	says("w2", "a computes with avx2 kernels, and it with generic")
	says("w3", "a computes with numerics 7, and it with 8 (build v9)")
	does(submit("b", 8, 9, 0))
	says("w1", "a has as many workers as lanes (1); b waits for more workers")
	runs, _ := s.Idle(now.Add(time.Hour), c)
	if want := "3 of 9 workers are free; it needs 9"; runs["b"] != want || len(runs) != 1 {
		t.Errorf("runs wait for %q, want %q", runs, want)
	}
	does(submit("c", 8, 9, 0), submit("d", 8, 9, 0), submit("e", 8, 9, 0))
	if _, why := s.Idle(now, c); !strings.HasSuffix(why["w1"], "; 2 more runs do not take it either") {
		t.Errorf("many runs: %q", why["w1"])
	}
}

// TestIdleAside: a worker that could not begin a run is not taken again, and its run says so while it waits for others.
func TestIdleAside(t *testing.T) {
	s, now, c := cluster.New(), time.Unix(1e9, 0), cluster.DefaultConfig()
	does := func(x cluster.Command) {
		t.Helper()
		if err := s.Apply(now, x); err != nil {
			t.Fatal(err)
		}
	}
	does(cluster.Submit{Run: "a", Spec: &job.Spec{Lanes: 2}, MinWorkers: 1, Restore: -1})
	does(cluster.Join{Worker: "w0", Session: "s"})
	does(cluster.Join{Worker: "w1", Session: "s"})
	does(cluster.Planned{Run: "a", Plan: cluster.Plan{Generation: 1, Members: []cluster.Member{{Worker: "w0", Lanes: []int{0, 1}}}}})
	does(cluster.Preparing{Worker: "w1", Run: "a"})
	does(cluster.Prepared{Worker: "w1", Session: "s", Run: "a", Error: "no such file"})
	_, why := s.Idle(now, c)
	if want := "it could not start a (see the events); fix the cause, and restart it or wait for its next try"; why["w1"] != want {
		t.Errorf("w1: %q, want %q", why["w1"], want)
	}
	does(cluster.Lost{Worker: "w0", Session: "s", Reason: "killed"})
	does(cluster.Suspended{Run: "a", Generation: 1, Reason: "nobody is left"})
	if runs, _ := s.Idle(now, c); !strings.Contains(runs["a"], "; worker w1 cannot be used: it could not start a") {
		t.Errorf("a waits for %q", runs["a"])
	}
}

// TestSurplus: workers beyond a job's lanes are counted, and those of a plan have a reason.
func TestSurplus(t *testing.T) {
	spec := &job.Spec{Lanes: 2}
	if text := cluster.Surplus(spec, 2); text != "" {
		t.Errorf("a worker for each lane: %s", text)
	}
	if text := cluster.Surplus(spec, 16); !strings.HasPrefix(text, "the job has 2 lanes, so 14 of the 16 workers will be idle;") {
		t.Errorf("16 workers: %s", text)
	}
	r := cluster.Run{Run: "a", Spec: spec, Plan: &cluster.Plan{Members: make([]cluster.Member, 4)}}
	if text := r.Laneless(); text != "a has 2 lanes for its 4 workers" {
		t.Error(text)
	}
}
