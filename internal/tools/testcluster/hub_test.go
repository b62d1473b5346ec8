//go:build cluster

package testcluster_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/job/wire"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testonnx"
	"pupil/internal/tools/teststore"
)

// TestHubTeacher: a teacher of the hub gives the same student as its files do, on this machine and on workers that have no hub.
func TestHubTeacher(t *testing.T) {
	b := testcluster.Build(t)
	teststore.SetEnvironment(t)
	store := teststore.Versity(t)
	files := map[string][]byte{}
	for _, name := range []string{"config.json", "model.safetensors"} {
		files[name] = testfile.Read(t, filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher", name))
	}
	sum := fmt.Sprintf("%x", sha256.Sum256(files["model.safetensors"]))
	empty := testhub.Use(t) // the cluster's
	c := testcluster.StartCoordinators(t, 1)
	c.StartWorker("a")
	c.StartWorker("b")
	h := testhub.Use(t)
	pinned := "hf://acme/teacher@" + h.Publish("acme/teacher", testhub.Model{Files: files, Licence: "mit"})
	short := []string{
		"--set", "steps=2", "--set", "batch=16", "--set", "lanes=2", "--set", "dataset.test=",
		"--set", "dataset.train=fashion-mnist/test", "--set", "evaluate.bank=100", "--set", "evaluate.baselines=false",
	}
	var plain struct {
		Weights string `json:"weights_sha256"`
	}
	c.JSON(&plain, append([]string{"submit", demo, "--wait"}, short...)...)
	want := plain.Weights
	short = append(short, "--set", "teacher.model=hf://acme/teacher")

	run := t.TempDir()
	if got := testcluster.Run(t, demo, append(short, "--storage", run)...).WeightsSHA256; got != want {
		t.Errorf("the student of run is %s, want %s", got, want)
	}
	record, err := wire.DecodeRecord(testfile.Read(t, filepath.Join(run, wire.RecordName)))
	if err != nil || record.Spec.Teacher.Model != pinned || record.Spec.Teacher.SHA256 != sum {
		t.Errorf("the record has %+v: %v", record.Spec.Teacher, err)
	}
	if !bytes.Equal(testfile.Read(t, filepath.Join(run, wire.TeacherFolder, "model.safetensors")), files["model.safetensors"]) {
		t.Error("the run has another teacher")
	}

	for _, more := range [][]string{{}, {}, {"--upload=false", "--storage", store.URL(t, "run")}} {
		out, messages, code := c.Do(slices.Concat([]string{"submit", demo, "--wait", "--json", "--workers", "2"}, more, short)...)
		if code != 0 || !strings.Contains(out, want) || strings.Contains(messages, "warning: each worker") || len(empty.Requests()) > 0 {
			t.Errorf("submit %q: exit code %d, or another student, or the workers asked the hub\n%s%s", more, code, out, messages)
		}
	}
	shared, _ := filepath.Glob(filepath.Join(c.Folder, "runs", wire.InputsFolder, "*", "source.json"))
	if own, _ := filepath.Glob(filepath.Join(c.Folder, "runs", "*", wire.TeacherFolder)); len(shared) != 1 || len(own) > 0 {
		t.Errorf("two runs have the copies %q and %q; want one that they share", shared, own)
	}
	if cached, _ := filepath.Glob(filepath.Join(filepath.Dir(empty.Cache), "pupil", "blocks", "weights-"+sum+"*")); len(cached) != 1 {
		t.Errorf("the workers' cache has %q", cached)
	}

	onnxTeacher(t, c, h, short)

	testhub.Use(t) // the run goes to a machine that has never seen the model
	if s := testcluster.Run(t, demo, append(short, "--storage", run, "--resume")...); s.WeightsSHA256 != want {
		t.Errorf("resumed, the student is %s", s.WeightsSHA256)
	}
	if said, err := exec.CommandContext(t.Context(), b.Worker, "views", filepath.Join(testcluster.Root(), demo), "--set", "teacher.model="+pinned,
		"--storage", run, "--out", filepath.Join(t.TempDir(), "views.png")).CombinedOutput(); err != nil {
		t.Errorf("views: %v\n%s", err, said)
	}
	t.Setenv("HF_HUB_OFFLINE", "1")
	if _, messages, code := c.Do(append([]string{"submit", demo}, short...)...); code != 2 || !strings.Contains(messages, "HF_HUB_OFFLINE") {
		t.Errorf("a branch, offline: exit code %d\n%s", code, messages)
	}
	if _, messages, code := c.Do("submit", demo, "--set", "teacher.model="+pinned); code != 0 || !strings.Contains(messages, "warning: each worker") {
		t.Errorf("a commit, offline: exit code %d\n%s", code, messages)
	}
}

// onnxTeacher: a teacher in ONNX, with external data, gives the same student from the hub on this machine as from an uploaded folder on two workers.
func onnxTeacher(t *testing.T, c *testcluster.Cluster, h *testhub.Hub, short []string) {
	b, folder := testonnx.New(1, 17, 1, 3, testonnx.Size, testonnx.Size), t.TempDir()
	b.External = "net.onnx.data"
	files := map[string][]byte{
		"net.onnx":    b.File(testonnx.ResNet(b)...),
		"config.json": []byte(`{"outputs": 10, "bgr": true, "normalize": {"mean": [0.4, 0.5, 0.6], "std": [0.3, 0.3, 0.3]}}`),
	}
	files[b.External] = b.Data
	for name, data := range files {
		testfile.Write(t, filepath.Join(folder, name), data)
	}
	h.Publish("acme/onnx", testhub.Model{Files: files})
	want := testcluster.Run(t, demo, slices.Concat(short, []string{"--set", "teacher.model=hf://acme/onnx", "--storage", t.TempDir()})...).WeightsSHA256
	out, messages, code := c.Do(slices.Concat([]string{"submit", demo, "--wait", "--json", "--workers", "2"}, short, []string{"--set", "teacher.model=" + folder})...)
	if code != 0 || !strings.Contains(out, want) || !strings.Contains(messages, "uploaded teacher.model") {
		t.Errorf("a teacher in ONNX: exit code %d, or another student than %s\n%s%s", code, want, out, messages)
	}
}
