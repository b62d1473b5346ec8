//go:build cluster

package testcluster_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststore"
)

// coordinatorAt returns the command of a coordinator with a public host and ports of its own, and the address of its API.
func coordinatorAt(t *testing.T) (serve []string, address string) {
	address = freeport.Loopback(t)
	return []string{
		"coordinator", "serve", "--data", "cluster", "--public-host", "localhost",
		"--listen", address, "--raft", freeport.Loopback(t), "--nats-listen", freeport.Loopback(t), "--nats-routes", freeport.Loopback(t),
	}, "https://" + address
}

func with(command []string, flags ...string) []string { return slices.Concat(command, flags) }

func (a account) invite(flags ...string) string {
	a.t.Helper()
	line, _ := a.run(0, with([]string{"coordinator", "invite"}, flags...)...)
	return regexp.MustCompile(`--invite (\S+)`).FindStringSubmatch(line)[1]
}

// fails requires an exit code and a message.
func (a account) fails(code int, pattern string, words ...string) {
	a.t.Helper()
	_, messages := a.run(code, words...)
	expect(a.t, messages, pattern)
}

// clone returns another machine with a copy of this one's files.
func (a account) clone() account {
	a.t.Helper()
	other := account{a.t, a.t.TempDir()}
	if err := os.CopyFS(other.home, os.DirFS(a.home)); err != nil {
		a.t.Fatal(err)
	}
	return other
}

// TestInvitedCoordinators makes the mistakes that are easy to make on the way from one coordinator to several. TestClusterGuide makes none.
func TestInvitedCoordinators(t *testing.T) {
	t.Parallel()
	a, b, other, laptop := account{t, t.TempDir()}, account{t, t.TempDir()}, account{t, t.TempDir()}, account{t, t.TempDir()}
	serveA, _ := coordinatorAt(t)
	serveB, atB := coordinatorAt(t)
	serveOther, _ := coordinatorAt(t)
	serveA = with(serveA, "--id", "a", "--storage", "cluster", "--max-upload", "1KB")
	stopA := a.start("coordinator started", serveA...)
	laptop.run(0, "coordinator", "login", "--invite", a.invite("--user"))

	a.fails(1, "first move them to S3: coordinator storage move s3://", "coordinator", "invite", "--member")
	store := teststore.Versity(t)
	a.fails(1, "the bucket must exist", "coordinator", "storage", "move", "s3://missing/runs?endpoint="+store.Endpoint)
	testfile.Write(t, filepath.Join(a.home, "cluster", "features", "some"), nil)
	moved, _ := a.run(0, "coordinator", "storage", "move", store.URL(t, "runs"))
	expect(t, moved, `(?s)moved 1 file,.*files that stayed`) // not the CA's key
	stopA()
	stopA = a.start("coordinator started", serveA...)

	member := a.invite("--member")
	b.fails(2, "is for workers; .* coordinator invite --member", with(serveB, "--invite", a.invite())...)
	other.fails(2, "is for a coordinator; give it to coordinator serve", "worker", "join", "--invite", member)
	other.fails(2, "is for a coordinator", "coordinator", "login", "--invite", member)
	b.fails(2, "the id a belongs to the coordinator at", with(serveB, "--invite", member, "--id", "a")...)
	b.start("open that port", with(serveB, "--invite", member, "--id", "b", "--advertise", freeport.Loopback(t))...)()
	stopB := b.start("two coordinators tolerate no failure", with(serveB, "--invite", member)...)
	other.fails(2, "was already used", with(serveOther, "--invite", member, "--id", "c")...)
	for _, original := range []account{a, b} {
		original.clone().fails(2, "is a copy of the data folder of coordinator [ab], which is running", serveOther...)
	}

	stopA()
	b.await("of two coordinators that is both; start a again", "coordinator", "list", "--patience", "1ms")
	stopB()
	b.run(0, "coordinator", "members", "recover", "b="+serveB[slices.Index(serveB, "--raft")+1], "--data", "cluster", "--yes")
	b.start("this coordinator leads", serveB...)
	laptop.run(0, "coordinator", "list", "--coordinator", atB) // which it had not heard of
	laptop.run(0, "coordinator", "list")
	if got := string(testfile.Read(t, filepath.Join(b.home, "cluster", "coordinator.json"))); !strings.Contains(got, `"max-upload":["1KB"]`) {
		t.Errorf("b has not taken over a's flags: %s", got)
	}
}

// TestIdentities: whoever has a copied identity, a revoked token or the CA of a coordinator that was reinstalled is told so.
func TestIdentities(t *testing.T) {
	t.Parallel()
	a, b, laptop := account{t, t.TempDir()}, account{t, t.TempDir()}, account{t, t.TempDir()}
	serve, _ := coordinatorAt(t)
	stop := a.start("coordinator started", serve...)
	join := []string{"worker", "join", "--threads", "1", "--invite", a.invite()}
	said, _ := laptop.run(0, "coordinator", "login", "--invite", a.invite("--user"))
	a.run(0, "coordinator", "tokens", "remove", regexp.MustCompile(`as (\S+),`).FindStringSubmatch(said)[1])
	laptop.fails(2, "this one was revoked; ask an administrator for a new invitation", "coordinator", "list")

	b.start("msg=idle", join...)
	b.clone().start("was copied from one machine to another", join...)()
	removed := account{t, t.TempDir()}
	removed.start("msg=joined", with(join, "--id", "removed")...)
	tokens, _ := a.run(0, "coordinator", "tokens", "list")
	a.run(0, "coordinator", "tokens", "remove", regexp.MustCompile(`removed-\w+`).FindString(tokens))
	removed.logged("shut out of the cluster: .* this one was revoked")

	stop()
	account{t, t.TempDir()}.start("coordinator started", serve...)
	const reinstalled = "it was reinstalled with a new data folder.* new invitation"
	b.logged(reinstalled)
	b.clone().fails(2, reinstalled, join...)
	account{t, t.TempDir()}.fails(2, reinstalled, join...)
	laptop.fails(1, reinstalled, "coordinator", "list")
}
