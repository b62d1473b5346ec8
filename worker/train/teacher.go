package train

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/task/objective"
	"pupil/worker/feed"
)

// teacher is a lane's teacher. What an image gives does not depend on the others.
type teacher struct {
	frozen *nn.Frozen
	config nn.InferenceConfig // of a whole batch
	view   int                // values of an image
	all    *nn.Inference
	few    *nn.Inference // for a part of a batch; nil: it was not needed yet

	pool  *kernel.AdaptivePool // from its feature map to the student's grid; nil: the loss compares no maps
	cells []float32
}

func newTeacher(c Config, config nn.InferenceConfig) (t *teacher, err error) {
	n := c.Teacher.Network()
	in := n.Config()
	t = &teacher{frozen: c.Teacher, config: config, view: in.Size * in.Size * in.Channels}
	if slices.ContainsFunc(c.Heads, func(h objective.Head) bool { return h.Teacher == graph.FeatureMap }) {
		side, _, channels := n.FeatureMap()
		grid := c.Student.Grid()
		t.config.Also = []graph.Output{graph.FeatureMap}
		t.pool, t.cells = &kernel.AdaptivePool{In: side, Out: grid, C: channels}, make([]float32, config.Batch*grid*grid*channels)
	}
	if t.all, err = c.Teacher.NewInference(t.config); err != nil {
		return nil, err
	}
	return t, nil
}

// ask computes some images of a batch. The outputs hold until the next call.
func (t *teacher) ask(views []float32) (o feed.Outputs, err error) {
	images := len(views) / t.view
	if images == t.config.Batch {
		return t.run(t.all, views)
	}
	const part = 4 // of a batch
	c := t.config
	c.Batch = (c.Batch + part - 1) / part
	if t.few == nil {
		if t.few, err = t.frozen.NewInference(c); err != nil {
			return o, err
		}
	}
	for first := 0; first < images; first += c.Batch {
		some := views[first*t.view:]
		n := min(c.Batch, images-first)
		if n < c.Batch { // the rest is black
			some = append(slices.Clone(some), make([]float32, (c.Batch-n)*t.view)...)
		}
		got, err := t.run(t.few, some[:c.Batch*t.view])
		if err != nil {
			return o, err
		}
		o.Pooled = append(o.Pooled, got.Pooled[:len(got.Pooled)/c.Batch*n]...)
		o.Logits = append(o.Logits, got.Logits[:len(got.Logits)/c.Batch*n]...)
	}
	return o, nil
}

func (t *teacher) run(i *nn.Inference, views []float32) (o feed.Outputs, err error) {
	if o.Pooled, o.Logits, err = i.Run(views); err != nil || t.pool == nil {
		return o, err
	}
	images := len(views) / t.view
	o.Pooled = t.cells[:len(t.cells)/t.config.Batch*images]
	t.pool.Forward(images, i.Output(graph.FeatureMap), o.Pooled)
	return o, nil
}

func (t *teacher) close() {
	t.all.Close()
	if t.few != nil {
		t.few.Close()
	}
}
