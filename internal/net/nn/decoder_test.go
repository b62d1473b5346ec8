package nn_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/anchor"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/tools/testsweep"
)

// decoding is a network with a decoder at some shape. Its norms are all different, and no branch begins as 0.
func decoding(t testing.TB, c arch.Config, height, width int) (*nn.Network, *graph.State) {
	t.Helper()
	c.Size, c.Channels = 64, 3
	n, err := mustNew(t, c).At(height, width)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 1)
	grain := noise(len(s.Params))
	for _, p := range n.Params() {
		if len(p.Shape) == 1 {
			for i := p.Offset; i < p.Offset+p.Len; i++ {
				s.Params[i] += 0.1 * grain[i]
			}
		}
	}
	return n, s
}

// mapStep is a training step whose loss is a fixed random sum of the logits.
type mapStep struct {
	*train.Training
	logits, gradients, statistics []float32
	loss                          float64
}

func newMapStep(t testing.TB, n *nn.Network, s *graph.State, c train.Config) *mapStep {
	t.Helper()
	m := &mapStep{gradients: make([]float32, len(s.Params)), statistics: make([]float32, len(s.Buffers))}
	var weights []float32
	c.Outputs, c.Gradients, c.Statistics = []graph.Output{graph.Logits}, m.gradients, m.statistics
	c.Loss = func(y, gradients [][]float32) (float64, error) {
		if weights == nil {
			weights = noise(len(y[0]))
		}
		m.logits, m.loss = append(m.logits[:0], y[0]...), 0
		for i, w := range weights {
			m.loss += float64(w) * float64(y[0][i])
		}
		copy(gradients[0], weights)
		return m.loss, nil
	}
	var err error
	if m.Training, err = train.New(n.Graph(), s, c); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Close)
	return m
}

func (m *mapStep) run(t testing.TB, images []float32) *mapStep {
	t.Helper()
	if err := m.Run(images); err != nil {
		t.Fatal(err)
	}
	return m
}

// calibrated gives the norms the statistics of some images, so that no value vanishes or explodes.
func calibrated(t testing.TB, n *nn.Network, s *graph.State, batch int, images []float32) {
	t.Helper()
	copy(s.Buffers, newMapStep(t, n, s, train.Config{Batch: batch}).run(t, images).statistics)
	for _, p := range n.Buffers() {
		for i := p.Offset; i < p.Offset+p.Len && strings.HasSuffix(p.Name, "running_var"); i++ {
			s.Buffers[i] += 0.2
		}
	}
}

// Along the gradient of each tensor, the loss changes as that gradient says.
func TestGradientsOfADecoderAreCentralDifferences(t *testing.T) {
	for _, d := range testsweep.Every(3, []struct{ stride, pyramid int }{{4, 0}, {8, 0}, {4, 16}, {32, 0}}) {
		const batch, height, width = 2, 32, 64
		c := arch.Config{Architecture: "mobilenet_v3_small", Width: 0.25, Outputs: 3, Decoder: d.stride, Pyramid: d.pyramid}
		if d.stride == anchor.PyramidStride {
			c.Architecture, c.Outputs = "yolox_nano", anchor.Pyramid.Channels(1)
		}
		n, s := decoding(t, c, height, width)
		images := noise(batch * height * width * 3)
		calibrated(t, n, s, batch, images)
		step := newMapStep(t, n, s, train.Config{Batch: batch, FreezeNorms: true}).run(t, images)
		gradients := slices.Clone(step.gradients)
		for _, p := range n.Params() {
			values, gradient := s.Params[p.Offset:][:p.Len], gradients[p.Offset:][:p.Len]
			was, length := slices.Clone(values), 0.0
			for _, g := range gradient {
				length = math.Hypot(length, float64(g))
			}
			lossAt := func(distance float64) float64 {
				for i, g := range gradient {
					values[i] = was[i] + float32(distance*float64(g)/max(length, 1e-30))
				}
				defer copy(values, was)
				return step.run(t, images).loss
			}
			var slope float64
			agrees := func(h float64) bool {
				slope = (lossAt(h) - lossAt(-h)) / (2 * h)
				return math.Abs(slope-length) < 0.05*length+0.002
			}
			if !agrees(1e-3) && !agrees(1e-4) { // the longer step may cross the kinks of many ReLUs
				t.Errorf("%+v, %s: the gradient has the length %.4g, and the slope is %.4g", d, p.Name, length, slope)
			}
		}
	}
}

