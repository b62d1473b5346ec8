//go:build integration

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"io"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/history"
	"pupil/coordinator/studio"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/storage/location"
)

// questions are commands about the specimens, by the file of their answer.
var questions = map[string][]string{
	"dataset.json":    {"coordinator", "data", "inspect", "dataset", "--json"},
	"job.json":        {"coordinator", "validate", "job.yaml", "--json"},
	"checkpoint.json": {"coordinator", "checkpoints", "verify", "run", "--json"},
	"run.json":        {"worker", "verify", "run", "--json"},
	"features.json":   {"worker", "extract", "run/student", "dataset"},
	"classes.json":    {"worker", "classify", "run/student", "dataset", "--json"},
	"identities.json": {"worker", "identify", "run/student", "dataset", "--gallery", "people.gallery", "--json"},
}

// answersOf returns the answers to all questions about a release's specimens.
func answersOf(t *testing.T, b testcluster.Binaries, folder, release string) map[string][]byte {
	t.Helper()
	answers := map[string][]byte{}
	for _, some := range []map[string][]string{questions, releases[release].questions} {
		for name, question := range some {
			answers[name] = in(t, b, folder, question...)
		}
	}
	return answers
}

// TestSpecimens: this build reads all that the releases have stored, says the same of it, and continues with it.
func TestSpecimens(t *testing.T) {
	t.Parallel()
	b := testcluster.Build(t).With(genericKernels)
	for _, commit := range testcluster.Released {
		release := commit[:7]
		t.Run(release, func(t *testing.T) {
			if _, err := os.Stat(filepath.Join(specimens, release, "answers")); *update && errors.Is(err, os.ErrNotExist) {
				writeSpecimens(t, release)
			}
			folder := copyOf(t, release)
			in(t, b, folder, "coordinator", "data", "verify", "dataset")
			for name, answer := range answersOf(t, b, folder, release) {
				sameAnswer(t, folder, name, answer)
			}
			t.Run("resume", func(t *testing.T) { resumes(t, b, folder) })
			t.Run("coordinator", func(t *testing.T) { takesOver(t, b, folder) })
			t.Run("history", func(t *testing.T) { curves(t, folder) })
		})
	}
}

// TestSpecimenOfARM: a run that arm64 has stored in the class generic, its only one up to 5e670d5, resumes to its weights.
func TestSpecimenOfARM(t *testing.T) {
	t.Parallel()
	resumes(t, testcluster.Build(t), runOfARM(t))
}

// TestSpecimenOfStudio: a studio's folder shows its images, choices and student.
func TestSpecimenOfStudio(t *testing.T) {
	t.Run("b87f006", func(t *testing.T) { opensStudio(t, "b87f006", 29, "20") })
	t.Run("77ab16e", func(t *testing.T) { opensStudio(t, "77ab16e", 62, "20") })
	t.Run("5ac5353", func(t *testing.T) { opensStudio(t, "5ac5353", 51, "30") })
}

func opensStudio(t *testing.T, release string, trained int, steps string) {
	p, err := studio.OpenProject(filepath.Join(copyOf(t, release), "more", "studio"))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if classes, err := p.Classes(); err != nil || len(classes) != 3 {
		t.Errorf("the classes are %v, error %v", classes, err)
	}
	if c, err := p.Choices(); err != nil || c.Shown != 1 || c.Overrides["steps"] != steps {
		t.Errorf("the choices are %+v, error %v", c, err)
	}
	r, err := p.Result(1)
	if err != nil || r.Train != trained || max(len(r.Classes), len(r.Names)) != 3 || r.Accuracy == nil || r.Verdict == nil || len(r.Settings) == 0 {
		t.Errorf("the result is %+v, error %v", r, err)
	}
}

// takesOver starts a coordinator with the state of the release's.
func takesOver(t *testing.T, b testcluster.Binaries, folder string) {
	t.Helper()
	c := testcluster.StartClusterOf(t, b, 1)
	c.Nodes[0].Kill()
	data := filepath.Join(c.Folder, "c0")
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}
	archive(t, c.Folder, "-xzf", filepath.Join(folder, "coordinator.tar.gz"))
	c.StartNode(0)
	sameAnswer(t, folder, "runs.json", jsonOf(t, c, "list"))
	sameAnswer(t, folder, "tokens.json", jsonOf(t, c, "tokens", "list"))
}

