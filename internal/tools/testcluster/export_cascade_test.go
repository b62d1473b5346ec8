//go:build exports

package testcluster_test

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/learn/cascade"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task/classes"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/worker/export/exporter"
)

// runCascade runs a cascade's sample code on each image, and then the file on all of them as one batch. It prints both sets of answers, and the rows that
// the teacher's first layer has computed for that batch and for one of only the sure images.
const runCascade = `
import json, os, shutil, sys, numpy as np, onnxruntime
task = json.load(sys.stdin)
os.chdir(task["Folder"])
runs = []
for image in task["Images"]:
    shutil.copy(image, "image.jpg")
    runs.append({"print": lambda *_: None})
    exec(task["Usage"], runs[-1])
feed = {name: np.concatenate([run[name] for run in runs]) for name in ("images", "teacher_images")}
options = onnxruntime.SessionOptions()
options.enable_profiling = True
net = onnxruntime.InferenceSession("best.onnx", options)
probabilities, by = net.run(["probabilities", "answered_by"], feed)
if not by.all():
    net.run(None, {name: rows[by == 0] for name, rows in feed.items()})
events = [e for e in json.load(open(net.end_profiling())) if e["name"].startswith("teacher/") and e["args"].get("op_name") == "Conv"]
print(json.dumps({
    "Probabilities": [run["probabilities"].tolist() for run in runs] + probabilities.tolist(),
    "By": [int(run["answered_by"]) for run in runs] + by.tolist(),
    "Computed": [e["args"]["input_type_shape"][0]["float"][0] for e in events],
}))
`

// TestCascadeInONNXRuntime: alone or in a batch, each image gets the network and the probabilities that it gets from classify, and the teacher computes
// no other images. The student is grey and has a temperature, and the teacher has colours and another size.
func TestCascadeInONNXRuntime(t *testing.T) {
	t.Parallel()
	best := testcascade.Write(t, filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher"), 3)
	m, err := inference.Open(t.Context(), best)
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(best, model.ConfidenceFile), fmt.Appendf(nil, `{"version": 1, "student": %q, "temperature": 2.5}`, m.Digest))
	images, _ := filepath.Glob(filepath.Join(clothes(t, 2), "few", "train", "*", "*"))
	for _, c := range []struct {
		target      string
		share       []string
		least, most int // of the 20 images go to the teacher
	}{
		{"", nil, 2, 18},
		{"onnxruntime", nil, 2, 18},
		{"", []string{"--teacher-share=0"}, 0, 0},
		{"onnxruntime", []string{"--teacher-share=1"}, 20, 20},
	} {
		folder := t.TempDir()
		var file exporter.Summary
		args := []string{"export", best, "--json", "--for", c.target, "--out", filepath.Join(folder, "best.onnx")}
		testfile.JSON(t, []byte(worker(t, append(args, c.share...)...)), &file)
		var got stagedAnswers
		inSamples(t, runCascade, map[string]any{"Folder": folder, "Usage": file.Usage, "Images": images}, &got)
		lines := slices.Collect(strings.Lines(worker(t, slices.Concat([]string{"classify", best, "--json", "--top", "10"}, c.share, images)...)))
		unsure := got.compare(t, lines, file.Classes, cascade.Student, cascade.Teacher)[1]
		if unsure < c.least || unsure > c.most {
			t.Errorf("%+v: %d images went to the teacher", c, unsure)
		}
		if want := []int{unsure}[:min(1, unsure)]; !slices.Equal(got.Computed, want) {
			t.Errorf("%+v: the teacher computed batches of %v images, want %v", c, got.Computed, want)
		}
	}
}