// Frozen stages feed the decoder too. They change no gradient of the other layers, and threads change no bit.
func TestFrozenStagesOfADecoder(t *testing.T) {
	for _, name := range testsweep.Every(2, []string{"mobilenet_v3_large", "resnet18"}) {
		for _, frozenNorms := range []bool{false, true} {
			const batch, height, width = 3, 64, 32
			n, s := decoding(t, arch.Config{Architecture: name, Width: 0.25, Outputs: 5, Decoder: 4}, height, width)
			images := noise(batch * height * width * 3)
			calibrated(t, n, s, batch, images)
			whole := newMapStep(t, n, s, train.Config{Batch: batch, FreezeNorms: frozenNorms}).run(t, images)
			for _, stages := range []int{0, 2, 3} {
				c, what := train.Config{Batch: batch, Freeze: stages, FreezeNorms: frozenNorms}, fmt.Sprint(name, ", ", stages, " stages, norms ", frozenNorms)
				alone := newMapStep(t, n, s, c).run(t, images)
				first := slices.IndexFunc(alone.gradients, func(g float32) bool { return g != 0 })
				if logits, gradients := off(alone.logits, whole.logits), off(alone.gradients[first:], whole.gradients[first:]); !(logits < 1e-4 && gradients < 1e-2) {
					t.Errorf("%s: logits differ by %.2g, gradients by %.2g", what, logits, gradients)
				}
				c.Places = make(chan struct{}, 2)
				if shared := newMapStep(t, n, s, c).run(t, images).run(t, images); !slices.Equal(shared.gradients, alone.gradients) {
					t.Errorf("%s: other bits with threads", what)
				}
			}
		}
	}
}

// transposed swaps the first two axes of each block [rows, columns, rest] in x.
func transposed(x []float32, rows, columns, rest int) []float32 {
	y := make([]float32, len(x))
	for i := range len(x) / rest {
		block, row, column := i/(rows*columns), i/columns%rows, i%columns
		copy(y[((block*columns+column)*rows+row)*rest:], x[i*rest:][:rest])
	}
	return y
}

// No kernel or pass takes a map for a square: with transposed filters, a transposed image gives the transposed map. Training agrees.
func TestADecoderAtAnyShape(t *testing.T) {
	for i, name := range sweptArchitectures() {
		const batch, height, width, outputs, stride = 2, 32, 64, 3, 4
		c := arch.Config{Architecture: name, Width: 0.125, Outputs: outputs, Decoder: stride, Pyramid: i % 2 * 16}
		wide, s := decoding(t, c, height, width)
		tall, mirrored := decoding(t, c, width, height)
		images := noise(batch * height * width * 3)
		calibrated(t, wide, s, batch, images)
		copy(mirrored.Buffers, s.Buffers)
		for _, p := range wide.Params() {
			if len(p.Shape) == 4 {
				copy(mirrored.Params[p.Offset:], transposed(s.Params[p.Offset:][:p.Len], p.Shape[2], p.Shape[3], p.Shape[0]*p.Shape[1]))
			}
		}
		logits := func(n *nn.Network, s *graph.State, images []float32, places chan struct{}) []float32 {
			return inferred(t, freeze(t, n, s, infer.FreezeConfig{}), nn.InferenceConfig{Batch: batch, Places: places}, images).Output(graph.Logits)
		}
		want := logits(wide, s, images, nil)
		back := transposed(logits(tall, mirrored, transposed(images, height, width, 3), nil), width/stride, height/stride, outputs)
		trained := newMapStep(t, wide, s, train.Config{Batch: batch, FreezeNorms: true}).run(t, images).logits
		if a, b := off(back, want), off(trained, want); !(a < 1e-4 && b < 1e-4) {
			t.Errorf("%s: the transposed map differs by %.2g, and that of training by %.2g", name, a, b)
		}
		if !slices.Equal(logits(wide, s, images, make(chan struct{}, 2)), want) {
			t.Errorf("%s: other bits with threads", name)
		}
	}
}

// BenchmarkDecoder is a step of the students for masks and for boxes.
func BenchmarkDecoder(b *testing.B) {
	for _, c := range []arch.Config{{Decoder: 4, Outputs: 11}, {Decoder: 8, Outputs: 7}} {
		b.Run(fmt.Sprint("stride", c.Decoder), func(b *testing.B) {
			const batch, size = 8, 256
			c.Architecture, c.Width = "mobilenet_v3_large", 1
			n, s := decoding(b, c, size, size)
			images := noise(batch * size * size * 3)
			calibrated(b, n, s, batch, images)
			step := newMapStep(b, n, s, train.Config{Batch: batch, Freeze: 2, FreezeNorms: true})
			for b.Loop() {
				step.run(b, images)
			}
			report(b, batch, step.Bytes())
		})
	}
}
