//go:build e2e

package testcluster_test

import (
	"archive/zip"
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/color"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"pupil/internal/random"
	"pupil/internal/system"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/storage/dataset"
	"pupil/worker/export"
)

// TestStudio takes a folder of pictures on the page of coordinator studio to a student that names new ones, in Debian's Chromium. The page is closed
// during the upload, and the program killed during the training. The accuracy is that which the commands get. With SHOTS=FOLDER it takes
// pictures of the page.
func TestStudio(t *testing.T) {
	t.Parallel()
	const each = 30
	classes := []string{`across <i>"&amp;"`, "down"}
	pictures, project := filepath.Join(t.TempDir(), "stripes"), filepath.Join(t.TempDir(), "my project")
	for down, class := range classes {
		for n := range each {
			stripes(t, filepath.Join(pictures, class, fmt.Sprint(n, ".png")), down == 1, uint64(n))
		}
	}
	fresh := filepath.Join(t.TempDir(), "new.png")
	stripes(t, fresh, true, each)
	testfile.Write(t, filepath.Join(pictures, "down", "notes.txt"), []byte("mine"))
	// What somebody may choose on the page: here so that the training is not over before it is killed, however fast the machine is.
	if err := os.MkdirAll(filepath.Join(project, "pictures"), 0o755); err != nil {
		t.Fatal(err)
	}
	choices := `{"minutes": 0.1, "overrides": {"student.width": "0.25", "epochs": "100000", "checkpoint.every": "10", "lanes": "1"}}`
	testfile.Write(t, filepath.Join(project, "studio.json"), []byte(choices))

	modules, browser := script(t, "node"), script(t, "browser")
	cmd := exec.CommandContext(t.Context(), "node", filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/studio.js"), modules, browser, pictures,
		os.Getenv("SHOTS"))
	var messages bytes.Buffer
	cmd.Stderr = &messages
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 1<<20)
	step := func(values map[string]any, seen any) {
		t.Helper()
		text := testfile.Marshal(t, values)
		if _, err := in.Write(append(text, '\n')); err != nil {
			t.Fatal(err)
		}
		if !lines.Scan() || json.Unmarshal(lines.Bytes(), seen) != nil {
			_ = cmd.Wait() // its messages say more
			t.Fatalf("%v: the browser says %q: %s", values["step"], lines.Text(), messages.String())
		}
	}

	studio, url := startStudio(t, project)
	const before = 20
	step(map[string]any{"step": "broken", "url": url, "after": before}, new(any))
	var brought struct {
		Sent         int
		Report       string
		Classes, Out []string
	}
	step(map[string]any{"step": "bring", "url": url}, &brought)
	if brought.Sent > 2*each-before || !slices.Equal(brought.Classes, classes) || len(brought.Out) != 1 || !strings.Contains(brought.Out[0], "notes.txt") {
		t.Errorf("the second time it brings %+v", brought)
	}
	var training struct {
		Stage   string
		Samples int
	}
	if step(map[string]any{"step": "train"}, &training); training.Samples < 4 {
		t.Errorf("while it trains: %+v", training)
	}
	if err := studio.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = studio.Wait()

	studio, url = startStudio(t, project)
	var stopped struct{ Share string }
	step(map[string]any{"step": "stop", "url": url}, &stopped)
	first := filepath.Join(project, "training-1")
	if right, of := recognised(t, first, "test"); stopped.Share != percent(float64(right)/float64(of)) {
		t.Errorf("stopped, the page says %s, and worker classify %d of %d", stopped.Share, right, of)
	}

	overrides := map[string]string{"epochs": "30", "checkpoint.every": "50", "lanes": "1", "student.width": ""}
	var result struct {
		Share, Says, File string
		Findings          []string
		Suspects          []string
		Exports           int
	}
	step(map[string]any{"step": "further", "overrides": overrides, "picture": fresh}, &result)
	if !strings.HasSuffix(result.Says, "down") || len(result.Findings) < 2 || result.Exports != len(export.Targets())+2 {
		t.Errorf("the student: %+v", result)
	}
	saved, err := zip.OpenReader(result.File)
	if err != nil {
		t.Fatal(err)
	}
	unpacked := t.TempDir()
	if err := errors.Join(os.CopyFS(unpacked, saved), saved.Close()); err != nil {
		t.Fatal(err)
	}
	var alone struct{ Says string }
	step(map[string]any{"step": "alone", "file": filepath.Join(unpacked, "student", "index.html"), "picture": fresh}, &alone)
	if !strings.Contains(alone.Says, "down") {
		t.Errorf("the saved page says %q", alone.Says)
	}
	var look struct {
		Bare, Errors, Elsewhere []string
		Widths                  [][2]int
	}
	if step(map[string]any{"step": "look"}, &look); len(look.Bare)+len(look.Errors)+len(look.Elsewhere) > 0 {
		t.Errorf("%+v", look)
	}
	for _, w := range look.Widths {
		if w[1] > w[0] {
			t.Errorf("a screen %d wide scrolls: %d", w[0], w[1])
		}
	}
	if err := in.Close(); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil {
		t.Errorf("the browser: %v\n%s", err, messages.String())
	}
	if err := studio.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := studio.Wait(); err != nil {
		t.Errorf("the studio: %v", err)
	}

	second := filepath.Join(project, "training-2")
	const shown = 8 // suspects, of those that there are
	right, of := recognised(t, second, "train")
	suspects := min(of-right, shown)
	if of-right > of/5 { // the student is to blame
		suspects = 0
	}
	if len(result.Suspects) != suspects {
		t.Errorf("of %d pictures that it was trained on it recognises %d, and the page suspects %q", of, right, result.Suspects)
	}
	known := sums(t, filepath.Join(first, "job", "train"))
	for _, sum := range sums(t, filepath.Join(second, "job", "test")) {
		if slices.Contains(known, sum) {
			t.Fatal("a picture is held out that the student was trained on before")
		}
	}
	// The commands make the same of the job.
	job, err := filepath.Rel(testcluster.Root(), filepath.Join(second, "job", "job.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"--storage", filepath.Join(t.TempDir(), "run")}
	for key, value := range overrides {
		if value != "" {
			args = append(args, "--set", key+"="+value)
		}
	}
	s, text, code := testcluster.Start(t, job, args...).Wait(t)
	if code != 0 || s.Accuracy == nil {
		t.Fatalf("exit code %d\n%s", code, text)
	}
	if want := percent(*s.Accuracy); result.Share != want {
		t.Errorf("the page says %s, and coordinator run %s", result.Share, want)
	}
}

// recognised counts the pictures of a part of a training's job to which worker classify says their class.
func recognised(t *testing.T, training, part string) (right, of int) {
	t.Helper()
	for line := range strings.Lines(worker(t, "classify", filepath.Join(training, "run", "student"), filepath.Join(training, "job", part), "--json")) {
		var answer struct {
			Label   string
			Classes []struct{ Class string }
		}
		testfile.JSON(t, []byte(line), &answer)
		if of++; answer.Label == answer.Classes[0].Class {
			right++
		}
	}
	return right, of
}

func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) }

// sums are those of the images of a packed dataset.
func sums(t *testing.T, folder string) []string {
	t.Helper()
	b := testbucket.Open(t, system.FileURL(folder))
	d, err := dataset.Open(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	out, err := d.Sums(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// startStudio starts coordinator studio, and returns the address of its page.
func startStudio(t *testing.T, project string, args ...string) (*exec.Cmd, string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, append([]string{"studio", project, "--no-open"}, args...)...)
	cmd.Stderr = os.Stderr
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

// stripes draws a picture of stripes that go down or across, with noise of its own.
func stripes(t *testing.T, path string, down bool, n uint64) {
	t.Helper()
	const size = 32
	r := random.New(random.PurposeTest, 27, n)
	width, shift := 3+r.IntN(4), r.IntN(8)
	m := image.NewRGBA(image.Rect(0, 0, size, size))
	for y := range size {
		for x := range size {
			at := y
			if down {
				at = x
			}
			v := 60 + 120*((at+shift)/width%2) + r.IntN(50)
			m.SetRGBA(x, y, color.RGBA{uint8(v), uint8(v * 3 / 4), uint8(r.IntN(90)), 255})
		}
	}
	testfile.Write(t, path, testfile.PNG(t, m))
}
