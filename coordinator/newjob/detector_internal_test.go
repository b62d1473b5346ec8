package newjob

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/storage/safetensors"
)

// garden has four images without labels in train, and two annotated ones in test.
func garden(t *testing.T) string {
	folder := t.TempDir()
	for i := range 6 {
		img, place := testmodel.Image(), "train"
		if img.Pix = slices.Concat(img.Pix[400*i:], img.Pix[:400*i]); i >= 4 {
			place = "test/images"
			testfile.Write(t, filepath.Join(folder, "test/labels", fmt.Sprint(i, ".txt")), []byte("0 0.5 0.5 0.4 0.4\n"))
		}
		testfile.Write(t, filepath.Join(folder, place, fmt.Sprint(i, ".png")), testfile.PNG(t, img))
	}
	testfile.Write(t, filepath.Join(folder, "test/classes.txt"), []byte("cat\n"))
	return folder
}

// With words, the only annotations may be those of the test split, and they must not be trained on.
func TestWordsKeepTheTestSplit(t *testing.T) {
	w := packed(t, Config{Pictures: garden(t), Task: "boxes", Classes: []string{"cat"}}).d.requirements()
	if p := w.Pictures; p.Train != 4 || p.Targets != 0 || p.Held != 2 || !w.Sealed {
		t.Errorf("%+v", p)
	}
}

func TestWordsThatCannotTeach(t *testing.T) {
	blind := testmodel.Reader(t, "owlvit", "../../internal/models/tokenizer/testdata/clip")
	file := filepath.Join(blind, "model.safetensors")
	weights, err := safetensors.Decode(testfile.Read(t, file))
	if err != nil {
		t.Fatal(err)
	}
	for i, tensor := range weights.Tensors {
		if bias := map[string]float32{"class_head.logit_shift.bias": -20, "class_head.logit_scale.bias": 20}[tensor.Name]; bias != 0 {
			weights.Tensors[i] = safetensors.FromFloat32(tensor.Name, tensor.Shape, []float32{bias})
		}
	}
	data, err := weights.Encode()
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, file, data)
	for teacher, want := range map[string]string{
		blind: "the teacher does not see cat in 4 images; annotate it", None: "no annotation shows cat", testmodel.Folder(t, "dinov2"): "no annotation shows cat",
	} {
		c := Config{Pictures: garden(t), Folder: filepath.Join(t.TempDir(), "job"), Task: "boxes", Classes: []string{"cat"}, Teacher: teacher, Start: None, Minutes: 10}
		if _, err := Make(t.Context(), newStages(t, c).Config); !errors.Is(err, ErrUsage) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
