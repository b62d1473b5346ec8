package command

import (
	"fmt"
	"image"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/argument"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
)

// clothes is a folder of the example's test images of some classes: of each so many, from a number on.
func clothes(t testing.TB, first, count int, classes ...string) string {
	t.Helper()
	set, err := argument.Open(t.Context(), []string{test}, nil)
	if err != nil {
		t.Fatal(err)
	}
	files, numbers := map[string][]byte{}, map[int]int{}
	for item, err := range set.As(classes).All(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		n := numbers[item.Label]
		if numbers[item.Label]++; item.Label >= 0 && n >= first && n < first+count {
			if files[fmt.Sprintf("%s/%d.png", classes[item.Label], n)], err = item.Read(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	return album(t, files)
}

func static(t testing.TB) []byte {
	t.Helper()
	img, r := image.NewGray(image.Rect(0, 0, 28, 28)), random.New(random.PurposeTest, 4)
	for i := range img.Pix {
		img.Pix[i] = byte(r.IntN(256))
	}
	return testfile.PNG(t, img)
}

// shoeModel has a head that knows two kinds of shoes.
func shoeModel(t *testing.T) string {
	t.Helper()
	model := copied(t)
	if err := fails(fitHeadCommand(), model, clothes(t, 0, 50, "Sandal", "Sneaker"), "--c", "1"); err != nil {
		t.Fatal(err)
	}
	return model
}

// The detector of a student's own classifier is a file next to it, which counts for that student only.
func TestOwnDetector(t *testing.T) {
	modelFolder := copied(t)
	m, err := inference.Open(t.Context(), modelFolder)
	if err != nil {
		t.Fatal(err)
	}
	d := novelty.Detector{Width: m.Network.Features(), Basis: make([]float32, m.Network.Features()), Limit: 1e-3}
	for digest, refuses := range map[string]bool{m.Digest: true, "another": false} {
		f := &safetensors.File{Metadata: map[string]string{"student": digest}}
		d.Put(f)
		if err := safetensors.Put(t.Context(), m.Folder, model.NoveltyFile, f); err != nil {
			t.Fatal(err)
		}
		if text, _, err := perform(classifyCommand(), static(t), modelFolder, "-"); err != nil || strings.Contains(text, "none of these?") != refuses {
			t.Errorf("of %s: %q, %v", digest, text, err)
		}
	}
	testfile.Write(t, filepath.Join(modelFolder, model.NoveltyFile), []byte("damaged"))
	if _, _, err := perform(classifyCommand(), static(t), modelFolder, "-"); err == nil || !strings.Contains(err.Error(), "remove it") {
		t.Errorf("got %v", err)
	}
}

// Each export says that a student sees the whole image, in the words of its reader.
func TestExportSquashed(t *testing.T) {
	model, folder := t.TempDir(), t.TempDir()
	c := nn.ModelConfig{Architecture: "plain8", Width: 0.25, Outputs: 2, Size: 32, Channels: 3, Classes: []string{"a", "b"}, Resize: 32, Crop: "squash"}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	if err := nn.SaveFolder(t.Context(), testbucket.Folder(t, model), n, n.NewState(), c, nil); err != nil {
		t.Fatal(err)
	}
	const whole = "the whole picture, both sides resized to size"
	for _, v := range []struct{ target, out, file, want string }{
		{"", "a.onnx", "", whole},
		{"", "a.safetensors", "", whole},
		{"opencv", "b.onnx", "", whole},
		{"onnxruntime", "c.onnx", "", whole},
		{"tflite", "d.tflite", "", whole},
		{"photoprism", "e.onnx", "", "stretch"},
		{"browser", "page", "model.js", `"crop":"squash"`},
	} {
		text, _, err := perform(exportCommand(), nil, model, "--for", v.target, "--out", filepath.Join(folder, v.out))
		if err != nil || strings.Contains(text, "do not crop") == (v.target == "browser") {
			t.Fatalf("%s: %q, %v", v.out, text, err)
		}
		data := string(read(t, filepath.Join(folder, v.out, v.file)))
		if !strings.Contains(data, v.want) || strings.Contains(data, "centred") || strings.Contains(data, "center-crop") || strings.Contains(data, "short_edge") {
			t.Errorf("%s does not say %q, or speaks of a crop", v.out, v.want)
		}
	}
}

func TestThresholdSaysThatItReplacesNovelty(t *testing.T) {
	_, said, err := perform(classifyCommand(), static(t), shoeModel(t), "-", "--threshold", "0.5")
	if err != nil || !strings.Contains(said, "add --max-novelty 1") {
		t.Errorf("%q, %v", said, err)
	}
}
