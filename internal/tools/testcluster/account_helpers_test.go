//go:build cluster || journeys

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
