package stage_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/stage"
	"pupil/internal/job"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/zoo/weights"
)

const someJob = `
name: some
dataset: {train: data}
teacher: {model: "hf://acme/net"}
student: {architecture: resnet10_cifar, size: 28, init: "https://huggingface.co/acme/net"}
loss: [{name: prior_mutual_information}]
steps: 10
`

func load(t *testing.T, overrides ...string) *job.Spec {
	t.Helper()
	file := filepath.Join(t.TempDir(), "job.yaml")
	testfile.Write(t, file, []byte(someJob))
	s, err := job.Load(file, overrides)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestPin(t *testing.T) {
	h := testhub.Use(t)
	publish := func(content string) (address, sum string) {
		commit := h.Publish("acme/net", testhub.Model{Files: map[string][]byte{"model.safetensors": []byte(content)}, Licence: "mit"})
		return "hf://acme/net@" + commit, fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	}
	var said string
	pin := func(s, earlier *job.Spec) (*job.Spec, error) {
		said = ""
		return stage.Pin(t.Context(), s, earlier, func(line string) { said += line + "\n" })
	}
	old, oldSum := publish("old")
	written := load(t)
	first, err := pin(written, nil)
	if err != nil || first.Teacher.Model != old || first.Teacher.SHA256 != oldSum || first.Student.Init != old || first.Student.InitSHA256 != oldSum {
		t.Fatalf("%+v: %v", first, err)
	}
	if stage.Check(written) == nil || stage.Check(first) != nil || first.Validate() != nil || !strings.Contains(said, "licence: mit") {
		t.Errorf("the job as written has %s; it was said: %s", written.Teacher.Model, said)
	}

	now, _ := publish("new")
	testhub.Use(t) // a machine with another cache and hub
	if resumed, err := pin(written, first); err != nil || resumed.Digest() != first.Digest() || !strings.Contains(said, "stays at "+old) {
		t.Errorf("resumed: %v; it was said: %s", err, said)
	}
	t.Setenv("HF_ENDPOINT", h.URL)
	if other, err := pin(load(t, "student.init="+now), first); err != nil || other.Digest() == first.Digest() {
		t.Errorf("other weights make the same job: %v", err)
	}
	if _, err := pin(load(t, "teacher.sha256="+oldSum), nil); !errors.Is(err, weights.ErrOther) || !strings.Contains(err.Error(), "teacher.model") {
		t.Errorf("the branch has moved on from the job's SHA-256: %v", err)
	}
	if _, err := pin(load(t, "teacher.model=hf://acme/nett"), nil); err == nil || !strings.Contains(err.Error(), "check the spelling") {
		t.Errorf("a misspelt name: %v", err)
	}
}
