package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
	"pupil/worker/export/exporter"
)

func TestExport(t *testing.T) {
	model, folder := copied(t), t.TempDir()
	file := filepath.Join(folder, "s.onnx")
	run := func(args ...string) exporter.Summary {
		return exportOf(t, append([]string{model, "--out", file}, args...)...)
	}
	if s := run(); s.Classifier != "own" || len(s.Classes) != 10 || !s.Folded || s.Bytes != len(read(t, file)) {
		t.Errorf("%+v", s)
	}
	if s := run("--head", "none", "--fold=false"); s.Classifier != "none" || len(s.Classes) != 0 || s.Folded {
		t.Errorf("%+v", s)
	}
	if _, _, err := perform(fitHeadCommand(), nil, model, corners(t)); err != nil {
		t.Fatal(err)
	}
	if s := run(); s.Classifier != "head of far, near" || len(s.Classes) != 2 {
		t.Errorf("%+v", s)
	}
	if s := run("--head", "own"); s.Classifier != "own" {
		t.Errorf("%+v", s)
	}
	file = filepath.Join(folder, "s.safetensors")
	run("--head", "none")
	f, err := safetensors.Decode(read(t, file))
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := f.Lookup("bn1.weight"); !ok || f.Metadata["image.size"] != "28" {
		t.Errorf("no batch norm, or metadata %v", f.Metadata)
	}
	run("--fold")
	if f, err = safetensors.Decode(read(t, file)); err != nil {
		t.Fatal(err)
	}
	if _, ok := f.Lookup("bn1.weight"); ok || len(f.Tensors) == 0 {
		t.Error("folded, and a batch norm is there")
	}
}

