package yolox_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/onnxfile"
	"pupil/internal/net/train"
	"pupil/internal/net/yolox"
	"pupil/internal/tools/testonnx"
	"pupil/storage/safetensors"
)

// An unfolded network gives the logits of the file, with its stored statistics or with those of the batch that it was unfolded on.
func TestUnfold(t *testing.T) {
	const batch, side = 4, 64
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	f, err := onnxfile.Decode(testonnx.YOLOX(side, side, 2), nil)
	must(err)
	c, tensors, err := yolox.Import(f, false)
	must(err)
	n, err := nn.New(c)
	must(err)
	s, images, r := n.NewState(), make([]float32, batch*side*side*3), random.New(random.PurposeTest)
	must(n.Import(s, &safetensors.File{Tensors: tensors}))
	for i := range images {
		images[i] = float32(r.IntN(256)) / 255
	}
	logits := func(c train.Config) (values []float32) {
		c.Batch, c.Outputs, c.Gradients, c.Statistics = batch, []graph.Output{graph.Logits}, make([]float32, len(s.Params)), make([]float32, len(s.Buffers))
		c.Loss = func(outputs, _ [][]float32) (float64, error) {
			values = slices.Clone(outputs[0])
			return 0, nil
		}
		step, err := train.New(n.Graph(), s, c)
		must(err)
		must(step.Run(images))
		return values
	}
	want, was := logits(train.Config{FreezeNorms: true}), yolox.Folded(n.Graph(), s)
	must(yolox.Unfold(n.Graph(), s, slices.Collect(slices.Chunk(images, len(images)/batch))))
	if is := yolox.Folded(n.Graph(), s); is || !was {
		t.Errorf("folded before: %v; and after: %v", was, is)
	}
	for _, c := range []train.Config{{FreezeNorms: true}, {}, {Freeze: 3}} {
		if !slices.EqualFunc(logits(c), want, func(a, b float32) bool { return math.Abs(float64(a-b)) < 1e-4 }) {
			t.Errorf("the logits differ with %d frozen stages, and frozen norms: %v", c.Freeze, c.FreezeNorms)
		}
	}
}
