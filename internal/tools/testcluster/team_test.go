//go:build integration

package testcluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/tools/testcluster"
)

// TestSharedAndRestored: a run gives its only worker to a more urgent one, and later loses all coordinators with their folders. A new cluster lists
// both runs and finishes the first without its job file, with the weights of a quiet run.
func TestSharedAndRestored(t *testing.T) {
	t.Parallel()
	settings := append(slices.Clone(checkpointed), "--set", "steps=50", "--set", "batch=8", "--set", "lanes=2")
	want := quiet(t, settings...)
	c := testcluster.StartCoordinators(t, 3, "--worker-timeout", "10s")
	var urgent, long api.Run
	c.JSON(&long, append([]string{"submit", demo, "--run", "long"}, settings...)...)
	c.JSON(&urgent, append(append([]string{"submit", demo, "--run", "urgent"}, settings...), "--set", "steps=2")...)
	worker := c.StartWorker("w0")
	until(t, c, func(s status) bool { return s.Runs[0].Generation > 0 })
	c.JSON(&urgent, "submit", "--run", "urgent", "--resume", "--priority", "1", "--wait")
	until(t, c, func(s status) bool {
		return s.Runs[0].Generation > int(urgent.Generation) || s.Runs[0].Phase == "finished"
	})
	for _, p := range append([]*testcluster.Process{worker}, c.Nodes...) {
		p.Kill()
	}
	for i := range c.Nodes {
		if err := os.RemoveAll(filepath.Join(c.Folder, fmt.Sprint("c", i))); err != nil {
			t.Fatal(err)
		}
		c.StartNode(i)
	}
	s := until(t, c, func(s status) bool { return len(s.Runs) == 2 })
	if a, b := s.Runs[0], s.Runs[1]; a.Phase != "stopped" || a.Step == 0 || b.Phase != "finished" || b.Weights != urgent.Weights {
		t.Fatalf("the new cluster has %+v", s.Runs)
	}
	c.JSON(&api.Deletion{}, "delete", "--unused")
	worker = c.StartWorker("w1")
	if c.JSON(&long, "submit", "--run", "long", "--resume", "--wait"); long.Weights != want {
		t.Errorf("the weights are %s, want %s", long.Weights, want)
	}
	c.JSON(&struct{}{}, "audit", "long")
	terminate(t, worker) // It could otherwise be storing its log during the deletion, and would take that back only a moment later.

	_, said, _ := c.Do("delete", "long", "mistyped")
	expect(t, said, "no run mistyped.*nothing was deleted")
	out, _, _ := c.Do("list")
	expect(t, out, "SIZE +UPLOADS", `long +finished .*B +[\d.]+ .B`)
	out, _, _ = c.Do("delete", "long", "urgent", "--dry-run")
	expect(t, out, "would delete .*@inputs")
	_, said, _ = c.Do("delete", "long", "urgent", "long")
	if left, err := os.ReadDir(filepath.Join(c.Folder, "runs")); len(left) > 0 || err != nil || said != "" {
		t.Errorf("%v is left: %v %s", left, err, said)
	}
}