// A classifier whose classes have no names is not left out: numbers stand for them.
func TestExportNumbersClasses(t *testing.T) {
	model, folder := copied(t), t.TempDir()
	config := filepath.Join(model, "config.json")
	var c map[string]any
	testfile.JSON(t, read(t, config), &c)
	delete(c, "classes")
	data, err := json.Marshal(c)
	if err == nil {
		err = os.WriteFile(config, data, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, head := range []string{"", "own"} {
		text, notes, err := perform(exportCommand(), nil, model, "--for", "tflite", "--out", filepath.Join(folder, "model.tflite"), "--head", head)
		if err != nil || !strings.Contains(text, "classifier: own") || !strings.Contains(notes, "numbered 0 to 9") {
			t.Errorf("--head %q: %q, %q, %v", head, text, notes, err)
		}
		if names := string(read(t, filepath.Join(folder, "labelmap.txt"))); names != "0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n" {
			t.Errorf("names %q", names)
		}
	}
}

// Files of several students are in one folder, each with its own names; what else is there stays.
func TestExportSparesOtherNames(t *testing.T) {
	folder := t.TempDir()
	other := filepath.Join(folder, "student.txt")
	testfile.Write(t, other, []byte("of another student\n"))
	args := []string{teacher, "--for", "opencv", "--out", filepath.Join(folder, "student.onnx")}
	if err := fails(exportCommand(), args...); err == nil || !strings.Contains(err.Error(), "student.txt already exists") {
		t.Errorf("other names: %v", err)
	}
	if text := string(read(t, other)); text != "of another student\n" {
		t.Errorf("they became %q", text)
	}
	if err := os.Remove(other); err != nil {
		t.Fatal(err)
	}
	if _, _, err := perform(exportCommand(), nil, args...); err != nil {
		t.Fatal(err)
	}
}

func TestExportPage(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "page") + "/"
	text, _, err := perform(exportCommand(), nil, teacher, "--for", "browser", "--out", folder)
	if err != nil || !strings.Contains(text, "open index.html") || !strings.Contains(string(read(t, folder+"model.js")), "Ankle boot") {
		t.Errorf("%q, %v", text, err)
	}
	if err := fails(exportCommand(), teacher, "--for", "browser", "--out", folder, "--head", "none"); err == nil || !strings.Contains(err.Error(), "requires a classifier") {
		t.Errorf("without a classifier: %v", err)
	}
}

func TestExportRefuses(t *testing.T) {
	folder := t.TempDir()
	for want, args := range map[string][]string{
		"ends in .onnx or":   {teacher, "--out", folder + "/x.pb"},
		"ends in .onnx or .": {teacher},
		"no usable model":    {folder, "--out", folder + "/x.onnx"},
		"not found":          {teacher, "--out", folder + "/x.onnx", "--head", folder + "/none.safetensors"},
		"a student's folder": {},
		"one of [float32]":   {teacher, "--out", folder + "/x.onnx", "--precision", "int8"},
		"always folds":       {teacher, "--out", folder + "/x.tflite", "--for", "tflite", "--fold=false"},
		"no images below":    {teacher, "--out", folder + "/x.onnx", "--images", folder},
		"have no classes":    {teacher, "--out", folder + "/x.onnx", "--head", "none", "--rename", "Bag=Sack"},
		"needs images":       {teacher, "--out", folder + "/x.tflite", "--for", "tflite", "--precision", "int8"},
		"one of opencv":      {teacher, "--out", folder + "/x.onnx", "--for", "java"},
		"ends in .tflite":    {teacher, "--out", folder + "/x.onnx", "--for", "tflite"},
	} {
		if err := fails(exportCommand(), args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %q", args, err, want)
		}
	}
}

// A head of an earlier build is exported with the preparation that it was fitted with.
func TestExportEarlierHead(t *testing.T) {
	modelFolder, file := copied(t), filepath.Join(t.TempDir(), "s.safetensors")
	testfile.Write(t, filepath.Join(modelFolder, "config.json"), []byte(`{"pretrained_cfg": {"input_size": [1, 28, 28], "interpolation": "bicubic"}}`))
	old, err := inference.OpenWith(t.Context(), modelFolder, weights.Options{Earlier: true})
	if err != nil {
		t.Fatal(err)
	}
	width := old.Network.Features()
	head := model.Head{Classes: []string{"a", "b"}, Width: width, Weights: make([]float32, 2*width), Bias: make([]float32, 2), Student: old.Digest}
	if err := head.Save(t.Context(), old.Folder, model.HeadFile); err != nil {
		t.Fatal(err)
	}
	for head, filter := range map[string]string{"": "bilinear", "none": "bicubic"} {
		if _, _, err := perform(exportCommand(), nil, modelFolder, "--out", file, "--head", head); err != nil {
			t.Fatal(err)
		}
		f, err := safetensors.Decode(read(t, file))
		if err != nil || !strings.Contains(f.Metadata["image.fit"], filter) || (f.Metadata["pupil.student"] == old.Digest) != (head == "") {
			t.Errorf("--head %q: %v, %v", head, f.Metadata, err)
		}
	}
}

// Every file is as often right as classify is, under the classes' old names or their new ones.
func TestExportReports(t *testing.T) {
	images := clothes(t, 0, 10, "Shirt", "Coat")
	_, messages, err := perform(classifyCommand(), nil, teacher, images)
	if err != nil {
		t.Fatal(err)
	}
	for target, file := range map[string]string{
		"": "s.onnx", "opencv": "s.onnx", "onnxruntime": "s.onnx", "tflite": "s.tflite", "browser": "",
	} {
		out := filepath.Join(t.TempDir(), file)
		s := exportOf(t, teacher, "--for", target, "--out", out, "--images", images, "--rename", "Coat=Mantel")
		if s.Accuracy == nil || !strings.Contains(messages, fmt.Sprintf("right: %.0f of %d", 20**s.Accuracy, s.Measured)) || s.Precision != "float32" {
			t.Errorf("--for %q: %+v; classify says %s", target, s.Quality, messages)
		}
		names := cmp.Or(s.Labels, out)
		if target == "browser" {
			names, file = filepath.Join(out, "model.js"), "model.js"
		}
		if text := string(read(t, names)); !strings.Contains(text, "Mantel") || strings.Contains(text, "Coat") || !strings.Contains(s.Usage, `"`+file+`"`) {
			t.Errorf("--for %q: %s lacks the new name, or this lacks the file:\n%s", target, names, s.Usage)
		}
		if target == "" {
			if err := os.Rename(filepath.Join(images, "Coat"), filepath.Join(images, "Mantel")); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestExportMeasuresTransformer(t *testing.T) {
	model, images := filepath.Join(t.TempDir(), "m"), squaresAt(t, 1, 3, 5, 7)
	if err := fails(fitHeadCommand(), testmodel.Folder(t, "dinov2"), squaresAt(t, 0, 2, 4, 6), "--out", model); err != nil {
		t.Fatal(err)
	}
	_, messages, err := perform(classifyCommand(), nil, model, images)
	s := exportOf(t, model, "--out", filepath.Join(t.TempDir(), "s.onnx"), "--images", images, "--rename", "far=fern")
	if err != nil || !strings.Contains(messages, fmt.Sprintf("right: %.0f of 8", 8**s.Accuracy)) || s.Classifier != "head of fern, near" {
		t.Errorf("%+v, accuracy %v; classify says %s, %v", s, *s.Accuracy, messages, err)
	}
}

func exportOf(t *testing.T, args ...string) (s exporter.Summary) {
	t.Helper()
	text, _, err := perform(exportCommand(), nil, append(args, "--json")...)
	if err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	testfile.JSON(t, []byte(text), &s)
	return s
}
