package nn_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testsweep"
)

// noise is n standard normal numbers, always the same.
func noise(n int) []float32 {
	r := random.New(random.PurposeTest, uint64(n))
	v := make([]float32, n)
	for i := range v {
		v[i] = float32(r.Normal())
	}
	return v
}

// Lanes share a state; what one computes must not depend on what others do meanwhile.
func TestLanesRunSideBySideWithTheSameBits(t *testing.T) {
	for i, network := range references {
		t.Run(network.name, func(t *testing.T) {
			r := loadReference(t, i)
			const lanes = 3
			inputs := make([][]float32, lanes)
			alone := make([]*step, lanes)
			for l := range lanes {
				inputs[l] = slices.Clone(r.images)
				slices.Reverse(inputs[l][l*1000:])
				alone[l] = newStep(t, r.network, r.state, referenceBatch, graph.Logits, meanSquare)
				alone[l].run(t, inputs[l])
			}
			together := make([]*step, lanes)
			errs := make([]error, lanes)
			var barrier, done sync.WaitGroup
			barrier.Add(lanes) // all lanes meet in the criterion, as they do when it reduces a sum
			for l := range lanes {
				done.Go(func() {
					criterion := func(f, g [][]float32) (float64, error) {
						barrier.Done()
						barrier.Wait()
						return meanSquare(f, g)
					}
					together[l] = newStep(t, r.network, r.state, referenceBatch, graph.Logits, criterion)
					errs[l] = together[l].training.Run(inputs[l])
				})
			}
			done.Wait()
			for l := range lanes {
				if errs[l] != nil {
					t.Fatal(errs[l])
				}
				if !slices.Equal(alone[l].gradients, together[l].gradients) ||
					!slices.Equal(alone[l].statistics, together[l].statistics) {
					t.Errorf("lane %d has other bits", l)
				}
			}
		})
	}
}

func TestErrorsComeBackAsTheyAre(t *testing.T) {
	r := loadReference(t, 0)
	fail := true
	s := newStep(t, r.network, r.state, referenceBatch, graph.Logits, func(f, g [][]float32) (float64, error) {
		if fail {
			return 0, fmt.Errorf("step 7: %w", errCriterion)
		}
		return meanSquare(f, g)
	})
	err := s.training.Run(r.images)
	if !errors.Is(err, errCriterion) || err.Error() != "step 7: "+errCriterion.Error() {
		t.Errorf("got %v", err)
	}
	if len(s.order) > 0 {
		t.Error("there was a backward pass")
	}
	fail = false
	s.run(t, r.images)
	if len(s.order) != len(r.network.Params()) {
		t.Error("the run after a failed one is not whole")
	}
	if err := s.training.Run(r.images[1:]); err == nil || !strings.Contains(err.Error(), "4 images of 64x64x3") {
		t.Errorf("a short batch: got %v", err)
	}
}

func TestPanicsBecomeErrors(t *testing.T) {
	r := loadReference(t, 0)
	s := newStep(t, r.network, r.state, referenceBatch, graph.Logits, func(_, _ [][]float32) (float64, error) {
		panic("no such class")
	})
	if err := s.training.Run(r.images); err == nil || !strings.Contains(err.Error(), "no such class") {
		t.Errorf("got %v", err)
	}
}

// tiny is a network whose runs take about a millisecond.
var tiny = arch.Config{Architecture: "mobilenet_v3_small", Width: 0.125, Outputs: 2, Size: 8, Channels: 1}

