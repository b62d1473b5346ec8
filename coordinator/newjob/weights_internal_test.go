package newjob

import (
	"os"
	"path/filepath"
	"testing"

	"pupil/coordinator/wire"
	"pupil/internal/tools/testfile"
	"pupil/storage/weights"
)

// TestWeightsAreCopied: the job's folder has the same model under a relative path, and a student keeps its run's record.
func TestWeightsAreCopied(t *testing.T) {
	const teacher = "../../deploy/examples/fashion-teacher"
	run := t.TempDir()
	if err := os.CopyFS(filepath.Join(run, wire.StudentFolder), os.DirFS(teacher)); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(run, wire.RecordName), testfile.Read(t, "../../internal/tools/testcluster/testdata/released/890fa17/run/"+wire.RecordName))
	for address, want := range map[string]string{
		teacher: "t", teacher + "/model.safetensors": "t/model.safetensors", filepath.Join(run, wire.StudentFolder): "t/student",
	} {
		m := &maker{Config: Config{Notice: func(string) {}, Progress: func(string, string) Progress { return noProgress{} }}, work: t.TempDir()}
		model, err := m.open(t.Context(), "--teacher", address, "t")
		if err != nil || model.Location != want {
			t.Fatalf("%s: %+v, %v", address, model, err)
		}
		original, err := weights.Open(t.Context(), address, weights.Options{})
		if err != nil {
			t.Fatal(err)
		}
		copied, err := weights.Open(t.Context(), m.place(model), weights.Options{})
		if err != nil || copied.Digest != original.Digest || copied.Config.Size != 28 {
			t.Errorf("%s: the copy is another model: %v", address, err)
		}
		if record, err := recordOf(t.Context(), m.place(model)); err != nil || (record != nil) != (want == "t/student") {
			t.Errorf("%s: the record is %v: %v", address, record, err)
		}
	}
}
