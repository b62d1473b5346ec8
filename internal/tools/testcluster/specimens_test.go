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
	"strings"
	"syscall"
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

// specimens has a folder for each of testcluster.Released: a file of each format that users store, written by that release's programs, and in
// answers what these said of them. Where answers is missing, -update adds all but the folder "more", which has what takes long to make.
const specimens = "testdata/released"

// releases are what is special about each one's specimens.
var releases = map[string]struct {
	job       string              // keys of the job, besides those that all have
	questions map[string][]string // beside those about all
}{
	"890fa17": {job: "student: { architecture: resnet10_cifar, width: 0.015625, size: 28, channels: 1 }\noptimizer: { name: adamw, learning_rate: 0.01 }\n" +
		"teacher: { model: teacher }\nwire: int16\naverage: { decay: 0.9 }\ncheckpoint: { every: 4, keep: 2 }\n"},
	"b87f006": {
		job: "student: { architecture: resnet20, width: 0.125, size: 28, channels: 1 }\noptimizer: { name: muon }\n" +
			"teacher: { model: more/teacher, int8: true, size: 28 }\nviews: { policy: same, repeat: 2, teacher: { shift: 0.0625, contrast: 0.4 } }\n" +
			"loss: [{ name: prior_mutual_information, features: map }, { name: cross_entropy, balance: 0.5 }]\n" +
			"schedule: { name: constant }\nplateau: { patience: 10, every: 2 }\nevaluate: { quick: true }\n" +
			"checkpoint: { every: 4, keep: 2, keep_best: 1, metric: held_out_accuracy }\n",
		questions: map[string][]string{
			"init.json":     {"coordinator", "validate", "more/made/job.yaml", "--set", "teacher.model=more/teacher", "--json"},
			"decoded.json":  {"worker", "extract", "more/teacher", "more/decoded"},
			"head.json":     {"worker", "classify", "more/student", "more/made/test", "--json"},
			"own.json":      {"worker", "classify", "more/student", "more/made/test", "--head", "own", "--json"},
			"prepared.json": {"worker", "classify", "more/prepared.safetensors", "more/made/test", "--json"},
			"small.json":    {"worker", "identify", "more/student", "more/made/test", "--gallery", "more/small.gallery", "--json"},
			"large.json":    {"worker", "identify", "more/student", "more/decoded", "--gallery", "more/large.gallery", "--json"},
		},
	},
	"77ab16e": {
		job: "student: { architecture: plain8, width: 0.125, size: 28, channels: 1, init: more/made/start, freeze: 1, freeze_norms: true }\n" +
			"teacher: { model: more/made/teacher, size: 56, quantized: true, head: { fit: true, information: 1 }, store: features }\n" +
			"views: { whole: true, background: black, levels: [1000, 4060] }\nloss: [{ name: kl, features: logits }]\n" +
			"optimizer: { name: adamw, learning_rate: 0.0003 }\nevaluate: { quick: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"init.json":          {"coordinator", "validate", "more/made/job.yaml", "--json"},
			"student.json":       {"worker", "classify", "more/student", "more/test", "--json"},
			"odd.json":           {"worker", "classify", "more/student", "more/odd", "--json"},
			"sized.json":         {"worker", "classify", "more/sized", "more/odd", "--json"},
			"exported.json":      {"worker", "classify", "more/exported.safetensors", "more/odd", "--json"},
			"sized-gallery.json": {"worker", "identify", "more/made/teacher", "more/test", "--gallery", "more/sized.gallery", "--json"},
			"strangers.json":     {"worker", "identify", "more/student", "more/test", "--gallery", "more/strangers.gallery", "--json"},
			"teacher.json":       {"worker", "extract", "more/made/teacher", "more/odd"},
			"quantized.json":     {"worker", "extract", "more/made/teacher", "more/odd", "--int8"},
		},
	},
	"5ac5353": {
		job: "student: { architecture: resnet20, width: 0.125, size: 32, init: more/trained/job/start }\ngradient_rank: 2\nprojection_rank: 2\n" +
			"teacher: { model: more/trained/job/teacher, size: 56, once: true, head: { fit: true, balance: 0.5 }, second: { model: teacher } }\n" +
			"loss: [{ name: prior_mutual_information, features: pooled }, { name: kl, features: logits }]\n" +
			"optimizer: { name: adamw, learning_rate: 0.01, layer_decay: 0.5 }\ncooldown: { patience: 10, every: 2, shared: true }\n" +
			"evaluate: { quick: true, brief: true, exemplars: 2 }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"trained.json":         {"worker", "predict", "more/trained/student", "more/new", "--json"},
			"updated.json":         {"worker", "predict", "more/trained-2/student", "more/new", "--json"},
			"student.json":         {"worker", "predict", "more/run/student", "more/new", "--json", "--min-precision", "0.7"},
			"measured.json":        {"worker", "predict", "more/run/measured", "more/new", "--json"},
			"exported.json":        {"worker", "predict", "more/exported.safetensors", "more/new", "--json", "--min-precision", "0.7"},
			"head.json":            {"worker", "predict", "more/trained/student", "more/new", "--head", "more/calibrated-head.safetensors", "--json", "--min-precision", "0.9"},
			"tags.json":            {"worker", "predict", "more/tags/run/student", "more/new", "--json", "--min-precision", "0.7"},
			"tags-head.json":       {"worker", "predict", "more/trained/job/teacher", "more/new", "--head", "more/tags/teacher-head.safetensors", "--json"},
			"tags-exported.json":   {"worker", "predict", "more/tags/exported.safetensors", "more/new", "--json"},
			"number.json":          {"worker", "predict", "more/number/run/student", "more/new", "--json"},
			"number-head.json":     {"worker", "predict", "more/trained/job/teacher", "more/new", "--head", "more/number/teacher-head.safetensors", "--json"},
			"number-exported.json": {"worker", "predict", "more/number/exported.safetensors", "more/new", "--json"},
			"masks.json":           {"worker", "predict", "more/masks/run/student", "more/new", "--json"},
			"masks-exported.json":  {"worker", "predict", "more/masks/exported.safetensors", "more/new", "--json"},
			"boxes.json":           {"worker", "predict", "more/boxes/run/student", "more/new", "--json"},
			"boxes-exported.json":  {"worker", "predict", "more/boxes/exported.safetensors", "more/new", "--json"},
			"studio.json":          {"worker", "predict", "more/studio/training-1/run/student", "more/new", "--json"},
			"remote.json":          {"worker", "predict", "more/remote/student", "more/new", "--json"},
			"reduced.json":         {"coordinator", "data", "inspect", "more/reduced", "--json"},
			"tags-dataset.json":    {"coordinator", "data", "inspect", "more/tags/train", "--json"},
			"number-dataset.json":  {"coordinator", "data", "inspect", "more/number/train", "--json"},
			"masks-dataset.json":   {"coordinator", "data", "inspect", "more/masks/train", "--json"},
			"boxes-dataset.json":   {"coordinator", "data", "inspect", "more/boxes/train", "--json"},
			"exemplars.json":       {"coordinator", "data", "inspect", "more/trained/exemplars/train", "--json"},
			"checkpoints.json":     {"coordinator", "checkpoints", "verify", "more/run", "--json"},
		},
	},
	"4115c1d": {
		job: "student: { architecture: resnet20, width: 0.125, size: 32 }\nteacher: { model: more/onnx, once: true }\n" +
			"optimizer: { name: adamw, learning_rate: 0.01 }\nevaluate: { quick: true, brief: true }\ncheckpoint: { every: 4, keep: 2 }\n",
		questions: map[string][]string{
			"people.json":        identifyParty("teacher", "people"),
			"face-student.json":  identifyParty("trained/student", "student"),
			"face-exported.json": identifyParty("exported.safetensors", "exported"),
			"onnx.json":          {"worker", "predict", "more/onnx", "more/new", "--json"},
			"one-class.json":     {"worker", "predict", "more/one-class", "more/new", "more/faces/party.png", "--json"},
			"filed.json":         {"worker", "predict", "more/filed/student", "more/new", "--json"},
			"detector.json":      {"worker", "predict", "more/words/models/teacher", "more/new", "--classes", "disc,square", "--json"},
			"words.json":         {"worker", "predict", "more/words/student", "more/new", "--json"},
			"studio.json":        {"worker", "predict", "more/studio/training-1/run/student", "more/new", "--json"},
		},
	},
}

