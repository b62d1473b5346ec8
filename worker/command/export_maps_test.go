//go:build slow

package command

import (
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/tools/testmaps"
)

func TestExportMaps(t *testing.T) {
	for _, name := range []string{"masks", "boxes"} {
		s, folder := testmaps.New(t, name, "mobilenet_v3_small"), t.TempDir()
		images, file := album(t, map[string][]byte{"a.png": s.PNG}), filepath.Join(folder, "model.tflite")
		got := exportOf(t, s.Folder, "--for", "tflite", "--precision", "int8", "--images", images, "--rename", "weed=thistle", "--out", file)
		if got.Task != name || got.Width != testmaps.Width || got.Height != testmaps.Height || got.Reduced.Same < 0.75 || (got.Threshold > 0) != (name == "boxes") {
			t.Errorf("%s: %+v, %+v", name, got, got.Reduced)
		}
		if names := string(read(t, filepath.Join(folder, "labelmap.txt"))); names != "leaf\nstem\nthistle\n" {
			t.Errorf("%s: names %q", name, names)
		}
		for shape, side := range map[string]int{"": testmaps.Height, "32x160": 0} {
			page := exportOf(t, s.Folder, "--for", "browser", "--shape", shape, "--out", folder)
			if follows := strings.Contains(string(read(t, filepath.Join(folder, "model.js"))), `"shorter":64`); page.Side != side || follows != (side > 0) {
				t.Errorf("%s: with the shape %q, the page resizes the shorter side to %d: %v", name, shape, page.Side, follows)
			}
		}
		file = filepath.Join(folder, "s.onnx")
		for want, args := range map[string][]string{"32 x 160": {"--shape", "32x160"}, "192 x 128": {"--size", "128"}} {
			if text, _, err := perform(exportCommand(), nil, append(args, s.Folder, "--out", file)...); err != nil || !strings.Contains(text, want) {
				t.Errorf("%s %v: %q, %v", name, args, text, err)
			}
		}
	}
}

// Whatever a file takes, its network gets the scale that it has learned, or that of --size.
func TestExportKeepsTheScale(t *testing.T) {
	s, file := testmaps.New(t, "boxes", "resnet18"), filepath.Join(t.TempDir(), "model.tflite")
	for flags, want := range map[string][4]int{
		"--shape 1280x720": {1280, 720, 128, 64}, "--shape 300x300 --size 128": {300, 300, 128, 128}, "--shape 64x128": {64, 128},
	} {
		got := exportOf(t, append(strings.Fields(flags), s.Folder, "--for", "tflite", "--out", file)...)
		if [4]int{got.Width, got.Height, got.ScaledWidth, got.ScaledHeight} != want {
			t.Errorf("%s: %+v", flags, got)
		}
	}
	images := album(t, map[string][]byte{"a.png": s.PNG})
	hasAll(t, output(t, exportCommand(), s.Folder, "--for", "tflite", "--out", file), "choose another --shape\n")
	hasAll(t, output(t, exportCommand(), s.Folder, "--for", "micro", "--images", images, "--shape", "192x128", "--out", t.TempDir()), "2.0 times as large", "--shape 96x64")
}

