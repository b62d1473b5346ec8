//go:build integration

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"pupil/internal/job/wire"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststore"
	"pupil/storage"
	"pupil/storage/safetensors"
	"pupil/worker/inspection"
)

// TestJobOnStores runs a job of two workers whose images and teacher are on versitygw, and whose run is on MinIO: it is killed, and continues on what could
// be another machine, with the log of the first gone. The weights are those of a run in a folder, and no key is shown.
// TestDemoChaos has a run on versitygw.
func TestJobOnStores(t *testing.T) {
	const steps = 12
	teststore.SetEnvironment(t)
	want := quiet(t, shortened(steps)...)

	server, place := teststore.Versity(t), teststore.MinIO(t).URL(t, "runs/one")
	examples := filepath.Join(testcluster.Root(), "deploy/examples")
	args := append(short(t, steps, "--workers", "2"), "--storage", place,
		"--set", "dataset.train="+server.Upload(t, filepath.Join(examples, "fashion-mnist/train"), "train"),
		"--set", "teacher.model="+server.Upload(t, filepath.Join(examples, "fashion-teacher"), "teacher"))
	here := t.TempDir()
	first := testcluster.Build(t).Start(t, here, demo, args...)
	waitForStep(t, first, 7)
	if err := first.Cmd.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	_, killed, code := first.Wait(t)
	if code == 0 {
		t.Fatalf("it was not killed:\n%s", killed)
	}
	there := t.TempDir()
	got, resumed, code := testcluster.Build(t).Start(t, there, demo, append(args, "--resume")...).Wait(t)
	if code != 0 {
		t.Fatalf("exit code %d\n%s", code, resumed)
	}
	expect(t, resumed, "resuming after step")
	if got.WeightsSHA256 != want {
		t.Errorf("on the store: weights %.16s, in a folder %.16s", got.WeightsSHA256, want)
	}
	commands(t, place, server, steps)
	run := testbucket.Open(t, place)
	objects, err := run.List(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string][]byte{"messages of the first": []byte(killed), "messages of the second": []byte(resumed)}
	for _, o := range objects {
		if texts[o.Key], err = storage.ReadAll(t.Context(), run, o.Key, 1<<30); err != nil {
			t.Fatal(err)
		}
	}
	for _, key := range []string{"run.json", "summary.json", "student/model.safetensors", "student/config.json"} {
		if texts[key] == nil {
			t.Errorf("the store has no %s", key)
		}
	}
	expectProvenance(t, texts["student/config.json"], steps)
	v, err := inspection.VerifyFolder(t.Context(), storage.Prefix(run, wire.StudentFolder), run)
	if err != nil || v.Weights != want || len(v.Agreed) != 3 || v.Provenance.Weights != v.Weights {
		t.Errorf("the student in the store: %+v, %v; want the weights %s", v, err, want)
	}
	for _, folder := range []string{here, there} {
		maps.Copy(texts, files(t, folder))
	}
	for name, data := range texts {
		if bytes.Contains(data, []byte(teststore.SecretKey)) || bytes.Contains(data, []byte(teststore.AccessKey)) {
			t.Errorf("%s shows a key", name)
		}
	}
}

// expectProvenance looks at a config.json's.
func expectProvenance(t *testing.T, data []byte, steps int) {
	t.Helper()
	var c nn.ModelConfig
	if err := json.Unmarshal(data, &c); err != nil || c.Provenance == nil {
		t.Errorf("a config.json of %q: %v", data, err)
		return
	}
	if p := c.Provenance; len(p.Job) != 64 || len(p.Dataset) != 64 || len(p.Teacher) != 64 || p.Kernel == "" || p.Step != steps ||
		p.Seed != 1 || p.CodeVersion == "" {
		t.Errorf("the student's provenance is %+v", p)
	}
}

