//go:build cluster

package testcluster_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/history"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// TestRestoreOfAFinishedRun: a new cluster on the storage says the same of a finished run as the lost one, and so does the cluster after that.
func TestRestoreOfAFinishedRun(t *testing.T) {
	t.Parallel()
	c := testcluster.StartCoordinators(t, 1)
	w := c.StartWorker("w")
	jsonOf(t, c, append([]string{"submit", demo, "--run", "one", "--wait"}, shortened(7)...)...)
	var then api.Detail
	if c.JSON(&then, "status", "one"); then.Timeline == nil || len(then.Checkpoints) < 2 {
		t.Fatalf("the run is %+v", then)
	}
	file := filepath.Join(c.Folder, "runs", "one", history.Name)
	testlimit.Until(t, "the run's past in "+file, func() bool {
		data, _ := os.ReadFile(file)
		return bytes.Contains(data, []byte(`"past"`))
	})
	w.Kill()
	for range 2 {
		terminate(t, c.Nodes[0])
		if err := os.RemoveAll(filepath.Join(c.Folder, "c0")); err != nil {
			t.Fatal(err)
		}
		c.StartNode(0)
		until(t, c, func(s status) bool { return len(s.Runs) == 1 && s.Runs[0].Phase == "finished" })
		var now api.Detail
		c.JSON(&now, "status", "one")
		now.Found, now.Reason, now.Submitted, now.Bytes = false, then.Reason, then.Submitted, then.Bytes
		if got, want := testfile.Marshal(t, now), testfile.Marshal(t, then); !bytes.Equal(got, want) {
			t.Fatalf("the run is\n%s\nand was\n%s", got, want)
		}
	}
}
