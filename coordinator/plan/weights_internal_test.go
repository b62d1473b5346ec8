package plan

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
)

// TestWeightsAreCopied: the job's folder has the same model under a relative path, and a student takes its history along.
func TestWeightsAreCopied(t *testing.T) {
	const teacher = "../../deploy/examples/fashion-teacher"
	run := t.TempDir()
	studentWith(t, run, learned.History{Images: learned.Images{1}})
	for address, want := range map[string]string{
		teacher: "t", teacher + "/model.safetensors": "t/model.safetensors", run: "t",
	} {
		m := newStages(t, Config{})
		model, err := m.models.open(t.Context(), "--teacher", address, "t")
		if err != nil || model.Location != want {
			t.Fatalf("%s: %+v, %v", address, model, err)
		}
		original, err := lookup.Open(t.Context(), address, weights.Options{})
		if err != nil {
			t.Fatal(err)
		}
		copied, err := lookup.Open(t.Context(), m.work.place(model), weights.Options{})
		if err != nil || copied.Digest != original.Digest || copied.Config.Size != 28 {
			t.Errorf("%s: the copy is another model: %v", address, err)
		}
		if h, err := learned.Open(t.Context(), m.work.place(model)); err != nil || (len(h.Images) == 1) != (address == run) {
			t.Errorf("%s: the history is %v: %v", address, h, err)
		}
	}
}

// TestHubModelsArePinned: the job names commit, SHA-256 and licence, and the user is told the licence once.
func TestHubModelsArePinned(t *testing.T) {
	files := map[string][]byte{}
	for _, name := range []string{weights.ConfigFile, "model.safetensors"} {
		files[name] = testfile.Read(t, "../../deploy/examples/fashion-teacher/"+name)
	}
	pinned := "hf://acme/net@" + testhub.Use(t).Publish("acme/net", testhub.Model{Files: files, Licence: "mit"})
	sum := fmt.Sprintf("%x", sha256.Sum256(files["model.safetensors"]))
	m := newStages(t, Config{})
	w := recipe.Requirements{Name: "a", Train: "train", Pictures: recipe.Pictures{Train: 500, Classes: []int{250, 250}, Side: 28, Channels: 1}}
	for _, model := range []**recipe.Model{&w.Teacher, &w.Start} {
		var err error
		m.notices = nil
		if *model, err = m.models.open(t.Context(), "--flag", "hf://acme/net", "t"); err != nil || strings.Count(m.said(), "the licence of acme/net is mit") != 1 {
			t.Fatalf("%v; it was said: %s", err, m.said())
		}
	}
	w.Start.Mean, w.Start.Std = nil, nil
	r, err := recipe.Choose(w)
	if err == nil {
		_, err = m.write(m.count().d, r)
	}
	if err != nil {
		t.Fatal(err)
	}
	file := m.work.path(File)
	s, err := job.Load(file, nil)
	if text := string(testfile.Read(t, file)); err != nil || s.Teacher.Model != pinned || s.Teacher.SHA256 != sum || s.Student.Init != pinned ||
		s.Student.InitSHA256 != sum || !strings.Contains(text, "licence: mit") {
		t.Errorf("%v:\n%s", err, text)
	}
	for address, want := range map[string]string{"runs/one": "no weights in runs/one", "timm/one": "no such file or folder", "hf://acme/nett": "spelling", "hf://net": "owner"} {
		if _, err := m.models.open(t.Context(), "--flag", address, "t"); !errors.Is(err, usage.Err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", address, err)
		}
	}
}