// exported looks at the student of an exported checkpoint: a folder like that of a finished run, whose weights say what made
// them.
func exported(t *testing.T, folder string, steps int) {
	t.Helper()
	b := testbucket.Open(t, "file://"+filepath.Join(folder, "student"))
	_, _, c, _, err := nn.LoadFolder(t.Context(), b)
	if err != nil {
		t.Fatal(err)
	}
	data, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	expectProvenance(t, data, steps)
	if v, err := inspection.VerifyFolder(t.Context(), b, nil); err != nil || len(v.Agreed) != 2 {
		t.Errorf("the student of a checkpoint: %+v, %v", v, err)
	}
	for _, name := range []string{"student.safetensors", "student/model.safetensors"} {
		data := testfile.Read(t, filepath.Join(folder, name))
		f, err := safetensors.Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		want, err := json.Marshal(c.Provenance)
		if err != nil || f.Metadata[wire.ProvenanceMetadata] != string(want) {
			t.Errorf("%s says of itself %q, want %s", name, f.Metadata, want)
		}
	}
}

// commands tries what a user does with a run and a dataset on a store. The dataset is imported from the other store.
func commands(t *testing.T, place string, other *teststore.Server, steps int) {
	t.Helper()
	data, raw, here := strings.Replace(place, "?", "-data?", 1), other.URL(t, "raw"), t.TempDir()
	bucket := testbucket.Open(t, raw)
	for i := range 5 {
		image := fmt.Appendf(nil, "P5 3 2 255 %06d", i)
		testbucket.Write(t, bucket, fmt.Sprintf("%c/%d.pgm", 'a'+i%2, i), image)
	}
	testbucket.Write(t, bucket, "a/broken.png", []byte("x"))
	for _, c := range []struct {
		code int
		want string
		args []string
	}{
		{0, "finished", []string{"checkpoints", "list", place}},
		{0, `"step": ` + strconv.Itoa(steps), []string{"checkpoints", "list", place, "--json"}},
		{0, "is whole", []string{"checkpoints", "verify", place}},
		{1, "1 of 1 checkpoint damaged", []string{"checkpoints", "verify", place, "1"}},
		{0, "would delete checkpoint of step", []string{"checkpoints", "prune", place, "--keep", "1", "--dry-run"}},
		{0, "deleted checkpoint of step", []string{"checkpoints", "prune", place, "--keep", "1"}},
		{0, "nothing to delete", []string{"checkpoints", "prune", place, "--keep", "1"}},
		{0, "is in file:", []string{"checkpoints", "export", place, "latest", here}},
		{2, "is not a step", []string{"checkpoints", "export", place, "newest", here}},
		{1, "--keep-going", []string{"data", "import", raw, data}},
		{0, "left out: 1 image", []string{"data", "import", raw, data, "--keep-going", "--shard-size", "2", "--refused", here + "/refused.jsonl"}},
		{1, "already contains a packed dataset", []string{"data", "import", raw, data, "--keep-going"}},
		{0, "5 of 5", []string{"data", "verify", data}},
		{0, `"longer side up to 4": 5|up to 4 `, []string{"data", "inspect", data, "--sheet", here + "/sheet.png"}},
		{2, "PUPIL_S3_ACCESS_KEY", []string{"run", demo, "--storage", "s3://key:hunter2@bucket/x"}},
	} {
		cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, c.args...)
		cmd.Dir = testcluster.Root()
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != c.code {
			t.Errorf("%v: exit code %d, want %d", c.args, code, c.code)
		}
		expect(t, string(out), c.want)
		if bytes.Contains(out, []byte("hunter2")) || bytes.Contains(out, []byte(teststore.SecretKey)) {
			t.Errorf("%v shows a key: %s", c.args, out)
		}
	}
	exported(t, here, steps)
	for _, name := range []string{"student.safetensors", "manifest.json", "refused.jsonl", "sheet.png"} {
		if info, err := os.Stat(filepath.Join(here, name)); err != nil || info.Size() == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// files reads all files below a folder.
func files(t *testing.T, folder string) map[string][]byte {
	t.Helper()
	out := map[string][]byte{}
	err := filepath.Walk(folder, func(path string, info os.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			out[path], err = os.ReadFile(path)
		}
		return err
	})
	if err != nil || len(out) == 0 {
		t.Fatalf("%d files below %s, %v", len(out), folder, err)
	}
	return out
}
