//go:build exports

package export_test

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/kernel/vector"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/number"
	"pupil/internal/tools/testfile"
	"pupil/worker/export"
)

// TestChips gives integer networks to TensorFlow Lite Micro, Arm's compiler and a C compiler, and runs their sample code in LiteRT and ONNX Runtime.
func TestChips(t *testing.T) {
	root := t.ArtifactDir()
	for name, c := range chips(t) {
		write := func(file string, data []byte) { testfile.Write(t, filepath.Join(root, name, file), data) }
		for _, target := range []string{"micro", "tflite", "onnxruntime"} {
			files, usage := c.files(t, target)
			for _, f := range append(files, export.File{Name: target + ".usage", Data: []byte(usage)}) {
				write(f.Name, f.Data)
			}
		}
		c.config.Name = "second"
		second, _ := c.files(t, "micro")
		for _, f := range second {
			write(f.Name, f.Data)
		}
		c.images = append(c.images, bytes.Repeat([]byte{255, 0}, len(c.images[0])/2)) // which exceeds the calibrated ranges
		write("pixels", slices.Concat(c.images...))
		write("want.json", testfile.Marshal(t, c.expected(t, name)))
	}
	needCompilers(t)
	for _, group := range []string{"chips", "samples"} {
		environment, err := exec.CommandContext(t.Context(), "../../.ci/pinned", group).Output()
		check(t, err)
		python := filepath.Join(strings.TrimSpace(string(environment)), "bin/python")
		if out, err := exec.CommandContext(t.Context(), python, "testdata/"+group+".py", root).CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", group, err, out)
		}
	}
}

// expected is what Pupil's interpreter computes, and what the task makes of the first image's logits.
func (c *chip) expected(t *testing.T, name string) map[string]any {
	net, logits := c.config.Quantized.Integer(), c.compute(t, export.Integer)
	var outputs [][][]float32 // by image and output
	for _, row := range logits {
		if c.Config.Decoder > 0 || len(c.config.Classes()) == 0 {
			outputs = append(outputs, [][]float32{row})
		} else {
			outputs = append(outputs, net.NewInterpreter().Readout(row))
		}
	}
	in := net.Graph.Values[0]
	want := map[string]any{"shape": []int{in.H, in.W, in.C}, "outputs": outputs, "meanings": net.Outputs, "names": c.config.Classes()}
	switch s := net.Graph.Values[net.Outputs[0].Value]; name {
	case "boxes":
		var rows [][]float64
		for _, f := range boxes.Decode(&task.Map{Rows: s.H, Columns: s.W, Channels: s.C, Values: logits[0]}, len(c.config.Classes()), boxes.Task{}.Export(c.config.Classes(), nil).Threshold) {
			rows = append(rows, append([]float64{float64(f.Class), f.Score}, f.Box[:]...))
		}
		want[name] = rows
	case "number":
		p := number.Task{}.Predict(task.Outputs{Names: c.config.Classes(), Logits: vector.Convert[float64](logits[0])}, task.Options{}).(number.Prediction)
		want[name] = []float64{p.Value, p.Range[0], p.Range[1]}
	}
	return want
}
