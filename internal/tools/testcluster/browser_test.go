//go:build browser

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/color"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestStudentInBrowser: a page that is opened as a file gives the classes and probabilities of worker classify, for each kind of network, and
// asks nobody.
func TestStudentInBrowser(t *testing.T) {
	t.Parallel()
	img, broken := filepath.Join(t.TempDir(), "picture.png"), filepath.Join(t.TempDir(), "broken.png")
	r, m := random.New(random.PurposeTest, 21), image.NewNRGBA(image.Rect(0, 0, 300, 211))
	for i := range 300 * 211 {
		x, y := i%300, i/300
		m.SetNRGBA(x, y, color.NRGBA{uint8(x), uint8(x * y / 50), uint8(60*(y/40%2) + r.IntN(100)), uint8(255 * min(1, x/40))})
	}
	testfile.Write(t, img, testfile.PNG(t, m))
	testfile.Write(t, broken, []byte("no picture"))
	args := []string{filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/classifier.js"), script(t, "node"), script(t, "browser"), img, broken}
	type guess struct {
		Name, Class string
		Probability float64
	}
	type answered struct {
		Classes []guess
		Novelty float64
		None    bool
	}
	var wanted []answered
	cases := []struct {
		architecture, precision string
		size                    int
		tolerance               float64
	}{
		{"mobilenet_v2", "float32", 224, 1e-4},
		{"mobilenet_v3_small", "float32", 64, 1e-4},
		{"mobilenet_v2_tf", "float16", 64, 0.01},
		{"resnet18", "float32", 64, 1e-3},
		{"resnet20", "float32", 32, 1e-3},
		{"efficientnet_lite0_tf", "float32", 64, 1e-4},
		{"mobilenet_v4_conv_small", "float32", 64, 1e-4},
		{"plain8", "float32", 32, 1e-3},
	}
	for i, c := range cases {
		trained, _ := untrained(t, c.architecture, c.size)
		if i%3 > 0 { // the other ways to make a square
			square := fmt.Appendf(nil, `"resize": %d, "size":`, c.size*8/7)
			if i%3 == 2 {
				square = fmt.Appendf(nil, `"resize": %d, "crop": "squash", "background": "black", "size":`, c.size)
			}
			config := filepath.Join(trained, "config.json")
			data, err := os.ReadFile(config)
			if err == nil {
				err = os.WriteFile(config, bytes.Replace(data, []byte(`"size":`), square, 1), 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if i%2 == 0 {
			m, err := inference.Open(t.Context(), trained)
			if err != nil {
				t.Fatal(err)
			}
			detecting(t, m)
		}
		folder := filepath.Join(t.TempDir(), "page")
		worker(t, "export", trained, "--for", "browser", "--precision", c.precision, "--out", folder)
		args = append(args, folder)
		var answer answered
		testfile.JSON(t, []byte(worker(t, "classify", trained, img, "--json", "--top", "10")), &answer)
		wanted = append(wanted, answer)
	}
	out, err := exec.CommandContext(t.Context(), "node", args...).CombinedOutput()
	var pages []struct {
		answered
		Rows, Errors, Elsewhere []string
		Error                   string
		Camera                  bool
		Milliseconds            float64
	}
	if err == nil {
		err = json.Unmarshal(out, &pages)
	}
	if err != nil || len(pages) != len(cases) {
		t.Fatalf("the browser: %v\n%s", err, out)
	}
	for i, p := range pages {
		t.Logf("%+v: %.0f ms an image", cases[i], p.Milliseconds)
		if len(p.Errors)+len(p.Elsewhere) > 0 || !p.Camera || len(p.Rows) != 5 || !strings.Contains(p.Error, "broken.png is not an image") {
			t.Errorf("%+v: %+v", cases[i], p)
		}
		got := map[string]float64{}
		for _, g := range p.Classes {
			got[g.Name] = g.Probability
		}
		if w := wanted[i]; p.None != w.None || math.Abs(p.Novelty-w.Novelty) > 0.01*w.Novelty || (w.Novelty > 0) != (i%2 == 0) {
			t.Errorf("%+v: novelty %v, none %v; want %v, %v", cases[i], p.Novelty, p.None, w.Novelty, w.None)
		}
		for _, w := range wanted[i].Classes {
			if v, ok := got[w.Class]; !ok || math.Abs(v-w.Probability) > cases[i].tolerance {
				t.Errorf("%+v: %s has %v, want %v", cases[i], w.Class, v, w.Probability)
			}
		}
	}
}

// TestBrowserKernels: the program that computes networks in the browser is what its text says.
func TestBrowserKernels(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(testcluster.Root(), "internal/net/browser")
	made := filepath.Join(t.TempDir(), "kernels.wasm")
	out, err := exec.CommandContext(t.Context(), "node", filepath.Join(script(t, "node"), "node_modules/wabt/bin/wat2wasm"), filepath.Join(folder, "kernels.wat"), "-o", made).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	want := testfile.Read(t, made)
	got, err := os.ReadFile(filepath.Join(folder, "kernels.wasm"))
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("kernels.wasm is not what wat2wasm makes of kernels.wat (%v)", err)
	}
}