// narrow is the smallest network whose runs have every kind of layer but the gate.
func narrow(t *testing.T) *nn.Network {
	t.Helper()
	n, err := nn.NewResNet(arch.ResNet{Blocks: [4]int{1, 1, 1, 1}, Planes: 1},
		arch.Config{Outputs: 2, Size: 33, Channels: 1})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// gorgonia's machine makes some small objects for each operation of a run; kernels and operations make none.
func TestAllocationsOfARun(t *testing.T) {
	for _, test := range []struct {
		name                string
		network             *nn.Network
		training, inference float64
	}{
		{"resnet", narrow(t), 520, 76},
		{"mobilenet_v3", mustNew(t, tiny), 2819, 271},
	} {
		s := test.network.NewState()
		test.network.Init(s, 1)
		training, err := train.New(test.network.Graph(), s, train.Config{
			Batch: 2, Outputs: []graph.Output{graph.Logits}, Loss: meanSquare,
			Gradients: make([]float32, len(s.Params)), Statistics: make([]float32, len(s.Buffers)),
		})
		if err != nil {
			t.Fatal(err)
		}
		inference, err := test.network.NewInference(s, 2)
		if err != nil {
			t.Fatal(err)
		}
		size := test.network.Config().Size
		images := noise(2 * size * size)
		for what, run := range map[string]struct {
			most float64
			run  func() error
		}{
			"training":  {test.training, func() error { return training.Run(images) }},
			"inference": {test.inference, func() error { _, _, err := inference.Run(images); return err }},
		} {
			got := testing.AllocsPerRun(100, func() {
				if err := run.run(); err != nil {
					t.Fatal(err)
				}
			})
			if got > run.most {
				t.Errorf("%s: %s makes %v allocations a run, more than %v", test.name, what, got, run.most)
			}
			t.Logf("%s: %s makes %v allocations a run", test.name, what, got)
		}
		training.Close()
		inference.Close()
	}
}

func TestFrozenWeightsStay(t *testing.T) {
	r := loadReference(t, 2)
	inference, err := r.network.NewInference(r.state, referenceBatch)
	if err != nil {
		t.Fatal(err)
	}
	defer inference.Close()
	clear(r.state.Params)
	clear(r.state.Buffers)
	_, logits, err := inference.Run(r.images)
	if err != nil {
		t.Fatal(err)
	}
	r.check(t, "eval.logits", logits)
}

// With frozen norms the forward pass is that of inference, and the gradient is its slope.
func TestFrozenNorms(t *testing.T) {
	for _, architecture := range []string{"mobilenet_v3_small", "resnet10"} {
		n, err := nn.New(arch.Config{Architecture: architecture, Width: 0.25, Size: 48, Channels: 3, Outputs: 3})
		if err != nil {
			t.Fatal(err)
		}
		s, images := n.NewState(), noise(4*48*48*3)
		n.Init(s, 1)
		var logits []float32
		c := train.Config{
			Batch: 4, Outputs: []graph.Output{graph.Logits}, Gradients: make([]float32, len(s.Params)), Statistics: make([]float32, len(s.Buffers)),
			Loss: func(features, gradients [][]float32) (float64, error) {
				logits = slices.Clone(features[0])
				clear(gradients[0])
				gradients[0][0] = 1 // the loss is the first logit
				return 0, nil
			},
		}
		run := func() {
			training, err := train.New(n.Graph(), s, c)
			if err == nil {
				defer training.Close()
				err = training.Run(images)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		run()
		copy(s.Buffers, c.Statistics) // these suit the weights; the variances are unbiased, so a little larger
		c.FreezeNorms = true
		run()
		frozen, err := n.Freeze(s, infer.FreezeConfig{})
		if err != nil {
			t.Fatal(err)
		}
		var want []float32
		inference, err := frozen.NewInference(nn.InferenceConfig{Batch: 4})
		if err == nil {
			defer inference.Close()
			_, want, err = inference.Run(images)
		}
		if d := testmodel.Distance(logits, want); err != nil || d > 1e-3 || !slices.Equal(c.Statistics, s.Buffers) {
			t.Fatalf("%s: %v; the logits differ from those of inference by %g, or the statistics are others", architecture, err, d)
		}
		const rise = 1e-3
		before, squares := logits[0], 0.0
		for _, g := range c.Gradients {
			squares += float64(g) * float64(g)
		}
		for i, g := range c.Gradients {
			s.Params[i] += float32(rise / squares * float64(g))
		}
		if run(); math.Abs(float64(logits[0]-before)/rise-1) > 0.05 {
			t.Errorf("%s: a step along the gradient raises the logit by %g, want %g", architecture, logits[0]-before, rise)
		}
	}
}

// Frozen stages with frozen norms are computed by inference. The other gradients are those without frozen stages, also after the frozen weights
// were replaced, as by a checkpoint.
func TestFrozenStagesAndNorms(t *testing.T) {
	for _, architecture := range testsweep.Every(5, []string{"mobilenet_v3_small", "mobilenet_v4_conv_small", "mobilenet_v4_conv_medium", "efficientnet_lite0", "resnet10"}) {
		n, err := nn.New(arch.Config{Architecture: architecture, Width: 1, Size: 64, Channels: 3, Outputs: 3})
		if err != nil {
			t.Fatal(err)
		}
		s, images := n.NewState(), noise(2*64*64*3)
		build := func(freeze int, norms bool) (run func() train.Config) {
			c := train.Config{
				Batch: 2, Outputs: []graph.Output{graph.Logits}, Freeze: freeze, FreezeNorms: norms,
				Gradients: make([]float32, len(s.Params)), Statistics: make([]float32, len(s.Buffers)),
				Loss: func(features, gradients [][]float32) (float64, error) { copy(gradients[0], features[0]); return 0, nil },
			}
			training, err := train.New(n.Graph(), s, c)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(training.Close)
			return func() train.Config {
				if err := training.Run(images); err != nil {
					t.Fatal(err)
				}
				return c
			}
		}
		calibrate, whole, frozen := build(0, false), build(0, true), build(3, true)
		for seed := range uint64(2) {
			n.Init(s, seed)
			copy(s.Buffers, calibrate().Statistics)
			got, want := frozen(), whole()
			first := slices.IndexFunc(got.Gradients, func(g float32) bool { return g != 0 })
			if first < 1_000 || !slices.Equal(got.Statistics, s.Buffers) {
				t.Fatalf("%s, seed %d: gradient %d is not 0, or the statistics have changed", architecture, seed, first)
			}
			// The gradient of the last bias is the sum of the logits. The others jump wherever rounding moves a value across the kink of a ReLU.
			for from, tolerance := range map[int]float64{len(s.Params) - 3: 1e-3, first: 0.1} {
				if d := testmodel.Distance(got.Gradients[from:], want.Gradients[from:]); d > tolerance {
					t.Errorf("%s, seed %d: the gradients from %d on differ by %g", architecture, seed, from, d)
				}
			}
		}
	}
}

// Begin and Continue give the bits of Run, with the weights at the time of Continue. A Run does not use what was begun.
func TestBeginAndContinue(t *testing.T) {
	n, err := nn.New(arch.Config{Architecture: "resnet10_cifar", Width: 0.25, Size: 28, Channels: 3, Outputs: 3})
	if err != nil {
		t.Fatal(err)
	}
	s, both := n.NewState(), noise(2*28*28*3)
	images, others := both[:len(both)/2], both[len(both)/2:]
	c := train.Config{
		Batch: 1, Outputs: []graph.Output{graph.Logits}, Freeze: 2, FreezeNorms: true,
		Gradients: make([]float32, len(s.Params)), Statistics: make([]float32, len(s.Buffers)),
		Loss: func(features, gradients [][]float32) (float64, error) { copy(gradients[0], features[0]); return 0, nil },
	}
	training, err := train.New(n.Graph(), s, c)
	if err != nil {
		t.Fatal(err)
	}
	defer training.Close()
	reset := func(seed uint64) error { n.Init(s, seed); return nil }
	gradients := func(errs ...error) []float32 {
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
		return slices.Clone(c.Gradients)
	}
	want := gradients(reset(1), training.Run(images))
	for name, got := range map[string][]float32{
		"continued":          gradients(training.Run(others), training.Begin(images), training.Continue()),
		"other images begun": gradients(training.Begin(others), training.Run(images)),
		"other weights":      gradients(reset(2), training.Begin(images), reset(1), training.Continue()),
	} {
		if !slices.Equal(got, want) {
			t.Errorf("%s: the gradients differ", name)
		}
	}
}
