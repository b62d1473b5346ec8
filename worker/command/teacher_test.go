package command

import (
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/task/boxes"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/storage/safetensors"
)

// reader is a small CLIP or SigLIP with a tokenizer.
func reader(t *testing.T, kind string) string {
	t.Helper()
	return testmodel.Reader(t, kind, "../../internal/zoo/tokenizer/testdata/"+kind)
}

// probabilities are those of the classes for one image.
func probabilities(t *testing.T, args ...string) map[string]float64 {
	t.Helper()
	line, _, err := perform(classifyCommand(), square(t, 3), append(args, "-", "--json")...)
	var c classified
	if err == nil {
		err = json.Unmarshal([]byte(line), &c)
	}
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]float64{}
	for _, guess := range c.Classes {
		all[guess.Class] = guess.Probability
	}
	return all
}

func TestPredictBoxesByWords(t *testing.T) {
	model, guessed := testmodel.Reader(t, "owlvit", "../../internal/zoo/tokenizer/testdata/clip"), t.TempDir()
	photo := filepath.Join(t.TempDir(), "new.png")
	testfile.Write(t, photo, testfile.PNG(t, testmodel.Image()))
	find := func(args ...string) (p boxes.Prediction) {
		line, _, err := perform(predictCommand(), nil, append([]string{model, photo, "--json"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		testfile.JSON(t, []byte(line), &p)
		return p
	}
	plain := find("--classes", "cat", "--yolo", guessed)
	if lines := strings.Count(string(testfile.Read(t, filepath.Join(guessed, "new.txt"))), "\n"); lines == 0 || lines != plain.Counts["cat"] {
		t.Fatalf("%d lines for %+v", lines, plain)
	}
	if described := find("--classes", "pet=cat"); described.Counts["pet"] != plain.Counts["cat"] || described.Boxes[0].Score != plain.Boxes[0].Score {
		t.Errorf("with a description %+v, without %+v", described, plain)
	}
	if best := find("--classes", "cat", "--threshold", fmt.Sprint(plain.Boxes[0].Score)); len(best.Boxes) != 1 {
		t.Errorf("%+v", best)
	}
	for want, args := range map[string][]string{"name the objects to find": {model, photo}, "give 2 to": {reader(t, "clip"), photo, "--classes", "cat"}} {
		if _, _, err := perform(predictCommand(), nil, args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", args, err)
		}
	}
}

func TestClassifyByWords(t *testing.T) {
	for _, kind := range []string{"siglip", "clip"} {
		model := reader(t, kind)
		got := probabilities(t, model, "--classes", `cat, red_fox,"a-b, c"`, "--prompt", "the {}")
		if sum := got["cat"] + got["red_fox"] + got["a-b, c"]; math.Abs(sum-1) > 1e-9 || got["cat"] == got["red_fox"] {
			t.Errorf("%s: %v", kind, got)
		}
		same := probabilities(t, model, "--classes", `"the a b, c",the red fox`, "--classes", "the cat", "--prompt", "{}", "--prompt", "{}", "--threads", "1")
		if math.Abs(same["the red fox"]-got["red_fox"]) > 1e-6 {
			t.Errorf("%s: the same texts give %v and %v", kind, got, same)
		}
		described := probabilities(t, model, "--classes", `animal=cat|red fox,"a-b, c"`, "--prompt", "the {}")
		if best := max(got["cat"], got["red_fox"]); math.Abs(described["animal"]-best/(best+got["a-b, c"])) > 1e-6 {
			t.Errorf("%s: with descriptions %v, without %v", kind, described, got)
		}
	}
}

func TestTeachersRefuse(t *testing.T) {
	siglip, dino, broken := reader(t, "siglip"), testmodel.Folder(t, "dinov2"), testmodel.Folder(t, "vit")
	weights := testmodel.All(t)["vit"].Weights()
	for i, tensor := range weights.Tensors {
		if tensor.Name == "layernorm.bias" {
			values := make([]float32, 24)
			values[5] = float32(math.NaN())
			weights.Tensors[i] = safetensors.FromFloat32(tensor.Name, tensor.Shape, values)
		}
	}
	data, err := weights.Encode()
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(broken, "model.safetensors"), data)
	cut := testmodel.Folder(t, "vit")
	testfile.Write(t, filepath.Join(cut, "model.safetensors"), data[:len(data)-100])
	out := filepath.Join(t.TempDir(), "out")
	for _, c := range []struct {
		command func() *cobra.Command
		args    []string
		want    string
	}{
		{classifyCommand, []string{siglip, "-"}, "name the classes with --classes"},
		{classifyCommand, []string{siglip, "-", "--classes", "cat"}, "give 2 to"},
		{classifyCommand, []string{siglip, "-", "--classes", "cat,,dog"}, "class 2"},
		{classifyCommand, []string{siglip, "-", "--classes", "cat,Cat!"}, "the same text"},
		{classifyCommand, []string{siglip, "-", "--classes", "cat," + strings.Repeat("dog ", 40)}, "reads at most 32"},
		{classifyCommand, []string{siglip, "-", "--classes", "cat,dog", "--prompt", "a pet"}, "contain {} exactly once"},
		{classifyCommand, []string{siglip, "-", "--classes", "cat,dog", "--head", "own"}, "use only one"},
		{classifyCommand, []string{siglip, "-", "--prompt", "a {}"}, "requires --classes"},
		{classifyCommand, []string{testmodel.Folder(t, "siglip"), "-", "--classes", "cat,dog"}, "tokenizer"},
		{classifyCommand, []string{dino, "-", "--classes", "cat,dog"}, "this dinov2 has no text tower"},
		{extractCommand, []string{dino, "-", "--size", "30"}, "use 24 or 32"},
		{extractCommand, []string{dino, "-", "--size", "0"}, "--size"},
		{extractCommand, []string{broken, "-"}, "model.safetensors: tensor norm.bias has the value NaN"},
		{extractCommand, []string{cut, "-"}, "model.safetensors: not a valid safetensors file"},
		{exportCommand, []string{dino, "--for", "tflite", "--out", out + ".tflite"}, "train a student"},
		{exportCommand, []string{dino, "--for", "opencv", "--out", out + ".onnx"}, "train a student"},
		{exportCommand, []string{dino, "--for", "browser", "--out", out}, "train a student"},
	} {
		if _, _, err := perform(c.command(), square(t, 3), c.args...); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: want %q, got %v", c.args[1:], c.want, err)
		}
	}
}

// A head remembers the size that it was fitted at.
func TestHeadKeepsItsSize(t *testing.T) {
	model := filepath.Join(t.TempDir(), "model")
	if _, _, err := perform(fitHeadCommand(), nil, testmodel.Folder(t, "dinov2"), corners(t), "--size", "48", "--out", model); err != nil {
		t.Fatal(err)
	}
	if given, found := probabilities(t, model, "--size", "48"), probabilities(t, model); given["near"] != found["near"] || given["near"] < 0.5 {
		t.Errorf("%v with --size, %v without", given, found)
	}
	for _, size := range []string{"32", "40"} {
		if _, _, err := perform(classifyCommand(), square(t, 3), model, "-", "--size", size); err == nil || !strings.Contains(err.Error(), "48 pixels") {
			t.Errorf("at %s pixels: %v", size, err)
		}
	}
	if _, _, err := perform(fitHeadCommand(), nil, model, corners(t), "--replace", "--size", "32"); err != nil {
		t.Fatal(err)
	}
	if _, _, err := perform(classifyCommand(), square(t, 3), model, "-", "--size", "48"); err == nil || !strings.Contains(err.Error(), "own input size") {
		t.Error(err)
	}
}

func TestImageNetClasses(t *testing.T) {
	got := probabilities(t, testmodel.Folder(t, "vit_small_patch16_224"), "--top", "1000")
	if len(got) != 1000 || got["tench, Tinca tinca"] == 0 || got["crane (bird)"] == 0 {
		t.Errorf("%d classes", len(got))
	}
}

// What export writes as safetensors opens as the same network, and inspect describes it.
func TestTeacherExportedAndInspected(t *testing.T) {
	model, file := testmodel.Folder(t, "dinov2-registers"), filepath.Join(t.TempDir(), "teacher.safetensors")
	if _, _, err := perform(exportCommand(), nil, model, "--out", file); err != nil {
		t.Fatal(err)
	}
	if got, want := probabilities(t, file), probabilities(t, model); got["red fox"] != want["red fox"] || want["red fox"] == 0 {
		t.Errorf("%v, want %v", got, want)
	}
	text, _, err := perform(inspectCommand(), nil, file)
	if err != nil || !strings.Contains(text, "dinov2, 2 blocks of width 24 with 2 heads, patches of 8 pixels") || !strings.Contains(text, "1 x 21 x 24") {
		t.Errorf("%s, %v", text, err)
	}
}
