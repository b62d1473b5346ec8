//go:build upgrades || cluster

package testcluster_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/storage/safetensors"
)

// upgrade is a cluster whose processes are replaced in the middle of a run.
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
