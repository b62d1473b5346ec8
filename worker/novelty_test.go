package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/app/exporter"
	"pupil/internal/base/random"
	"pupil/internal/novelty"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
	"pupil/worker/nn"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// clothes is a folder of the example's test images of some classes: of each so many, from a number on.
func clothes(t testing.TB, first, count int, classes ...string) string {
	t.Helper()
	set, err := images.Open(t.Context(), []string{test}, nil)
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

func TestNoneOfThese(t *testing.T) {
	model, shoes, others := shoeModel(t), clothes(t, 50, 30, "Sandal", "Sneaker"), clothes(t, 0, 20, "Trouser", "Coat", "Dress")
	for _, c := range []struct {
		args        []string
		least, most int // of 60
	}{
		{[]string{shoes}, 0, 8},
		{[]string{others}, 58, 60},
		{[]string{others, "--max-novelty", "1000"}, 0, 0},
		{[]string{others, "--threshold", "0"}, 0, 0},
		{[]string{others, "--threshold", "0", "--max-novelty", "1"}, 58, 60},
		{[]string{others, "--head", "own"}, 0, 0}, // which has no detector, and knows them
	} {
		text, _, err := perform(classifyCommand(), nil, append([]string{model}, c.args...)...)
		if n := strings.Count(text, "\tnone of these?\n"); err != nil || n < c.least || n > c.most || strings.Count(text, "\n") != 60 {
			t.Errorf("%v: %d are none of these, %v", c.args[1:], n, err)
		}
	}

	// The server says what the command does.
	text, _, err := perform(classifyCommand(), static(t), model, "-", "--json")
	var want classified
	if err != nil || json.Unmarshal([]byte(text), &want) != nil || !want.None || *want.Novelty <= 1 {
		t.Fatalf("%s, %v", text, err)
	}
	url, end := serving(t, model)
	response, err := http.Post(url+"/v1/classify", "image/png", bytes.NewReader(static(t)))
	if err != nil {
		t.Fatal(err)
	}
	var got struct{ Results []classified }
	if err := json.NewDecoder(response.Body).Decode(&got); err != nil || len(got.Results) != 1 || !got.Results[0].None || *got.Results[0].Novelty != *want.Novelty {
		t.Errorf("%+v, %v", got, err)
	}
	response.Body.Close()
	if err := end(); err != nil {
		t.Error(err)
	}
}

// The detector of a student's own classifier is a file next to it, which counts for that student only.
func TestOwnDetector(t *testing.T) {
	model := copied(t)
	m, err := student.Open(t.Context(), model)
	if err != nil {
		t.Fatal(err)
	}
	d := novelty.Detector{Width: m.Network.Features(), Basis: make([]float32, m.Network.Features()), Limit: 1e-3}
	for digest, refuses := range map[string]bool{m.Digest: true, "another": false} {
		f := &safetensors.File{Metadata: map[string]string{"student": digest}}
		d.Put(f)
		if err := safetensors.Put(t.Context(), m.Folder, student.NoveltyFile, f); err != nil {
			t.Fatal(err)
		}
		if text, _, err := perform(classifyCommand(), static(t), model, "-"); err != nil || strings.Contains(text, "none of these?") != refuses {
			t.Errorf("of %s: %q, %v", digest, text, err)
		}
	}
	testfile.Write(t, filepath.Join(model, student.NoveltyFile), []byte("damaged"))
	if _, _, err := perform(classifyCommand(), static(t), model, "-"); err == nil || !strings.Contains(err.Error(), "remove it") {
		t.Errorf("got %v", err)
	}
}

func TestExportNovelty(t *testing.T) {
	model, folder := shoeModel(t), t.TempDir()
	export := func(name string, args ...string) (text string, data []byte) {
		t.Helper()
		text, _, err := perform(exportCommand(), nil, append([]string{model, "--out", filepath.Join(folder, name)}, args...)...)
		if err != nil {
			t.Fatalf("%s %v: %v", name, args, err)
		}
		if name == "page" {
			name = "page/model.js"
		}
		return text, read(t, filepath.Join(folder, name))
	}
	for name, args := range map[string][]string{"a.onnx": nil, "a.safetensors": nil, "b.tflite": {"--for", "tflite"}, "c.onnx": {"--for", "opencv"}} {
		if text, data := export(name, args...); bytes.Contains(data, []byte("novelty")) || !strings.Contains(text, "--novelty") {
			t.Errorf("%s has the novelty unasked, or does not offer it: %s", name, text)
		}
		if _, data := export(name, append(args, "--novelty", "output")...); !bytes.Contains(data, []byte("novelty")) {
			t.Errorf("%s lacks the novelty", name)
		}
	}
	if _, data := export("page", "--for", "browser"); !bytes.Contains(data, []byte(`"novelty":{`)) {
		t.Error("the page lacks the novelty")
	}
	text, _ := export("model.tflite", "--for", "tflite", "--novelty", "class", "--precision", "int8", "--images", clothes(t, 50, 30, "Sandal", "Sneaker"), "--json")
	var s exporter.Summary
	testfile.JSON(t, []byte(text), &s)
	if names := string(read(t, s.Labels)); names != "Sandal\nSneaker\nnone\n" || s.Reduced.Refused == nil || s.Reduced.Refused[1] > 0.15 {
		t.Errorf("names %q, %s", names, text)
	}

	taken := copied(t)
	images := clothes(t, 0, 15, "Sandal", "Sneaker")
	if err := os.Rename(filepath.Join(images, "Sandal"), filepath.Join(images, "none")); err != nil {
		t.Fatal(err)
	}
	if err := fails(fitHeadCommand(), taken, images, "--c", "1"); err != nil {
		t.Fatal(err)
	}
	out := filepath.Join(folder, "refused.onnx")
	for want, err := range map[string]error{
		`--novelty is "yes"`:       fails(exportCommand(), model, "--out", out, "--novelty", "yes"),
		"requires a classifier":    fails(exportCommand(), model, "--out", out, "--novelty", "output", "--head", "none"),
		"has no novelty score":     fails(exportCommand(), model, "--out", out, "--novelty", "output", "--head", "own"),
		"use --novelty output":     fails(exportCommand(), model, "--out", folder, "--novelty", "class", "--for", "browser"),
		"already has a class none": fails(exportCommand(), taken, "--out", out, "--novelty", "class"),
		"--max-novelty: this":      fails(classifyCommand(), teacher, images, "--max-novelty", "2"),
		"--max-novelty is 0":       fails(classifyCommand(), model, images, "--max-novelty", "0"),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Each export says that a student sees the whole image, in the words of its reader.
func TestExportSquashed(t *testing.T) {
	model, folder := t.TempDir(), t.TempDir()
	c := nn.ModelConfig{Config: nn.Config{Architecture: "plain8", Width: 0.25, Outputs: 2, Size: 32, Channels: 3}, Classes: []string{"a", "b"}, Resize: 32, Crop: "squash"}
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

// TestExportsComeBack: an exported file answers as its student does, or says what to open instead.
func TestExportsComeBack(t *testing.T) {
	shoes, own, transformer := shoeModel(t), copied(t), t.TempDir()
	fitInto(t, reader(t, "siglip"), clothes(t, 0, 20, "Sandal", "Sneaker"), transformer)
	m, err := student.Open(t.Context(), own)
	if err != nil {
		t.Fatal(err)
	}
	f := &safetensors.File{Metadata: map[string]string{"student": m.Digest}}
	(&novelty.Detector{Width: m.Network.Features(), Basis: make([]float32, m.Network.Features()), Limit: 1e-3}).Put(f)
	if err := safetensors.Put(t.Context(), m.Folder, student.NoveltyFile, f); err != nil {
		t.Fatal(err)
	}
	answer := func(model string) (c classified) {
		text, _, err := perform(classifyCommand(), static(t), model, "-", "--json")
		if err != nil {
			t.Fatal(err)
		}
		testfile.JSON(t, []byte(text), &c)
		return c
	}
	for name, model := range map[string]string{"head": shoes, "own classifier": own, "transformer": transformer} {
		for _, folder := range []string{t.TempDir(), model} {
			want, file := answer(model), filepath.Join(folder, "export.safetensors")
			exportOf(t, model, "--out", file, "--novelty", "output")
			if got := answer(file); got.Novelty == nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s with novelty: %v, want %v", name, got, want)
			}
			exportOf(t, model, "--out", file, "--rename", want.Classes[0].Class+"=renamed")
			want.Classes[0].Class = "renamed"
			if got := answer(file); !reflect.DeepEqual(got.Classes, want.Classes) {
				t.Errorf("%s: %v, want %v", name, got, want)
			}
		}
	}
	graph := filepath.Join(t.TempDir(), "a.onnx")
	exportOf(t, shoes, "--out", graph)
	if got, want := answer(graph).Classes[0], answer(shoes).Classes[0]; got.Class != want.Class || math.Abs(got.Probability-want.Probability) > 1e-4 {
		t.Errorf("ONNX: %v, want %v", got, want)
	}
	for name, flags := range map[string][]string{"a.safetensors": {"--fold"}, "a.tflite": {"--for", "tflite"}} {
		file := filepath.Join(t.TempDir(), name)
		exportOf(t, append([]string{shoes, "--out", file}, flags...)...)
		if _, _, err := perform(classifyCommand(), static(t), file, "-"); err == nil || !strings.Contains(err.Error(), "; give the ") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
