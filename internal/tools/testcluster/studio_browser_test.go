//go:build browser || journeys

package testcluster_test

import (
	"archive/zip"
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// makeProject writes a project that has some choices, and no images.
func makeProject(t testing.TB, project string, choices map[string]any) {
	t.Helper()
	testfile.Write(t, filepath.Join(project, "studio.json"), testfile.Marshal(t, choices))
	if err := os.Mkdir(filepath.Join(project, "pictures"), 0o755); err != nil {
		t.Fatal(err)
	}
}

// startStudio starts coordinator studio, and returns the address of its page.
func startStudio(t testing.TB, project string, args ...string) (*exec.Cmd, string) {
	t.Helper()
	return startStudioIn(t, os.Environ(), project, args...)
}

func startStudioIn(t testing.TB, environment []string, project string, args ...string) (*exec.Cmd, string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, append([]string{"studio", project, "--no-open"}, args...)...)
	cmd.Env, cmd.Stderr = environment, os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for lines.Scan() {
		if _, url, ok := strings.Cut(lines.Text(), "the page: "); ok {
			go io.Copy(io.Discard, out)
			return cmd, url
		}
	}
	t.Fatal("the studio prints no address")
	return nil, ""
}

// studioBrowser is Debian's Chromium, which testdata/studio.js drives. With SHOTS=FOLDER it takes screenshots of each state.
type studioBrowser struct {
	t        testing.TB
	cmd      *exec.Cmd
	in       io.WriteCloser
	lines    *bufio.Scanner
	messages bytes.Buffer
}

func startBrowser(t testing.TB) *studioBrowser {
	t.Helper()
	driver := filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/studio.js")
	b := &studioBrowser{t: t, cmd: exec.CommandContext(t.Context(), "node", driver, script(t, "node"), script(t, "browser"), os.Getenv("SHOTS"))}
	b.cmd.Stderr = &b.messages
	out, err := b.cmd.StdoutPipe()
	if err == nil {
		b.in, err = b.cmd.StdinPipe()
	}
	if err == nil {
		err = b.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	b.lines = bufio.NewScanner(out)
	b.lines.Buffer(nil, 1<<20)
	return b
}

// step has the browser do something, and reads what it has seen.
func (b *studioBrowser) step(values map[string]any, seen any) {
	b.t.Helper()
	if _, err := b.in.Write(append(testfile.Marshal(b.t, values), '\n')); err != nil {
		b.t.Fatal(err)
	}
	if !b.lines.Scan() || json.Unmarshal(b.lines.Bytes(), seen) != nil {
		_ = b.cmd.Wait() // its messages say more
		b.t.Fatalf("%v: the browser says %q: %s", values["step"], b.lines.Text(), b.messages.String())
	}
}

// close fails the test if any state had errors of scripts, requests to other hosts, serious findings of axe-core, or did not fit a narrow screen.
func (b *studioBrowser) close() {
	b.t.Helper()
	var faults []string
	if b.step(map[string]any{"step": "faults"}, &faults); len(faults) > 0 {
		b.t.Errorf("the page has faults:\n%s", strings.Join(faults, "\n"))
	}
	if err := errors.Join(b.in.Close(), b.cmd.Wait()); err != nil {
		b.t.Errorf("the browser: %v\n%s", err, b.messages.String())
	}
}

// unzipped returns a folder with the files of a zip archive.
func unzipped(t *testing.T, file string) string {
	t.Helper()
	saved, err := zip.OpenReader(file)
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	if err := errors.Join(os.CopyFS(folder, saved), saved.Close()); err != nil {
		t.Fatal(err)
	}
	return folder
}