func TestExportMapsRefuses(t *testing.T) {
	s, file := testmaps.New(t, "boxes", "mobilenet_v3_small"), filepath.Join(t.TempDir(), "s.onnx")
	for args, want := range map[string]string{
		"--for opencv": "suppresses", "--for photoprism": "need classes", "--head none": "do not apply", "--novelty output": "do not apply",
		"--shape 100x64 --for onnxruntime --precision integer": "give --shape 96x64", "--shape 64": "WIDTHxHEIGHT", "--shape 64x5000": "up to", "--size 2000": "--shape",
		"--threshold 1": "below 1", "--for opencv --shape any": "one shape",
	} {
		if _, _, err := perform(exportCommand(), nil, append(strings.Fields(args), s.Folder, "--out", file)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
	s.Calibrate(t, 0.8, 0.7, 0.9)
	if got := exportOf(t, s.Folder, "--out", file); got.Threshold != 0.7 || len(got.Thresholds) != len(got.Classes) {
		t.Errorf("the thresholds of %v are %v and %v", got.Classes, got.Threshold, got.Thresholds)
	}
	if got := exportOf(t, s.Folder, "--threshold", "0.25", "--out", file); got.Threshold != 0.25 || got.Thresholds != nil {
		t.Errorf("the threshold is %v", got.Threshold)
	}
	if _, _, err := perform(exportCommand(), nil, teacher, "--shape", "64x64", "--out", file); err == nil || !strings.Contains(err.Error(), "only for masks and boxes") {
		t.Errorf("a classifier: %v", err)
	}
}

// The student's own boxes are the labels. A file of its shape finds them all, both in export and in predict, and a tiny file does not.
func TestExportScoresTheFileForYOLO(t *testing.T) {
	s, file := testmaps.New(t, "boxes", "mobilenet_v3_small"), filepath.Join(t.TempDir(), "model.onnx")
	own := boxes.Task{}.Predict(task.Outputs{Names: testmaps.Classes, Map: s.Map}, task.Options{}).(boxes.Prediction)
	images := album(t, map[string][]byte{"images/a.png": s.PNG, "labels/a.txt": own.YOLO(), "classes.txt": []byte(strings.Join(testmaps.Classes, "\n"))})
	score := func(shape string) float64 {
		return exportOf(t, s.Folder, "--for", "yolo", "--shape", shape, "--images", images, "--out", file).Score.Value
	}
	if tiny, fitting := score("32x32"), score("96x64"); fitting < 0.99 || tiny > 0.5 {
		t.Errorf("the tiny file has %v, and the fitting one %v", tiny, fitting)
	}
	twice := filepath.Join(t.TempDir(), "twice.onnx")
	halving := exportOf(t, s.Folder, "--for", "frigate", "--shape", "192x128", "--images", images, "--out", twice)
	scored := regexp.MustCompile(`AP50: [\d.]+`).FindString(output(t, predictCommand(), twice, images))
	if halving.Width != 192 || halving.ScaledWidth != 96 || scored != fmt.Sprintf("AP50: %.1f", 100*halving.Score.Value) || halving.Score.Value < 0.5 {
		t.Errorf("the file with twice the pixels has %s in predict, and in export %+v, %+v", scored, halving.Score, halving)
	}
	counts, _ := own.Text()
	hasAll(t, output(t, predictCommand(), file, filepath.Join(images, "images", "a.png")), strings.Join(counts, "\t")+"\n")
}

func TestSettingsForFrigate(t *testing.T) {
	s, file := testmaps.New(t, "boxes", "mobilenet_v3_small"), filepath.Join(t.TempDir(), "model.onnx")
	for flag, want := range map[string]string{
		"--rename=stem=2 euro": `labelmap_path: "/config/model_cache/model.txt"`,
		"--rename=leaf=1 euro": `labelmap: {0: "1 euro", 1: "stem", 2: "weed"}`,
		"--shape=96x64":        "Frigate would stretch",
		"--rename=leaf=face":   "attributes_map: {}",
	} {
		hasAll(t, exportOf(t, s.Folder, "--for", "yolo", flag, "--out", file).Usage, want)
	}
}

// Both forms of the settings are YAML, and describe the same model.
func TestFrigateHasADetectorInEachVersion(t *testing.T) {
	s, file := testmaps.New(t, "boxes", "mobilenet_v3_small"), filepath.Join(t.TempDir(), "model.onnx")
	_, text, _ := strings.Cut(exportOf(t, s.Folder, "--for", "frigate", "--shape", "96x96", "--out", file).Usage, "Frigate 0.16 to 0.18")
	var got, want map[string]any
	settings := regexp.MustCompile(`(?m)^#   (.*)$|^.*$`).ReplaceAllString(text, "$1")
	const model = "path: /config/model_cache/model.onnx, labelmap_path: /config/model_cache/model.txt, model_type: yolo-generic, width: 96, height: 96, " +
		"input_tensor: nchw, input_dtype: float"
	err := errors.Join(yaml.Unmarshal([]byte(settings), &got), yaml.Unmarshal([]byte(`{detectors: {onnx: {type: onnx}}, model: {`+model+`},
		models: [{devices: [onnx], `+model+`}], detect: {enabled: true},
		objects: {track: [leaf, stem, weed], filters: {leaf: {threshold: 0.5}, stem: {threshold: 0.5}, weed: {threshold: 0.5}}}}`), &want))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v\n%s", err, text)
	}
}
