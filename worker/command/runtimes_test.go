//go:build runtimes

package command

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"math"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
)

// runtimeImage is a JPEG of some size.
func runtimeImage(t *testing.T, width, height int) []byte {
	t.Helper()
	img, err := augment.Decode(read(t, "../../augment/testdata/photo.jpg"), 3)
	var file bytes.Buffer
	if err != nil || jpeg.Encode(&file, img.Drawn(width, height), &jpeg.Options{Quality: 95}) != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// prepared is the example's teacher with more keys in its config.json.
func prepared(t *testing.T, keys string) string {
	t.Helper()
	config := filepath.Join(copied(t), "config.json")
	testfile.Write(t, config, bytes.Replace(read(t, config), []byte("{"), []byte("{"+keys+","), 1))
	return filepath.Dir(config)
}

// inColour is an untrained network for images of 64 pixels in RGB.
func inColour(t *testing.T) string {
	t.Helper()
	n, err := nn.New(arch.Config{Architecture: "plain8", Width: 1, Outputs: 3, Size: 64, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 1)
	weights, err := n.Export(s).Encode()
	if err != nil {
		t.Fatal(err)
	}
	return album(t, map[string][]byte{"model.safetensors": weights, "config.json": []byte(`{"architecture": "plain8", "width": 1, "outputs": 3, "size": 64, "channels": 3,
		"classes": ["1 car", "größer", "zu \"klein\""], "normalize": {"mean": [0.6, 0.4, 0.2], "std": [0.01, 0.02, 0.03]}}`)})
}

// inMediaPipe classifies an image that has the network's size.
const inMediaPipe = `
import mediapipe as mp
with mp.tasks.vision.ImageClassifier.create_from_model_path("model.tflite") as classifier:
    best = classifier.classify(mp.Image.create_from_file("image.jpg")).classifications[0].categories[0]
print(best.category_name, best.score)
`

// agrees runs Python in a folder with image.jpg. It must print the class and the probability that classify gives.
func agrees(t *testing.T, folder, code string, image []byte, tolerance float64, classify ...string) {
	t.Helper()
	line, _, err := perform(classifyCommand(), image, append(classify, "-", "--json")...)
	if err != nil {
		t.Fatal(err)
	}
	var want classified
	testfile.JSON(t, []byte(line), &want)
	testfile.Write(t, filepath.Join(folder, "image.jpg"), image)
	out, best := python(t, folder, code), want.Classes[0]
	got, err := strconv.ParseFloat(strings.TrimPrefix(out, best.Class+" "), 64)
	if t.Logf("%s, want %v", out, best); err != nil || math.Abs(got-best.Probability) > tolerance {
		t.Errorf("%s\nprints %q, want %v", code, out, best)
	}
}

func python(t *testing.T, folder, code string) string {
	t.Helper()
	environment, err := exec.CommandContext(t.Context(), "../../.ci/pinned", "runtimes").Output()
	if err != nil {
		t.Fatal(err)
	}
	var messages bytes.Buffer
	cmd := exec.CommandContext(t.Context(), filepath.Join(strings.TrimSpace(string(environment)), "bin", "python"), "-c", code)
	cmd.Dir, cmd.Stderr = folder, &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s\n%v: %s", code, err, &messages)
	}
	return strings.TrimSpace(string(out))
}

func TestRuntimesByUsage(t *testing.T) {
	for name, model := range map[string]string{
		"centre": teacher, "colour": inColour(t), "whole": prepared(t, `"resize": 28, "crop": "squash"`),
		"resized": prepared(t, `"resize": 40, "interpolation": "bicubic"`), "squashed and cut": prepared(t, `"resize": 40, "crop": "squash"`),
		"rounded down": prepared(t, `"resize": 31, "crop": "floor"`),
	} {
		for target, file := range map[string]string{"": "it's.onnx", "opencv": "s.onnx", "onnxruntime": "s.onnx", "tflite": "model.tflite"} {
			t.Run(name+" for "+target, func(t *testing.T) {
				folder := t.TempDir()
				args := []string{model, "--for", target, "--out", filepath.Join(folder, file)}
				agrees(t, folder, exportOf(t, args...).Usage, runtimeImage(t, 400, 200), 0.005, model)
				if out := python(t, folder, exportOf(t, append(args, "--head", "none")...).Usage); !strings.HasPrefix(out, "[") {
					t.Errorf("features: %s", out)
				}
			})
		}
	}
	folder := t.TempDir()
	if out := python(t, folder, exportOf(t, teacher, "--out", filepath.Join(folder, "s.safetensors")).Usage); !strings.Contains(out, "tensors; the largest centred square") {
		t.Error(out)
	}
}

func TestRuntimesWithTones(t *testing.T) {
	drawing, deep := image.NewNRGBA(image.Rect(0, 0, 28, 28)), image.NewGray16(image.Rect(0, 0, 28, 28))
	for i := range 28 * 28 {
		x, y := i%28, i/28
		drawing.SetNRGBA(x, y, color.NRGBA{A: uint8(9 * max(x, y))})
		deep.SetGray16(x, y, color.Gray16{uint16(100 + 4*x*y)})
	}
	model := prepared(t, `"background": "white", "levels": [100, 3000]`)
	for target, file := range map[string]string{"": "s.onnx", "opencv": "s.onnx", "tflite": "model.tflite"} {
		folder := t.TempDir()
		usage := exportOf(t, model, "--for", target, "--out", filepath.Join(folder, file)).Usage
		for _, img := range []image.Image{drawing, deep} {
			agrees(t, folder, usage, testfile.PNG(t, img), 0.001, model)
		}
	}
}

func TestRuntimesMediaPipe(t *testing.T) {
	for model, image := range map[string][]byte{inColour(t): runtimeImage(t, 64, 64), teacher: photograph(t, 28, 28)} { // the teacher takes grey
		for _, precision := range []string{"float32", "float16", "int8"} {
			folder := album(t, map[string][]byte{"image.jpg": image})
			exportOf(t, model, "--for", "android", "--precision", precision, "--images", folder, "--out", filepath.Join(folder, "model.tflite"))
			agrees(t, folder, inMediaPipe, image, 0.02, model)
		}
	}
}

// embedded follows the usage of a TFLite file of features, and prints their cosine with those of MediaPipe.
const embedded = `
import mediapipe as mp
with mp.tasks.vision.ImageEmbedder.create_from_model_path("phone.tflite") as embedder:
    theirs = embedder.embed(mp.Image.create_from_file("image.jpg")).embeddings[0].embedding
print(f"{features @ theirs / np.linalg.norm(features) / np.linalg.norm(theirs):.3f}")
`

func TestRuntimesMediaPipeEmbeds(t *testing.T) {
	folder := album(t, map[string][]byte{"image.jpg": runtimeImage(t, 28, 28)})
	exportOf(t, teacher, "--for", "android", "--head", "none", "--out", filepath.Join(folder, "phone.tflite"))
	usage := exportOf(t, teacher, "--for", "tflite", "--head", "none", "--out", filepath.Join(folder, "grey.tflite")).Usage
	if out := python(t, folder, usage+embedded); !strings.HasSuffix(out, "\n1.000") {
		t.Errorf("the features, and their cosine: %s", out)
	}
}

func TestRuntimesTargets(t *testing.T) {
	tagger, _ := headFor(t, "tags")
	estimator, _ := headFor(t, "number")
	image := square(t, 2)
	tags, number := answerOf(t, image, tagger), answerOf(t, image, estimator)
	for target, file := range map[string]string{"": "s.onnx", "opencv": "s.onnx", "tflite": "model.tflite"} {
		run := func(model string) string {
			folder := album(t, map[string][]byte{"image.jpg": image})
			return python(t, folder, exportOf(t, model, "--for", target, "--out", filepath.Join(folder, file)).Usage)
		}
		var got answer
		var score float64
		if _, err := fmt.Sscanf(run(tagger), "{'high': %g}", &score); err != nil || math.Abs(score-tags.Scores["high"]) > 1e-3 {
			t.Errorf("for %q: score %v, want %v: %v", target, score, tags, err)
		}
		_, err := fmt.Sscan(run(estimator), &got.Value, &got.Range[0], &got.Range[1])
		if err != nil || max(math.Abs(got.Value-number.Value), math.Abs(got.Range[0]-number.Range[0]), math.Abs(got.Range[1]-number.Range[1])) > 5 {
			t.Errorf("for %q: %v, want %v: %v", target, got, number, err)
		}
	}
}
