package relocate_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/internal/relocate"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
)

func TestCopy(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	m := relocate.Move{From: system.FileURL(from), To: system.FileURL(to)}
	spec := &job.Spec{Teacher: &job.Teacher{Model: "hf://owner/name", Store: m.From + "/features"}}
	spec.Dataset.Train, spec.Dataset.Test, spec.Student.Init = m.From+"/@inputs/a", m.From+"-other/test", m.From+"/@inputs/b/model.safetensors"
	record := func(folder string, created time.Time) {
		data, err := json.Marshal(wire.Record{Digest: spec.Digest(), Created: created, Spec: spec, Models: wire.Models{Teacher: m.From + "/@inputs/c"}})
		if err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, filepath.Join(folder, "one", wire.RecordName), data)
	}
	copyAll := func() (relocate.Progress, error) {
		return m.Copy(t.Context(), func(key string) bool { return key != "secret" }, func(relocate.Progress) {})
	}
	record(from, time.Unix(1, 0))
	testfile.Write(t, filepath.Join(from, "secret"), nil)
	for folder, text := range map[string]string{to: "old", from: "new"} { // as after an interrupted move, and more training
		testfile.Write(t, filepath.Join(folder, "one", "weights"), []byte(text))
	}
	if err := os.Chtimes(filepath.Join(to, "one", "weights"), time.Time{}, time.Unix(2, 0)); err != nil {
		t.Fatal(err)
	}
	summary := func(root string) string {
		return `{"folder": "` + root + `/one", "student": "` + root + `/one/student"}`
	}
	testfile.Write(t, filepath.Join(from, "one", wire.SummaryName), []byte(summary(m.From)))
	for range 2 {
		if p, err := copyAll(); err != nil || p.Files != 3 || p.Private != 1 {
			t.Fatalf("%+v, %v", p, err)
		}
	}
	r, err := wire.DecodeRecord(testfile.Read(t, filepath.Join(to, "one", wire.RecordName)))
	if err != nil {
		t.Fatal(err)
	}
	got := []string{r.Spec.Dataset.Train, r.Spec.Dataset.Test, r.Spec.Student.Init, r.Spec.Teacher.Model, r.Spec.Teacher.Store, r.Models.Teacher}
	want := "TO/@inputs/a FROM-other/test TO/@inputs/b/model.safetensors hf://owner/name TO/features TO/@inputs/c"
	if text := strings.NewReplacer(m.From, "FROM", m.To, "TO").Replace(strings.Join(got, " ")); text != want || r.Spec.Digest() != r.Digest {
		t.Errorf("the record names %s, or has another digest", text)
	}
	if got := string(testfile.Read(t, filepath.Join(to, "one", "weights"))); got != "new" {
		t.Errorf("the weights are the %s ones", got)
	}
	if got := string(testfile.Read(t, filepath.Join(to, "one", wire.SummaryName))); got != summary(m.To) {
		t.Errorf("the summary is %s", got)
	}

	record(to, time.Unix(3, 0))
	if _, err := copyAll(); err == nil || !strings.Contains(err.Error(), "already has another run called one") {
		t.Errorf("over another cluster's run: %v", err)
	}
}
