//go:build slow

package trained_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/net/nn"
	"pupil/internal/net/onnxfile"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/worker/export"
)

// A student that has not been trained computes what its file does, also after it has been saved, and its export takes that file's place.
func TestFoldedTakesTheFilesPlace(t *testing.T) {
	for name, folder := range foldable(t) {
		t.Run(name, func(t *testing.T) {
			original, m, saved := mustOpen(t, folder, weights.Options{}), mustFold(t, folder), t.TempDir()
			check(t, nn.SaveFolder(t.Context(), testbucket.Folder(t, saved), m.Network, m.State, m.Config, nil))
			student := mustOpen(t, saved, weights.Options{})
			data, err := export.ONNX(student.Network, student.State, exportConfig(student))
			check(t, err)
			file := filepath.Join(folder, "model.onnx")
			before, err := onnxfile.Decode(testfile.Read(t, file), func(name string) ([]byte, error) { return os.ReadFile(filepath.Join(folder, name)) })
			check(t, err)
			after, err := onnxfile.Decode(data, nil)
			check(t, err)
			if !reflect.DeepEqual(after.Inputs, before.Inputs) || !reflect.DeepEqual(after.Outputs, before.Outputs) {
				t.Errorf("the export has other inputs or outputs; notes: %q", m.Notes)
			}
			want := outputsOf(t, original.Network, original.State, false)
			replaced := folderWith(t, map[string][]byte{"model.onnx": data, "config.json": testfile.Read(t, filepath.Join(folder, "config.json"))})
			all := map[string]*trained.Model{"saved": student, "exported": mustOpen(t, replaced, weights.Options{}), "folded again": mustFold(t, replaced)}
			if strings.Contains(name, "face") {
				all["without config.json"] = mustOpen(t, folderWith(t, map[string][]byte{"model.onnx": data}), weights.Options{})
			}
			for stage, other := range all {
				if got := outputsOf(t, other.Network, other.State, false); !alike(got, want) {
					t.Errorf("%s: got %v, want %v", stage, got, want)
				}
				if other.Config.Config = original.Config.Config; !reflect.DeepEqual(other.Config, original.Config) {
					t.Errorf("%s: got %+v, want %+v", stage, other.Config, original.Config)
				}
			}
		})
	}
}
