// Package testmodel gives tests small vision transformers, as transformers and timm save them, and what these libraries compute with them.
package testmodel

import (
	"embed"
	"encoding/json"
	"hash/crc32"
	"image"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
)

//go:embed testdata/models.json testdata/outputs.safetensors
var testdata embed.FS

// Model is the content of a model's folder, which a test may change before it is written.
type Model struct {
	Files  map[string]map[string]any // of JSON
	Shapes map[string][]int          // of the tensors
}

func read(t testing.TB, name string) []byte {
	t.Helper()
	data, err := testdata.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// All are the models by their names. They have 24 channels, and take images of 32 pixels in patches of 8.
func All(t testing.TB) (all map[string]Model) {
	t.Helper()
	testfile.JSON(t, read(t, "models.json"), &all)
	return all
}

// Folder writes a model by its name.
func Folder(t testing.TB, name string) string {
	t.Helper()
	return All(t)[name].Write(t)
}

// Reader writes a model with a text tower, with room for long texts and with the tokenizer in a folder.
func Reader(t testing.TB, name, tokenizer string) string {
	t.Helper()
	m := All(t)[name]
	for tensor, shape := range m.Shapes {
		if strings.HasSuffix(tensor, "text_model.embeddings.position_embedding.weight") {
			shape[0] = 32
		}
	}
	return testfile.Copy(t, m.Write(t), tokenizer)
}

// Write returns a new folder with the model.
func (m Model) Write(t testing.TB) string {
	t.Helper()
	folder := t.TempDir()
	data, err := m.Weights().Encode()
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(folder, "model.safetensors"), data)
	for name, keys := range m.Files {
		text, _ := json.Marshal(keys) // they came from JSON
		testfile.Write(t, filepath.Join(folder, name), text)
	}
	return folder
}

// Weights follow from the tensors' names, as in transformers_reference.py.
func (m Model) Weights() *safetensors.File {
	f := &safetensors.File{}
	for _, name := range slices.Sorted(maps.Keys(m.Shapes)) {
		shape, count := m.Shapes[name], 1
		for _, d := range shape {
			count *= d
		}
		values := noise(name, count, 1, 0.5)
		if len(shape) > 1 && strings.HasSuffix(name, "weight") {
			values = noise(name, count, 0, 2/math.Sqrt(float64(count/shape[0])))
		} else if len(shape) > 1 || strings.HasSuffix(name, "bias") {
			values = noise(name, count, 0, 0.5)
		}
		f.Tensors = append(f.Tensors, safetensors.FromFloat32(name, shape, values))
	}
	return f
}

func noise(name string, count int, centre, reach float64) []float32 {
	values := make([]float32, count)
	for i := range values {
		z := uint64(crc32.ChecksumIEEE([]byte(name)))<<32 + uint64(i)
		z = (z ^ z>>30) * 0xBF58476D1CE4E5B9
		z = (z ^ z>>27) * 0x94D049BB133111EB
		values[i] = float32(centre + reach*(float64(z>>40)/(1<<23)-1))
	}
	return values
}

// Pixels are the two prepared images of a size that the Outputs are of.
func Pixels(size int) []float32 { return noise("pixels", 2*size*size*3, 0, 1) }

// Image is the picture of 32 x 24 pixels in which the detectors have looked for the Texts.
func Image() *image.RGBA {
	img := image.NewRGBA(image.Rect(0, 0, 32, 24))
	for i, v := range noise("image", 32*24*3, 127.5, 127.5) {
		img.Pix[i/3*4+i%3], img.Pix[i/3*4+3] = uint8(v), 255
	}
	return img
}

// Outputs are what the model's library computes, by SIZE/OUTPUT. Under "words" are the probabilities of the Texts for each image of 32 pixels. A detector
// has the "logits" of the Texts and the "boxes" for each patch of the Image.
func Outputs(t testing.TB, model string) map[string][]float32 {
	t.Helper()
	f, err := safetensors.Decode(read(t, "outputs.safetensors"))
	if err != nil {
		t.Fatal(err)
	}
	outputs := map[string][]float32{}
	for _, tensor := range f.Tensors {
		if key, ok := strings.CutPrefix(tensor.Name, model+"/"); ok {
			outputs[key], _ = tensor.Float32() // all are
		}
	}
	return outputs
}

// Texts are token ids. 999 ends a text, and SigLIP pads with 1.
var Texts = [][]int{{998, 5, 17, 999}, {998, 400, 3, 77, 21, 8, 999}}

// Distance is the length of the difference of two vectors, as a share of the second one's; +Inf if their lengths differ.
func Distance(got, want []float32) float64 {
	if len(got) != len(want) {
		return math.Inf(1)
	}
	var difference, length float64
	for i, v := range want {
		difference, length = math.Hypot(difference, float64(got[i]-v)), math.Hypot(length, float64(v))
	}
	return difference / length
}
