package setup_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// fromONNX writes a network with more keys in its config.json, and returns its folder and the overrides that make it the student.
func fromONNX(t *testing.T, build func(*testonnx.Builder) []string, keys string) (string, []string) {
	folder, b := t.TempDir(), testonnx.New(1, 17, 0, 3, testonnx.Size, testonnx.Size)
	testfile.Write(t, filepath.Join(folder, "model.onnx"), b.File(build(b)...))
	testfile.Write(t, filepath.Join(folder, "config.json"), []byte(`{"resize": 34, "normalize": {"mean": [0.1, 0.2, 0.3], "std": [1, 1, 1]}, `+keys+"}"))
	return folder, []string{"student.architecture=onnx", "student.width=1", "student.size=30", "student.channels=3", "student.init=" + folder}
}

func TestStudentFromONNX(t *testing.T) {
	const onLogits, classifier = "loss.0.features=logits", 48*10 + 10
	for name, c := range map[string]struct {
		build            func(*testonnx.Builder) []string
		keys, override   string
		outputs, dropped int // dropped: parameters of the file
		keepsInterface   bool
	}{
		"same classes":     {testonnx.ResNet, `"outputs": 10`, onLogits, 10, 0, true},
		"other classes":    {testonnx.ResNet, `"classes": ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"]`, onLogits, 10, classifier, false},
		"first classifier": {testonnx.MobileFace, `"outputs": 0`, onLogits, 10, 0, false},
		"projection":       {testonnx.ResNet, `"outputs": 10`, "student.projection=true", 0, classifier, false},
		"its own features": {testonnx.ResNet, `"outputs": 10`, "student.projection=false", 10, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			folder, overrides := fromONNX(t, c.build, c.keys)
			if c.override != onLogits {
				overrides = append(overrides, "teacher.model="+folder)
			}
			j, err := open(t, append(overrides, c.override)...)
			if err != nil {
				t.Fatal(err)
			}
			got := j.StudentConfig
			if got.Outputs != c.outputs || got.Resize != 34 || got.Normalize.Mean[2] != 0.3 || (j.Student.Graph().Interface != nil) != c.keepsInterface {
				t.Errorf("got %+v", got)
			}
			s, err := j.FirstWeights(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			file, err := trained.Open(t.Context(), folder, weights.Options{})
			if err == nil {
				file, err = file.Folded()
			}
			if err != nil {
				t.Fatal(err)
			}
			want, kept := file.State.Params, len(file.State.Params)-c.dropped
			if !slices.Equal(s.Params[:kept], want[:kept]) || c.dropped > 0 && s.Params[kept] == want[kept] {
				t.Errorf("the student does not start with exactly the first %d of the file's parameters", kept)
			}
		})
	}
}

func TestStudentFromONNXIsChecked(t *testing.T) {
	_, overrides := fromONNX(t, testonnx.Face, `"outputs": 0`)
	bounded, _ := fromONNX(t, func(b *testonnx.Builder) []string { return []string{b.Op("Tanh", testonnx.ResNet(b)[0])} }, `"outputs": 0`)
	for override, want := range map[string]string{
		"student.size=60": "set student.size to 30", "student.channels=1": "the network takes 3", "student.freeze=3": "has 3 stages",
		"student.init=" + bounded: `no backward pass for "tanh"`,
	} {
		if _, err := open(t, append(overrides, override)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", override, err, want)
		}
	}
}
