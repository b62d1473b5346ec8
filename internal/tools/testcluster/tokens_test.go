//go:build integration

package testcluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
)

// TestWorkerToken lets a coordinator that is alone draw the token of workers: a worker joins with it, and it opens nothing else.
// Coordinators who must all have the same, or whose token it is, say so.
func TestWorkerToken(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	file := filepath.Join(folder, "new", "worker.token")
	c := testcluster.StartCluster(t, 1, "--worker-token-file", file)
	c.StartWorker("w0", "--token-file", file) // the last one of a flag counts
	until(t, c, func(s status) bool { return len(s.Workers) == 1 && s.Workers[0].ID == "w0" })
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("the token's file: %v, %v", info, err)
	}
	_, messages, code := coordinator(t, folder, "status", "--coordinator", c.APIs[0], "--token-file", file)
	if code != 2 {
		t.Errorf("status with the token of workers: exit code %d", code)
	}
	expect(t, messages, "has the role worker; GET /v1/status needs viewer")

	for message, args := range map[string][]string{
		"cluster token, which grants full access; give workers a token of their own": {"--worker-token-file", filepath.Join(c.Folder, "token")},
		"--worker-token-file: open .*missing: no such file": {
			"--worker-token-file", "missing", "--peers", "c0=127.0.0.1:1,c1=127.0.0.1:2,c2=127.0.0.1:3", "--nats", "nats://127.0.0.1:1",
		},
	} {
		_, messages, code := coordinator(t, folder, append([]string{
			"serve", "--id", "c0", "--data", "c0", "--raft", "127.0.0.1:0", "--listen", "127.0.0.1:0", "--token-file", filepath.Join(c.Folder, "token"),
		}, args...)...)
		if code != 2 {
			t.Errorf("serve %v: exit code %d", args, code)
		}
		expect(t, messages, message)
	}
}
