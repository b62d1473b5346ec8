package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testmaps"
	"pupil/storage/safetensors"
	"pupil/storage/weights"
	"pupil/worker/model"
	"pupil/worker/nn"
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

func TestExportMapsRefuses(t *testing.T) {
	s, file := testmaps.New(t, "boxes", "mobilenet_v3_small"), filepath.Join(t.TempDir(), "s.onnx")
	for args, want := range map[string]string{
		"--for opencv": "suppresses", "--for photoprism": "need classes", "--head none": "do not apply", "--novelty output": "do not apply",
		"--shape 100x64": "multiples of 32", "--shape 64": "WIDTHxHEIGHT", "--shape 64x4096": "up to", "--shape 64x64 --size 64": "either", "--size 2000": "--shape",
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

// A safetensors file predicts as its student does, with that one's threshold. Both can be the start of a student for other classes.
func TestExportedMapsOpenAgain(t *testing.T) {
	for _, name := range []string{"masks", "boxes"} {
		s, file := testmaps.New(t, name, "mobilenet_v3_small"), filepath.Join(t.TempDir(), "s.safetensors")
		predict := func(student string) string {
			line, _, err := perform(predictCommand(), s.PNG, student, "-", "--json")
			succeeds(t, err)
			return line
		}
		if uncalibrated := predict(s.Folder); name == "boxes" {
			s.Calibrate(t, 0.8, 0.7, 0.9)
			if predict(s.Folder) == uncalibrated {
				t.Error("the threshold changes nothing")
			}
		}
		exportOf(t, s.Folder, "--out", file)
		if got, want := predict(file), predict(s.Folder); got != want {
			t.Errorf("%s: exported %s, want %s", name, got, want)
		}
		f, err := safetensors.Decode(read(t, file))
		succeeds(t, err)
		if m := f.Metadata; m["image.width"] != "96" || m["image.size"] != "" || name == "boxes" && (m["threshold"] != "0.7" || m["thresholds"] != "[0.8,0.7,0.9]") {
			t.Errorf("%s: metadata %v", name, m)
		}
		startsStudents(t, s.Folder)
		startsStudents(t, file)
	}
}

// startsStudents checks that other students take all that they can of one with a decoder.
func startsStudents(t *testing.T, address string) {
	t.Helper()
	m, err := model.Open(t.Context(), address, weights.Options{})
	succeeds(t, err)
	for _, other := range []struct {
		left   string
		change func(*nn.Config)
	}{
		{"", func(*nn.Config) {}},
		{"decoder.logits", func(c *nn.Config) { c.Outputs++ }},
		{"decoder.", func(c *nn.Config) { c.Decoder = 12 - c.Decoder }},
		{"decoder.", func(c *nn.Config) { c.Decoder, c.Pyramid = 0, 0 }},
		{"decoder.", func(c *nn.Config) { c.Pyramid = 96 - c.Pyramid }},
	} {
		c, left := m.Config.Config, other.left
		other.change(&c)
		n, err := nn.New(c)
		succeeds(t, err)
		s := n.NewState()
		_, _, err = model.Start(t.Context(), address, n, s, weights.Options{})
		succeeds(t, err)
		taken := n.Export(s)
		for _, want := range m.Network.Export(m.State).Tensors {
			if got, _ := taken.Lookup(want.Name); (left == "" || !strings.HasPrefix(want.Name, left)) && !slices.Equal(got.Data, want.Data) {
				t.Fatalf("%+v has not taken %s", c, want.Name)
			}
		}
	}
}
