//go:build exports

package testcluster_test

import (
	"encoding/json"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/worker/export"
)

// TestStudentInTFLite: networks of each kind give in LiteRT what they give here, from an image's pixels on.
func TestStudentInTFLite(t *testing.T) {
	t.Parallel()
	const size, tolerance = 64, 1e-4 // of the largest value
	var image string
	var files, names []string
	var wanted [][]float32
	for _, architecture := range []string{"mobilenet_v2", "mobilenet_v3_small", "mobilenet_v2_tf", "resnet18", "resnet20", "plain8", "efficientnet_lite0_tf", "mobilenet_v4_conv_small"} {
		folder, m := untrained(t, architecture, size)
		var pixels []float32
		image, pixels = drawn(t, size, m.Config.Normalize.Mean, m.Config.Normalize.Std) // the same for all
		for head, want := range expected(t, m, pixels) {
			file := filepath.Join(t.TempDir(), "model.tflite")
			worker(t, "export", folder, "--for", "tflite", "--head", head, "--out", file)
			files, names, wanted = append(files, file), append(names, architecture+", head "+head), append(wanted, want)
			labels, err := os.ReadFile(filepath.Join(filepath.Dir(file), "labelmap.txt"))
			if classified := head == "own"; classified != (string(labels) == "a\nb\nc\nd\ne\nf\ng\nh\ni\nj\n") || classified != (err == nil) {
				t.Errorf("%s, head %s: classes %q, error %v", architecture, head, labels, err)
			}
		}
	}
	for i, got := range inLiteRT(t, image, files...) {
		d := difference(t, names[i], got, wanted[i])
		t.Logf("%s: relative difference %.2g", names[i], d)
		if !(d <= tolerance) {
			t.Errorf("%s: relative difference %.2g, at most %g", names[i], d, tolerance)
		}
	}
}

// TestShortNumbers: with shorter numbers LiteRT and ONNX Runtime give what the export has measured with, of each kind of network.
func TestShortNumbers(t *testing.T) {
	t.Parallel()
	const size = 64
	var image string
	var files, names []string
	var wanted, got [][]float32
	modules := script(t, "node")
	for _, architecture := range []string{"mobilenet_v2", "mobilenet_v3_small", "mobilenet_v3_small, loud", "resnet18", "resnet20", "plain8", "efficientnet_lite0_tf", "mobilenet_v4_conv_small"} {
		_, m := untrained(t, strings.TrimSuffix(architecture, ", loud"), size)
		loud := strings.HasSuffix(architecture, ", loud")
		if loud {
			shout(m)
		}
		var values []float32
		image, values = drawn(t, size, m.Config.Normalize.Mean, m.Config.Normalize.Std)
		pixels := export.Pixels(values, m.Config)
		for _, name := range []string{"tflite", "onnxruntime"} {
			target, _ := export.TargetOf(name)
			c := target.Adapt(export.Config{Model: m.Config, Fold: true})
			quantized, err := export.Quantize(m.Network, m.State, c, [][]byte{pixels})
			if err != nil || loud && quantized.Spared() == 0 {
				t.Fatalf("%s: no layer computes in float32, or %v", architecture, err)
			}
			for _, c.Precision = range target.Shorter {
				if c.Quantized = quantized; loud && c.Precision != export.Int8 {
					continue
				}
				want, err := export.Compute(m.Network, m.State, c, [][]byte{pixels})
				if err != nil {
					t.Fatal(err)
				}
				file := filepath.Join(t.TempDir(), "model"+target.Ending)
				made, err := target.Files(file, m.Network, m.State, c)
				if err != nil {
					t.Fatal(err)
				}
				testfile.Write(t, file, made[0].Data)
				names, wanted = append(names, architecture+", "+name+", "+string(c.Precision)), append(wanted, want[0])
				files, got = append(files, file), append(got, nil)
				if name == "onnxruntime" {
					files = files[:len(files)-1]
					got[len(got)-1] = rawInONNXRuntime(t, modules, file, pixels, 1, size, "uint8")["features"]
				}
			}
		}
	}
	inTFLite := inLiteRT(t, image, files...)
	for i, values := range got {
		if values == nil {
			values, inTFLite = inTFLite[0], inTFLite[1:]
		}
		d, tolerance := difference(t, names[i], values, wanted[i]), 1e-3
		if strings.HasSuffix(names[i], string(export.Int8)) {
			tolerance = 0.05 // some of 256 steps: operators round halves in different ways
		}
		t.Logf("%s: relative difference %.2g", names[i], d)
		if !(d <= tolerance) {
			t.Errorf("%s: relative difference %.2g, at most %g", names[i], d, tolerance)
		}
	}
}

// shout makes one channel of a MobileNet's last block so loud that int8 drowns the others.
func shout(m *model.Model) {
	g := m.Network.Graph()
	last := g.Maker(g.Value(graph.FeatureMap))
	g.Maker(g.Maker(last.In[0]).In[0]).Norm.Shift.Of(m.State.Params)[0] = 1e6
	clear(last.Weight.Of(m.State.Params)[:last.Norm.Shift.Len]) // which read that channel
}

// bytesOf is a file with an image's pixels, three bytes each: red, green and blue, or turned round.
func bytesOf(t *testing.T, image string, turned bool) string {
	t.Helper()
	f, err := os.Open(image)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	decoded, err := png.Decode(f)
	if err != nil {
		t.Fatal(err)
	}
	var pixels []byte
	size := decoded.Bounds().Size()
	for i := range size.X * size.Y {
		r, g, b, _ := decoded.At(i%size.X, i/size.X).RGBA()
		if turned {
			r, b = b, r
		}
		pixels = append(pixels, byte(r>>8), byte(g>>8), byte(b>>8))
	}
	raw := filepath.Join(t.TempDir(), "pixels")
	testfile.Write(t, raw, pixels)
	return raw
}

// inLiteRT is what TFLite files give for an image of 64 x 64 pixels.
func inLiteRT(t *testing.T, image string, files ...string) (outputs [][]float32) {
	t.Helper()
	args := []string{
		filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/litert.js"), script(t, "node"), script(t, "browser"), bytesOf(t, image, false), "1,64,64,3",
	}
	out, err := exec.CommandContext(t.Context(), "node", append(args, files...)...).CombinedOutput()
	var printed []struct {
		Shape  []int
		Values []float64
	}
	if err == nil {
		err = json.Unmarshal(out, &printed)
	}
	if err != nil || len(printed) != len(files) {
		t.Fatalf("LiteRT: %v\n%s", err, out)
	}
	for _, p := range printed {
		if len(p.Shape) != 2 || p.Shape[0] != 1 || p.Shape[1] != len(p.Values) {
			t.Errorf("%d values of the shape %v", len(p.Values), p.Shape)
		}
		values := make([]float32, len(p.Values))
		for i, v := range p.Values {
			values[i] = float32(v)
		}
		outputs = append(outputs, values)
	}
	return outputs
}