// curves reads those of the release's run.
func curves(t *testing.T, folder string) {
	t.Helper()
	var file struct{ Series json.RawMessage }
	testfile.JSON(t, testfile.Read(t, filepath.Join(folder, history.Name)), &file)
	var r struct{ Run cluster.Submission }
	testfile.JSON(t, testfile.Read(t, filepath.Join(folder, "run", "run.json")), &r.Run)
	url, err := location.FromPath(folder)
	if err != nil {
		t.Fatal(err)
	}
	r.Run.Run, r.Run.Storage, r.Run.MinWorkers = "one", url, 1
	s := cluster.New()
	if err := s.Apply(time.Now(), cluster.Submit{Submission: r.Run}); err != nil {
		t.Fatal(err)
	}
	h := history.New(history.Config{State: func() *cluster.State { return s }, Writes: func() bool { return false }})
	limit := testlimit.For(t, "the curves of the release")
	for {
		if u := h.Since("one", 0, 0); u != nil && len(u.Series.Steps) > 0 {
			now := testfile.Marshal(t, u.Series)
			same(t, history.Name, file.Series, now)
			return
		}
		select {
		case <-limit.Done():
			t.Fatal(limit.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// writeMore has the functions that fill a release's folder "more". They may use the specimens' teacher, which is beside it.
var writeMore = map[string]func(t *testing.T, b testcluster.Binaries, more string){"da100cd": writeMoreOfDa100cd}

// writeSpecimens lets the release's programs make the specimens from drawings.
func writeSpecimens(t *testing.T, release string) {
	b := testcluster.Previous(t, release).With(genericKernels)
	if err := os.MkdirAll(filepath.Join(specimens, release), 0o755); err != nil {
		t.Fatal(err)
	}
	folder := copyOf(t, release)
	drawClasses(t, filepath.Join(folder, "pictures"))
	const job = "name: %s\ndataset: { train: dataset, test: dataset }\nbatch: 12\nlanes: 2\nsteps: %d\ncollapse: { used_classes: 0 }\n"
	for name, text := range map[string]string{
		"teacher.yaml": fmt.Sprintf(job, "teacher", 40) + "student: { architecture: resnet10_cifar, width: 0.03125, size: 28, channels: 1 }\n" +
			"optimizer: { name: adamw, learning_rate: 0.01 }\nloss: [{ name: cross_entropy }]\n",
		"job.yaml": fmt.Sprintf(job, "specimen", 8) + releases[release].job,
	} {
		testfile.Write(t, filepath.Join(folder, name), []byte(text))
	}
	in(t, b, folder, "coordinator", "data", "import", "pictures", "dataset")
	in(t, b, folder, "coordinator", "run", "teacher.yaml", "--storage", "taught")
	if err := os.Rename(filepath.Join(folder, "taught", "student"), filepath.Join(folder, "teacher")); err != nil {
		t.Fatal(err)
	}
	if write := writeMore[release]; write != nil {
		write(t, b, filepath.Join(folder, "more"))
		testfile.Copy(t, filepath.Join(specimens, release, "more"), filepath.Join(folder, "more"))
	}
	in(t, b, folder, "coordinator", "run", "job.yaml", "--storage", "run")
	in(t, b, folder, "worker", "fit-head", "run/student", "dataset")
	in(t, b, folder, "worker", "enroll", "run/student", "dataset", "--gallery", "people.gallery")

	c := testcluster.StartClusterOf(t, b, 1)
	w := c.StartWorker("w")
	jsonOf(t, c, "submit", filepath.Join(folder, "job.yaml"), "--run", "one", "--wait")
	jsonOf(t, c, "tokens", "add", "looker", "--role", "viewer")
	terminate(t, w)
	terminate(t, c.Nodes[0])
	c.StartNode(0) // it answers from what is stored
	answers := map[string][]byte{"runs.json": jsonOf(t, c, "list"), "tokens.json": jsonOf(t, c, "tokens", "list")}
	terminate(t, c.Nodes[0])
	archive(t, c.Folder, "-czf", filepath.Join(folder, "coordinator.tar.gz"), "c0")
	if err := os.Rename(filepath.Join(c.Folder, "runs", "one", history.Name), filepath.Join(folder, history.Name)); err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"pictures", "taught", "teacher.yaml", "run/raft", "run/logs", "run/checkpoints/00000008"} {
		if err := os.RemoveAll(filepath.Join(folder, name)); err != nil {
			t.Fatal(err)
		}
	}
	maps.Copy(answers, answersOf(t, b, folder, release))
	if err := os.RemoveAll(filepath.Join(folder, "more")); err != nil { // it is there already
		t.Fatal(err)
	}
	for name, answer := range answers {
		testfile.Write(t, filepath.Join(folder, "answers", name), answer)
	}
	testfile.Copy(t, filepath.Join(specimens, release), folder)
}

// drawClasses makes images of three classes.
func drawClasses(t *testing.T, folder string) {
	t.Helper()
	for class, inside := range map[string]func(x, y, n int) bool{
		"cross":   func(x, y, n int) bool { return (x-8-n)*(x-8-n) < 5 || (y-20+n)*(y-20+n) < 5 },
		"disc":    func(x, y, n int) bool { return (x-8-n)*(x-8-n)+(y-20+n)*(y-20+n) < 40 },
		"stripes": func(x, y, n int) bool { return (x+y+n)%6 < 3 },
	} {
		for n := range 8 {
			m := image.NewGray(image.Rect(0, 0, 28, 28))
			for i := range m.Pix {
				if inside(i%28, i/28, n) {
					m.Pix[i] = uint8(160 + 8*n)
				}
			}
			testfile.Write(t, filepath.Join(folder, class, fmt.Sprintf("%d.png", n)), testfile.PNG(t, m))
		}
	}
}

func archive(t *testing.T, folder string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "tar", args...)
	cmd.Dir = folder
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("tar %v: %v\n%s", args, err, out)
	}
}

// sameAnswer wants all that the release has answered.
func sameAnswer(t *testing.T, folder, name string, now []byte) {
	t.Helper()
	then := testfile.Read(t, filepath.Join(folder, "answers", name))
	if name == "runs.json" { // the specimen has the coordinator's state, but not the storage in which list measures each run
		then = regexp.MustCompile(`,\s*"(upload_)?bytes": \d+`).ReplaceAll(then, nil)
	}
	same(t, name, then, now)
}

// same wants the values of JSON lines in others, which may have more fields.
func same(t *testing.T, name string, then, now []byte) {
	t.Helper()
	a, b := json.NewDecoder(bytes.NewReader(then)), json.NewDecoder(bytes.NewReader(now))
	for line := 1; ; line++ {
		var x, y any
		ended := errors.Is(a.Decode(&x), io.EOF)
		if err := b.Decode(&y); ended != errors.Is(err, io.EOF) || !ended && err != nil {
			t.Errorf("%s: value %d: %v; the release ended there: %v", name, line, err, ended)
			return
		}
		if ended {
			return
		}
		if where := lacks(x, y, ""); where != "" {
			t.Errorf("%s: value %d: %s", name, line, where)
		}
	}
}

// lacks says where a value is not what the release has said; "": it is.
func lacks(then, now any, path string) string {
	switch a := then.(type) {
	case map[string]any:
		b, _ := now.(map[string]any)
		for key, x := range a {
			y, ok := b[key]
			if !ok {
				return path + "." + key + " is missing"
			}
			if where := lacks(x, y, path+"."+key); where != "" {
				return where
			}
		}
		return ""
	case []any:
		b, _ := now.([]any)
		if len(a) != len(b) {
			return fmt.Sprintf("%s has %d elements, and had %d", path, len(b), len(a))
		}
		for i := range a {
			if where := lacks(a[i], b[i], fmt.Sprintf("%s.%d", path, i)); where != "" {
				return where
			}
		}
		return ""
	case float64:
		if b, ok := now.(float64); ok && math.Abs(a-b) <= 1e-4*max(1, math.Abs(a)) {
			return ""
		}
	default:
		if then == now {
			return ""
		}
	}
	return fmt.Sprintf("%s is %v, and was %v", path, now, then)
}
