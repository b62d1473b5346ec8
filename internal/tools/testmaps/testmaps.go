// Package testmaps gives tests untrained students for masks and boxes, whose maps vary over an image as those of trained ones do.
package testmaps

import (
	"image"
	"image/color"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/task"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// The shape of the image, which is also the students' usual one.
const Width, Height = 96, 64

// Classes are those of the students.
var Classes = []string{"leaf", "stem", "weed"}

// Student is one of those for a task, with an image and what it computes of that.
type Student struct {
	Folder string
	PNG    []byte
	Pixels []byte // [Height, Width, 3]
	Map    *task.Map
}

// New saves a student for masks or boxes.
func New(t testing.TB, name, architecture string) Student {
	t.Helper()
	c := nn.ModelConfig{
		Architecture: architecture, Width: 0.25, Outputs: len(Classes), Size: Height, Channels: 3, Decoder: 4,
		Normalize: &nn.Normalize{Mean: []float64{0.5, 0.5, 0.5}, Std: []float64{0.25, 0.25, 0.25}},
		Task:      name, Classes: Classes, Resize: Height, Aspect: float64(Width) / Height,
	}
	if name == target.Boxes {
		c.Outputs, c.Decoder, c.Pyramid = c.Outputs+4, 8, 96
	}
	square, err := nn.New(c.Config)
	must(t, err)
	n, err := square.At(Height, Width)
	must(t, err)
	s := n.NewState()
	n.Init(s, 7)

	student := Student{Folder: t.TempDir()}
	student.draw(t)
	var values []float32
	for _, v := range student.Pixels {
		values = append(values, (float32(v)/255-0.5)/0.25)
	}
	fitNorms(t, n, s, values)
	spread(n, s, logits(t, n, s, values))
	student.Map = mapOf(c, logits(t, n, s, values))
	must(t, nn.SaveFolder(t.Context(), testbucket.Folder(t, student.Folder), square, s, c, nil))
	return student
}

// YOLOX saves the network of testonnx.YOLOX as a student.
func YOLOX(t testing.TB) Student {
	t.Helper()
	student, file := Student{Folder: t.TempDir()}, filepath.Join(t.TempDir(), "yolox.onnx")
	student.draw(t)
	testfile.Write(t, file, testonnx.YOLOX(Height, Width, len(Classes)))
	m, err := trained.Open(t.Context(), file, weights.Options{})
	must(t, err)
	n, err := m.Network.At(Height, Width)
	must(t, err)
	var values []float32
	for _, v := range student.Pixels {
		values = append(values, float32(v)/255)
	}
	c := m.Config
	c.Classes, c.Aspect, student.Map = Classes, float64(Width)/Height, mapOf(c, logits(t, n, m.State, values))
	must(t, nn.SaveFolder(t.Context(), testbucket.Folder(t, student.Folder), m.Network, m.State, c, nil))
	return student
}

func mapOf(c nn.ModelConfig, logits []float32) *task.Map {
	return &task.Map{Rows: Height / c.Decoder, Columns: Width / c.Decoder, Channels: c.Outputs, Values: logits, Width: Width, Height: Height}
}

// Calibrate stores thresholds with a student for boxes, and returns them.
func (s Student) Calibrate(t testing.TB, thresholds ...float64) task.Calibration {
	t.Helper()
	m, err := lookup.Open(t.Context(), s.Folder, weights.Options{})
	must(t, err)
	testfile.Write(t, filepath.Join(s.Folder, "calibration.json"), testfile.Marshal(t, map[string]any{"version": 1, "student": m.Digest, "values": thresholds}))
	return thresholds
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// draw makes an image of waves and grain.
func (s *Student) draw(t testing.TB) {
	r, m := random.New(random.PurposeTest, 12), image.NewNRGBA(image.Rect(0, 0, Width, Height))
	for i := range Width * Height {
		x, y := i%Width, i/Width
		wave := func(v int) uint8 { return uint8(110 + 90*math.Sin(float64(v)/9) + r.Uniform(0, 40)) }
		s.Pixels = append(s.Pixels, wave(x), wave(2*y), wave(x*y/20))
		m.SetNRGBA(x, y, color.NRGBA{s.Pixels[3*i], s.Pixels[3*i+1], s.Pixels[3*i+2], 255})
	}
	s.PNG = testfile.PNG(t, m)
}

// fitNorms gives the norms an image's statistics, so that its values do not fade. Added variance keeps them from amplifying rounding errors.
func fitNorms(t testing.TB, n *nn.Network, s *graph.State, image []float32) {
	statistics := make([]float32, len(s.Buffers))
	training, err := train.New(n.Graph(), s, train.Config{
		Batch: 1, Outputs: []graph.Output{graph.Logits}, Gradients: make([]float32, len(s.Params)), Statistics: statistics,
		Loss: func(_, _ [][]float32) (float64, error) { return 0, nil },
	})
	must(t, err)
	defer training.Close()
	must(t, training.Run(image))
	copy(s.Buffers, statistics)
	for _, b := range n.Buffers() {
		for i := 0; i < b.Len && strings.HasSuffix(b.Name, "running_var"); i++ {
			s.Buffers[b.Offset+i] *= 1.5
		}
	}
}

func logits(t testing.TB, n *nn.Network, s *graph.State, image []float32) []float32 {
	inference, err := n.NewInference(s, 1)
	must(t, err)
	defer inference.Close()
	_, logits, err := inference.Run(image)
	must(t, err)
	return slices.Clone(logits)
}

// spread scales the last layer so that each class's logits have a mean of 1 and a deviation of 2. The numbers of boxes get -0.3 and 0.4.
func spread(n *nn.Network, s *graph.State, logits []float32) {
	last := n.Graph().Ops[len(n.Graph().Ops)-1]
	weights, bias := last.Weight.Of(s.Params), last.Bias.Of(s.Params)
	for k := range bias {
		var mean, square float64
		for cell := range slices.Chunk(logits, len(bias)) {
			share := float64(len(bias)) / float64(len(logits))
			mean, square = mean+share*float64(cell[k]), square+share*float64(cell[k])*float64(cell[k])
		}
		centre, deviation := 1.0, 2.0
		if k >= len(Classes) {
			centre, deviation = -0.3, 0.4
		}
		factor := deviation / math.Sqrt(square-mean*mean)
		bias[k] = float32(centre + (float64(bias[k])-mean)*factor)
		for i := k; i < len(weights); i += len(bias) {
			weights[i] *= float32(factor)
		}
	}
}