// runQuick runs the sample code of a file with a quick student on each image, and then the file on all of them as one batch.
const runQuick = `
import json, os, shutil, sys, numpy as np
task = json.load(sys.stdin)
os.chdir(task["Folder"])
runs = []
for image in task["Images"]:
    shutil.copy(image, "image.jpg")
    runs.append({"print": lambda *_: None})
    exec(task["Usage"], runs[-1])
net = runs[0]["net"]
probabilities, by = net.run(["probabilities", "answered_by"], {i.name: np.concatenate([run[i.name] for run in runs]) for i in net.get_inputs()})
print(json.dumps({
    "Probabilities": [run["probabilities"].tolist() for run in runs] + probabilities.tolist(),
    "By": [int(run["answered_by"]) for run in runs] + by.tolist(),
}))
`

// TestQuickStudentInONNXRuntime is TestCascadeInONNXRuntime for a quick student, which passes on novel images too. It comes before a student, and before a cascade.
func TestQuickStudentInONNXRuntime(t *testing.T) {
	t.Parallel()
	own, home := filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher"), filepath.Join(clothes(t, 4), "few", "train")
	run, best := testcascade.Quicken(t, testcascade.Run(t, own), 1, home), testcascade.Quicken(t, testcascade.Write(t, own, 1.5), 1, home)
	m, err := inference.Open(t.Context(), own)
	if err != nil {
		t.Fatal(err)
	}
	for _, student := range []string{filepath.Join(run, "student"), best} {
		testfile.Write(t, filepath.Join(student, model.ConfidenceFile), fmt.Appendf(nil, `{"version": 1, "student": %q, "temperature": 2.5}`, m.Digest))
	}
	images, _ := filepath.Glob(filepath.Join(clothes(t, 6), "few", "train", "*", "*"))
	for from, stages := range map[string][]string{run: {cascade.Quick, cascade.Student}, best: {cascade.Quick, cascade.Student, cascade.Teacher}} {
		lines := slices.Collect(strings.Lines(worker(t, slices.Concat([]string{"classify", from, "--json", "--top", "10"}, images)...)))
		for _, target := range []string{"", "onnxruntime"} {
			folder := t.TempDir()
			var file exporter.Summary
			testfile.JSON(t, []byte(worker(t, "export", from, "--quick", "--json", "--for", target, "--out", filepath.Join(folder, "quick.onnx"))), &file)
			var got stagedAnswers
			inSamples(t, runQuick, map[string]any{"Folder": folder, "Usage": file.Usage, "Images": images}, &got)
			if answered := got.compare(t, lines, file.Classes, stages...); slices.Min(answered) < 3 {
				t.Errorf("%q: %v have answered %v images", target, stages, answered)
			}
		}
	}
}

// stagedAnswers are a file's answers for some images one by one, and then for the same images as a batch.
type stagedAnswers struct {
	Probabilities [][]float64
	By, Computed  []int
}

// compare checks them against the lines of classify, and returns how many images each stage has answered. Only the file has the quick student in float32,
// so that stage's probabilities differ a little, and it may decide otherwise for a few images.
func (got stagedAnswers) compare(t *testing.T, lines, names []string, stages ...string) (answered []int) {
	t.Helper()
	if len(got.By) != 2*len(lines) {
		t.Fatalf("%d answers for %d images", len(got.By), len(lines))
	}
	answered, otherwise := make([]int, len(stages)), 0
	for i, by := range got.By {
		var want classes.Prediction
		testfile.JSON(t, []byte(lines[i%len(lines)]), &want)
		tolerance := 1e-4
		switch quick := stages[by] == cascade.Quick || want.AnsweredBy == cascade.Quick; {
		case quick && stages[by] != want.AnsweredBy && otherwise < len(got.By)/20:
			otherwise++
			continue
		case stages[by] != want.AnsweredBy || len(want.Classes) != len(names):
			t.Fatalf("answer %d is the %s's, want %+v", i, stages[by], want)
		case quick:
			tolerance = 0.01
		}
		for _, guess := range want.Classes {
			if p := got.Probabilities[i][slices.Index(names, guess.Class)]; !(math.Abs(p-guess.Probability) < tolerance) {
				t.Errorf("answer %d has %v, want %+v", i, p, guess)
			}
		}
		if i < len(lines) {
			answered[by]++
		}
	}
	return answered
}
