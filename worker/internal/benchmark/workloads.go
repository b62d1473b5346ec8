package benchmark

import (
	_ "embed"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/loss"
	"pupil/worker/optim"
)

// pattern is a file because the output of Go's encoder depends on its version.
//
//go:embed pattern.jpg
var pattern []byte

// augmentation decodes a JPEG, and makes a teacher's and a student's views of it.
func augmentation(s scale, repeat func(round) error) error {
	var key augment.Key
	return repeat(func() (views []float32, err error) {
		img, err := augment.Decode(pattern, 3)
		if err != nil {
			return nil, err
		}
		crop := augment.Crop{Scale: [2]float64{0.5, 1}, Ratio: [2]float64{0.75, 1.33}}
		for _, c := range []augment.Config{
			{Resize: s.size * 8 / 7, Bicubic: true},
			{Crop: crop, Flip: 0.5, Brightness: 0.2, Contrast: 0.2},
			{Crop: crop, Rotate: 20, Saturation: 0.2, Hue: 0.1},
		} {
			c.Size, c.Channels, c.Mean, c.Std = s.size, 3, []float64{0.485, 0.456, 0.406}, []float64{0.229, 0.224, 0.225}
			p, err := augment.New(c)
			if err != nil {
				return nil, err
			}
			view := make([]float32, p.Len())
			for range s.batch {
				key.Sample++
				p.Apply(view, img, key)
				views = append(views, view...)
			}
		}
		return views, nil
	})
}

// inference computes a network's features.
func inference(network func(scale) arch.Config, quantized bool) workload {
	return func(s scale, repeat func(round) error) error {
		n, state, err := seeded(network(s))
		if err != nil {
			return err
		}
		frozen, err := n.Freeze(state, infer.FreezeConfig{Quantized: quantized})
		if err != nil {
			return err
		}
		i, err := frozen.NewInference(nn.InferenceConfig{Batch: s.batch, Places: s.places()})
		if err != nil {
			return err
		}
		defer i.Close()
		images := s.images()
		return repeat(func() ([]float32, error) {
			features, _, err := i.Run(images)
			return features, err
		})
	}
}

// training updates the student's weights, with the settings that init chooses for pretrained or for random ones.
func training(pretrained bool) workload {
	return func(s scale, repeat func(round) error) error {
		n, state, err := seeded(student(s))
		if err != nil {
			return err
		}
		c := train.Config{
			Batch: s.batch, Outputs: []graph.Output{graph.Projection, graph.Logits}, Places: s.places(),
			Gradients: make([]float32, len(state.Params)), Statistics: make([]float32, len(state.Buffers)),
		}
		if c.Loss, err = criterion(s.batch, n.Width(graph.Projection)); err != nil {
			return err
		}
		o := optim.Config{Name: "muon", WeightDecay: 0.05, Momentum: 0.9, Beta1: 0.9, Beta2: 0.999, Epsilon: 1e-8, Threads: s.threads}
		if pretrained {
			o.Name, c.Freeze, c.FreezeNorms = "adamw", 3, true
		}
		optimizer, err := optim.New(o, len(state.Params), groups(n))
		if err != nil {
			return err
		}
		t, err := train.New(n.Graph(), state, c)
		if err != nil {
			return err
		}
		defer t.Close()
		images, step := s.images(), 0
		return repeat(func() ([]float32, error) {
			if err := t.Run(images); err != nil {
				return nil, err
			}
			optim.ClipNorm(c.Gradients, 1)
			optimizer.Step(state.Params, c.Gradients, step, 1e-4)
			step++
			return state.Params, nil
		})
	}
}

func groups(n *nn.Network) (all []optim.Group) {
	for _, p := range n.Params() {
		g := optim.Group{Offset: p.Offset, Len: p.Len, Decay: p.Kind == graph.Weight}
		if len(p.Shape) == 4 && p.Shape[1] > 1 {
			g.Columns = p.Shape[0]
		}
		all = append(all, g)
	}
	return all
}

// criterion is the default loss, on a teacher's stored features and predictions.
func criterion(batch, features int) (train.Criterion, error) {
	terms := []loss.Config{loss.DefaultConfig(loss.PriorMutualInformation), loss.DefaultConfig(loss.KL), loss.DefaultConfig(loss.CrossEntropy)}
	terms[1].Head, terms[2].Head = 1, 1
	heads := []loss.Head{{Teacher: features, Student: features}, {Teacher: classes, Student: classes}}
	l, err := loss.New(terms, heads, batch, seed)
	if err != nil {
		return nil, err
	}
	state, err := l.NewState()
	if err != nil {
		return nil, err
	}
	var b loss.Batch
	lane, r := l.Lane(0, batch), random.New(random.PurposeTest, seed, 2)
	for _, h := range heads {
		b.Heads = append(b.Heads, loss.Pair{Teacher: uniform[float64](r, batch*h.Teacher, -3, 3), Student: make([]float64, batch*h.Student)})
	}
	for range batch {
		b.Labels = append(b.Labels, r.IntN(classes))
	}
	return func(outputs, gradients [][]float32) (float64, error) {
		for h := range heads {
			convert(b.Heads[h].Student, outputs[h])
		}
		result, err := lane.Evaluate(b, state, 0, func([]int64) error { return nil }) // one lane has the whole sums
		if err != nil {
			return 0, err
		}
		for h := range heads {
			convert(gradients[h], result.Gradients[h])
		}
		state = result.State
		return result.Loss, nil
	}, nil
}

func convert[To, From float32 | float64](to []To, from []From) {
	for i, v := range from {
		to[i] = To(v)
	}
}

// places returns a place for each thread, of which the caller has taken one.
func (s scale) places() chan struct{} {
	places := make(chan struct{}, s.threads)
	places <- struct{}{}
	return places
}
