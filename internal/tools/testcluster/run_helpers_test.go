package testcluster_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"pupil/internal/data/dataset"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testlimit"
	"pupil/internal/tools/teststore"
	"pupil/internal/zoo/stock"
)

// withKeys returns this tree's programs with the keys of the test stores, and a cache of their own.
func withKeys(t *testing.T) testcluster.Binaries {
	t.Helper()
	return testcluster.Build(t).With(append(teststore.Environment(), "PUPIL_CACHE_DIR="+t.TempDir())...)
}

// coordinator runs a command in a folder.
func coordinator(t *testing.T, folder string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, args...)
	cmd.Dir = folder
	var out, messages bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &messages
	if err := cmd.Run(); err != nil && cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return out.String(), messages.String(), cmd.ProcessState.ExitCode()
}

// filesIn lists all files below a folder.
func filesIn(t *testing.T, folder string) (files []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(folder), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// script runs one of .ci and returns what it prints.
func script(t testing.TB, name string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(testcluster.Root(), ".ci", name))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf(".ci/%s: %v", name, err)
	}
	return strings.TrimSpace(string(out))
}

// worker runs the worker's binary and returns its standard output.
func worker(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Worker, args...)
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("worker %s: %v\n%s", strings.Join(args, " "), err, messages.String())
	}
	return string(out)
}

// sumsOf returns the checksums of a packed dataset's images.
func sumsOf(t *testing.T, folder string) (sums []string) {
	t.Helper()
	d, err := dataset.Open(t.Context(), testbucket.Folder(t, folder))
	if err != nil {
		t.Fatal(err)
	}
	for i := range d.Count() {
		_, data, err := d.Sample(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		sums = append(sums, dataset.Sum(data))
	}
	return sums
}

// says runs a command in a folder, and requires that it succeeds and prints a text.
func says(t *testing.T, folder, want string, command ...string) {
	t.Helper()
	cmd := exec.CommandContext(testlimit.For(t, command[1]), command[0], command[1:]...)
	cmd.Dir, cmd.Env = folder, append(os.Environ(), "HF_HUB_OFFLINE=1")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
		t.Errorf("%v: %v; want %q in:\n%s", command[1:], err, want, out)
	}
}

// get asks for a page and returns its status and text.
func get(t *testing.T, url, token string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	answer := ask(ctx, t, url, token)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(text)
}

func ask(ctx context.Context, t *testing.T, url, token string) *http.Response {
	t.Helper()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

// servedBy is served for a certain build of the worker.
func servedBy(t *testing.T, worker string, args ...string) (url string, stop func()) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), worker, append([]string{"serve", "--listen", "127.0.0.1:0"}, args...)...)
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	_, url, ok := strings.Cut(strings.TrimSpace(line), " on ")
	if err != nil || !ok {
		_, _ = io.Copy(io.Discard, out)
		t.Fatalf("worker serve says %q: %v, %v\n%s", line, err, cmd.Wait(), messages.String())
	}
	return url, func() {
		if err := cmd.Process.Signal(os.Interrupt); err != nil {
			t.Error(err)
		}
		_, _ = io.Copy(io.Discard, out)
		if err := cmd.Wait(); err != nil {
			t.Errorf("worker serve ended with %v\n%s", err, messages.String())
		}
	}
}

// genericKernels give the same bits on all machines.
const genericKernels = "PUPIL_KERNEL=generic"

// in runs a program in a folder, which the output does not name, and returns that.
func in(t *testing.T, b testcluster.Binaries, folder string, args ...string) []byte {
	t.Helper()
	cmd := b.Command(t.Context(), map[string]string{"coordinator": b.Coordinator, "worker": b.Worker}[args[0]], args[1:]...)
	var messages bytes.Buffer
	cmd.Dir, cmd.Stderr = folder, &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, messages.String())
	}
	return bytes.ReplaceAll(out, []byte(folder), []byte("/folder"))
}

// jsonOf returns what a command about a cluster prints with --json.
func jsonOf(t *testing.T, c *testcluster.Cluster, args ...string) []byte {
	t.Helper()
	var answer json.RawMessage
	c.JSON(&answer, args...)
	return answer
}

// terminate ends a process as an upgrade does, and wants it to end well.
func terminate(t *testing.T, p *testcluster.Process) {
	t.Helper()
	if err := p.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if code := p.Wait(); code != 0 {
		t.Fatalf("%s after SIGTERM: exit code %d\n%s", p.Name, code, p.Text())
	}
}

// withHub is the environment before TestMain has cut it off from the Hugging Face hub. Weights by name come only from the cache, or from the user's own mirror.
var withHub = append([]string{"PUPIL_WEIGHTS_MIRROR=http://127.0.0.1:1"}, os.Environ()...)

// download puts models into the cache ahead of a command that would give up on a slow hub.
func download(t testing.TB, models ...stock.Model) {
	t.Helper()
	for _, model := range models {
		cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Worker, "inspect", model.Address())
		cmd.Env = withHub
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
}

// runIn runs a program in a folder, and returns its standard output.
func runIn(t *testing.T, folder, program, args string) []byte {
	t.Helper()
	var said strings.Builder
	cmd := exec.CommandContext(t.Context(), program, strings.Fields(args)...)
	cmd.Dir, cmd.Stderr = folder, &said
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", args, err, &said)
	}
	return out
}

func expect(t *testing.T, messages string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(messages) {
			t.Errorf("no line matches %q in:\n%s", pattern, messages)
		}
	}
}
