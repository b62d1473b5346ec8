//go:build slow

package command

import (
	"bytes"
	"encoding/json"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/novelty"
	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
	"pupil/worker/export/exporter"
)

// TestExportsComeBack: an exported file answers as its student does, or says what to open instead.
func TestExportsComeBack(t *testing.T) {
	shoes, own, transformer := shoeModel(t), copied(t), t.TempDir()
	fitInto(t, reader(t, "siglip"), clothes(t, 0, 20, "Sandal", "Sneaker"), transformer)
	m, err := inference.Open(t.Context(), own)
	if err != nil {
		t.Fatal(err)
	}
	f := &safetensors.File{Metadata: map[string]string{"student": m.Digest}}
	(&novelty.Detector{Width: m.Network.Features(), Basis: make([]float32, m.Network.Features()), Limit: 1e-3}).Put(f)
	if err := safetensors.Put(t.Context(), m.Folder, model.NoveltyFile, f); err != nil {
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
		if _, _, err := perform(classifyCommand(), static(t), file, "-"); err == nil || !regexp.MustCompile(`give .* folder`).MatchString(err.Error()) {
			t.Errorf("%s: %v", name, err)
		}
	}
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