// identifyParty is the command that names the faces of a drawn party, with a model and a gallery of 4115c1d.
func identifyParty(model, gallery string) []string {
	const faces = "more/faces/"
	return []string{"worker", "identify", faces + model, faces + "party.png", "--gallery", faces + gallery + ".gallery", "--face-finder", faces + "finder.onnx", "--json"}
}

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

// copyOf returns a copy of a release's specimens.
func copyOf(t *testing.T, release string) string {
	t.Helper()
	return testfile.Copy(t, filepath.Join(t.TempDir(), "released"), filepath.Join(specimens, release))
}

// genericKernels give the same bits on all machines.
const genericKernels = "PUPIL_KERNEL=generic"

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

// runOfARM returns the specimens of 77ab16e with that run in place of theirs. It was made under QEMU.
func runOfARM(t *testing.T) string {
	folder := copyOf(t, "77ab16e")
	if err := os.RemoveAll(filepath.Join(folder, "run")); err != nil {
		t.Fatal(err)
	}
	testfile.Copy(t, filepath.Join(folder, "run"), "testdata/arm64-run")
	return folder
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

// resumes continues from the release's checkpoint, to the weights that the release has reached. It first removes the later checkpoints.
func resumes(t *testing.T, b testcluster.Binaries, folder string, later ...string) {
	t.Helper()
	b = b.With("PUPIL_KERNEL=auto") // workers adopt the class of the checkpoint
	var then, now testcluster.Summary
	testfile.JSON(t, testfile.Read(t, filepath.Join(folder, "run", "summary.json")), &then)
	for _, name := range append(later, "student", "measured", "summary.json", "trained.json") {
		if err := os.RemoveAll(filepath.Join(folder, "run", name)); err != nil {
			t.Fatal(err)
		}
	}
	out := in(t, b, folder, "coordinator", "run", "job.yaml", "--storage", "run", "--resume", "--json")
	testfile.JSON(t, out, &now)
	if now.Steps != then.Steps || now.WeightsSHA256 != then.WeightsSHA256 {
		t.Errorf("from the release's checkpoint, %d steps give the weights %s; then %d gave %s (if version.Numerics was raised, they may differ)",
			now.Steps, now.WeightsSHA256, then.Steps, then.WeightsSHA256)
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

// writeSpecimens lets the release's programs make the specimens from drawings.
func writeSpecimens(t *testing.T, release string) {
	b := testcluster.Previous(t, release).With(genericKernels)
	if err := os.MkdirAll(filepath.Join(specimens, release), 0o755); err != nil {
		t.Fatal(err)
	}
	folder := copyOf(t, release)
	draw(t, filepath.Join(folder, "pictures"))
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

// draw makes images of three classes.
func draw(t *testing.T, folder string) {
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
