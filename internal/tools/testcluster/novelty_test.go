//go:build exports

package testcluster_test

import (
	"encoding/json"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/net/encode"
	"pupil/internal/net/novelty"
	"pupil/internal/tools/testfile"
	"pupil/worker/export"
)

// TestNoveltyInRuntimes: ONNX Runtime, LiteRT and OpenCV give the novelty that worker classify gives, as an output and as a class, in each precision.
func TestNoveltyInRuntimes(t *testing.T) {
	t.Parallel()
	const size = 64
	modules, python := script(t, "node"), script(t, "opencv")
	_, m := untrained(t, "plain8", size)
	image, values := drawn(t, size, m.Config.Normalize.Mean, m.Config.Normalize.Std)
	pixels, plain, d := export.Pixels(values, m.Config), expected(t, m, values), detecting(t, m)
	type result struct {
		c    export.Config
		want []float32
	}
	check := func(name string, got []float32, r result) {
		tolerance := map[export.Precision]float64{export.Float32: 1e-3, export.Float16: 0.01, export.Int8: 0.1}[r.c.Precision]
		if !slices.EqualFunc(got, r.want, func(a, b float32) bool { return math.Abs(float64(a-b)) <= tolerance }) {
			t.Errorf("%s, %s, class %v: %v, want %v", name, r.c.Precision, r.c.NoneClass, got, r.want)
		}
	}
	var files []string
	var inTFLite []result
	for _, v := range []struct {
		precision export.Precision
		class     bool
		score     float64
		want      []float32
	}{
		{export.Float32, false, 1.5, append(slices.Clone(plain["own"]), 1.5)},
		{export.Float32, true, 0.9, append(slices.Clone(plain["own"]), 0)},
		{export.Float16, true, 1.1, append(make([]float32, 10), 1)},
		{export.Int8, false, 0.5, append(slices.Clone(plain["own"]), 0.5)},
	} {
		scaled := &novelty.Detector{Width: d.Width, Basis: d.Basis, Limit: d.Limit * d.Score(plain["none"]) / v.score}
		r := result{export.Config{Model: m.Config, Own: true, Fold: true, Precision: v.precision, Detector: scaled, NoneClass: v.class}, v.want}
		write := func(name string) string {
			target, _ := export.TargetOf(name)
			c, err := target.Adapt(r.c), error(nil)
			if c.Precision == export.Int8 {
				c.Quantized, err = export.Quantize(m.Network, m.State, c, [][]byte{pixels})
			}
			if err != nil {
				t.Fatal(err)
			}
			made, err := target.Files(filepath.Join(t.TempDir(), "model"+target.Ending), m.Network, m.State, c)
			if err != nil {
				t.Fatal(err)
			}
			testfile.Write(t, made[0].Name, made[0].Data)
			return made[0].Name
		}
		files, inTFLite = append(files, write("tflite")), append(inTFLite, r)
		got := rawInONNXRuntime(t, modules, write("onnxruntime"), pixels, 1, size, "uint8")
		check("ONNX Runtime", append(got[encode.Probabilities], got[encode.Novelty]...), r)
		if v.precision != export.Float32 {
			continue
		}
		names := map[bool]string{false: "probabilities,novelty", true: "probabilities"}[v.class]
		out, err := exec.CommandContext(t.Context(), python, "-c", outputsInOpenCV, write("opencv"), image, names).CombinedOutput()
		var row []float32
		if err != nil || json.Unmarshal(out, &row) != nil {
			t.Fatalf("OpenCV: %v\n%s", err, out)
		}
		check("OpenCV", row, r)
	}
	for i, got := range inLiteRT(t, image, files...) {
		check("LiteRT", got, inTFLite[i])
	}
}

// outputsInOpenCV prints the values of some outputs, one after the other.
const outputsInOpenCV = `
import cv2, json, sys
net = cv2.dnn.readNetFromONNX(sys.argv[1])
net.setInput(cv2.dnn.blobFromImage(cv2.imread(sys.argv[2]), swapRB=True))
print(json.dumps([v for out in net.forward(sys.argv[3].split(",")) for v in out.flatten().tolist()]))
`
