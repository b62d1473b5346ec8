//go:build cluster

package testcluster_test

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestInvitations takes a coordinator, two workers and a laptop from nothing to a trained run, with the lines that the programs print.
func TestInvitations(t *testing.T) {
	t.Parallel()
	testcluster.Build(t)
	a, b, laptop := account{t, t.TempDir()}, account{t, t.TempDir()}, account{t, t.TempDir()}
	address := freeport.Loopback(t)
	stopServe := a.start("coordinator started", "coordinator", "serve", "--data", "cluster", "--public-host", "localhost", "--token-file", "token",
		"--listen", address, "--raft", freeport.Loopback(t), "--nats-listen", freeport.Loopback(t), "--data-plane", "mesh", "--storage", "cluster")

	line, _ := a.run(0, "coordinator", "invite")
	expect(t, line, `^worker join --invite \S+\n$`)
	join := strings.Fields(line + " --threads 1")
	stopFirst := b.start("msg=joined", join...)
	testfile.Write(t, filepath.Join(b.home, "invitation"), []byte(line))
	stopSecond := b.start("msg=joined", "worker", "join", "--invite-file", "invitation", "--threads", "1")

	login, _ := a.run(0, "coordinator", "invite", "--user")
	laptop.run(0, strings.Fields(login)...)
	laptop.run(0, "coordinator", "submit", filepath.Join(testcluster.Root(), demo), "--run", "one", "--min-workers", "2", "--wait", "--evaluate=false",
		"--set", "steps=2", "--set", "batch=16", "--set", "student.width=0.25", "--set", "dataset.test=")
	_, messages := laptop.run(2, "coordinator", "invite")
	expect(t, messages, "has the role submitter")

	if code := a.get("https://" + address + "/v1/files/certs/ca.key"); code != http.StatusForbidden {
		t.Errorf("the CA's key, within the storage: status %d", code)
	}

	var made []struct{ Name string }
	out, _ := a.run(0, "coordinator", "invite", "list", "--json")
	testfile.JSON(t, []byte(out), &made)
	a.run(0, "coordinator", "invite", "revoke", made[0].Name)
	_, messages = b.run(2, join...)
	expect(t, messages, "the invitation was revoked")
	logs := stopFirst()
	stopFirst = b.start("msg=joined", join...)

	var s status
	out, _ = laptop.run(0, "coordinator", "status", "--json")
	if testfile.JSON(t, []byte(out), &s); len(s.Workers) != 2 {
		t.Fatalf("workers: %+v", s.Workers)
	}
	logs += stopFirst() + stopSecond()
	for _, w := range s.Workers {
		a.run(0, "coordinator", "tokens", "remove", w.ID)
	}
	_, messages = b.run(2, join...)
	expect(t, messages, "this worker was removed from the cluster")

	logs += stopServe()
	expect(t, logs, "coordinator invite --user")
	if strings.Contains(logs, "pupil_") {
		t.Errorf("a token or an invitation was logged:\n%s", logs)
	}
}
