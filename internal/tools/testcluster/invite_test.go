//go:build cluster

package testcluster_test

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/peer/peertest"
	"pupil/internal/base/sleep"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/internal/tools/teststore"
)

// account is a user on some machine, with settings of their own.
type account struct {
	t    *testing.T
	home string
}

func (a account) command(ctx context.Context, words ...string) *exec.Cmd {
	b := testcluster.Build(a.t)
	cmd := exec.CommandContext(ctx, map[string]string{"coordinator": b.Coordinator, "worker": b.Worker}[words[0]], words[1:]...)
	cmd.Dir, cmd.Env = a.home, append(os.Environ(), "HOME="+a.home, "XDG_CONFIG_HOME="+a.home, "PUPIL_S3_CREDENTIALS=env")
	cmd.Env = append(cmd.Env, teststore.Environment()...)
	return cmd
}

// run requires an exit code, and returns what the command printed.
func (a account) run(code int, words ...string) (stdout, stderr string) {
	a.t.Helper()
	cmd := a.command(testlimit.For(a.t, "the end of "+words[1]), words...)
	var out, messages bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &messages
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != code {
		a.t.Fatalf("%s: %v; want exit code %d\n%s", words[:2], err, code, &messages)
	}
	return out.String(), messages.String()
}

// start waits until a command has logged a text. stop kills it, and returns its log.
func (a account) start(text string, words ...string) (stop func() string) {
	a.t.Helper()
	log, err := os.CreateTemp(a.home, "log")
	if err != nil {
		a.t.Fatal(err)
	}
	defer log.Close()
	cmd := a.command(a.t.Context(), append(words, "--log-level", "debug")...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		a.t.Fatal(err)
	}
	stop = func() string {
		_, _ = cmd.Process.Kill(), cmd.Wait() // it may have ended
		return string(testfile.Read(a.t, log.Name()))
	}
	a.t.Cleanup(func() { stop() })
	for limit := testlimit.For(a.t, text); !bytes.Contains(testfile.Read(a.t, log.Name()), []byte(text)); {
		select {
		case <-limit.Done():
			a.t.Fatalf("%v:\n%s", context.Cause(limit), stop())
		case <-time.After(20 * time.Millisecond):
		}
	}
	return stop
}

// await repeats a command until it prints a text.
func (a account) await(text string, words ...string) {
	a.t.Helper()
	for limit := testlimit.For(a.t, text); ; {
		out, _ := a.command(limit, words...).CombinedOutput()
		if bytes.Contains(out, []byte(text)) {
			return
		}
		if err := sleep.For(limit, time.Second/5); err != nil {
			a.t.Fatalf("%v:\n%s", err, out)
		}
	}
}

// logged waits until a command that start has started logs a match.
func (a account) logged(pattern string) {
	a.t.Helper()
	for limit, match := testlimit.For(a.t, pattern), regexp.MustCompile(pattern); ; {
		var all []byte
		logs, _ := filepath.Glob(filepath.Join(a.home, "log*"))
		for _, log := range logs {
			all = append(all, testfile.Read(a.t, log)...)
		}
		if match.Match(all) {
			return
		}
		if err := sleep.For(limit, time.Second/20); err != nil {
			a.t.Fatalf("%v:\n%s", err, all)
		}
	}
}

// get returns the status of a request with the cluster's token.
func (a account) get(url string) int {
	a.t.Helper()
	r, err := http.NewRequestWithContext(a.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		a.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(testfile.Read(a.t, filepath.Join(a.home, "token")))))
	trusted := peertest.Open(a.t, certificate.Files{Authority: filepath.Join(a.home, "cluster", "certs", "ca.pem")})
	response, err := (&http.Transport{DialTLSContext: trusted.DialTLS, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		a.t.Fatal(err)
	}
	defer response.Body.Close()
	return response.StatusCode
}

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
