package command

import (
	"bytes"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testfile"
)

// copyTeacher puts the example's teacher into a folder, with a replacement in its config.json.
func copyTeacher(t *testing.T, folder, old, with string) {
	t.Helper()
	testfile.Write(t, filepath.Join(folder, "model.safetensors"), testfile.Read(t, filepath.Join(teacher, "model.safetensors")))
	testfile.Write(t, filepath.Join(folder, "config.json"), bytes.Replace(testfile.Read(t, filepath.Join(teacher, "config.json")), []byte(old), []byte(with), 1))
}

// TestRunFolder: a run's folder stands for its best model, whatever else it has.
func TestRunFolder(t *testing.T) {
	t.Parallel()
	run, photos := t.TempDir(), clothes(t, 0, 1, "Coat")
	for _, name := range []string{"run.json", "answers.safetensors", "model.onnx"} {
		testfile.Write(t, filepath.Join(run, name), []byte("{}"))
	}
	failsWith(t, fails(classifyCommand(), run, photos), "has no student yet")
	for _, folder := range []string{"student", "best"} {
		copyTeacher(t, filepath.Join(run, folder), `"Coat"`, `"`+folder+`"`)
		if all, _ := predictionsOf(t, run, filepath.Join(photos, "**"), "--top=10"); len(all) != 1 || all[0].Classes[0].Class != folder {
			t.Errorf("with %s: %+v", folder, all)
		}
	}
}

func TestNewerModel(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	copyTeacher(t, folder, `"architecture": "`, `"version": 7, "architecture": "future_`)
	testfile.Write(t, filepath.Join(folder, "model.safetensors"), []byte("in a new format"))
	failsWith(t, fails(classifyCommand(), folder, clothes(t, 0, 1, "Coat")), "version 7 is from a newer build")
}
