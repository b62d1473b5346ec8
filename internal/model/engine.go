package model

import (
	"cmp"
	"context"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/face"
	"pupil/internal/task/detector"
)

// Engine computes the Results of images as they arrive, whether the network is pooled or dense. It is not safe for concurrent use.
type Engine struct {
	model   *Model
	runner  *Runner
	mapper  *Mapper   // in place of the runner
	patches *computer // of a detector that finds objects by words; made for the first such image
	joined  []float32 // the values of the last batch
}

// Input is an image that is ready for an Engine.
type Input struct {
	values  []float32
	encoded []byte         // in place of the values for a Dense model, whose decoded images are too large to wait in a queue
	faces   *face.Search   // see PrepareFaces
	finder  *detector.Head // see Predictor.Prepare
	quick   *Predictor     // likewise: that of an image which a quick student sees first
}

// Encoded returns the image if it is left to Engine.Run to decode it, and otherwise nil.
func (in Input) Encoded() []byte { return in.encoded }

// Prepare makes an Input of an encoded image. Its errors are the image's, and Engine.Run may find others.
func (m *Model) Prepare(data []byte) (Input, error) {
	if m.Dense() {
		return Input{encoded: data}, nil
	}
	in := Input{values: make([]float32, m.view.Len())}
	return in, m.Decode(in.values, data, augment.Key{})
}

// Prepare is Model.Prepare for an image that is to be predicted.
func (p *Predictor) Prepare(data []byte) (Input, error) {
	if finder := p.Classifier.Finder(); finder != nil {
		return Input{encoded: data, finder: finder}, nil
	}
	in, err := p.Model.Prepare(data)
	if p.Classifier.quick != nil {
		in.quick = p
	}
	return in, err
}

// NewEngine returns an Engine for batches of up to so many images. It must be closed.
func (m *Model) NewEngine(batch int) (*Engine, error) {
	if m.Dense() {
		return &Engine{model: m, mapper: m.NewMapper()}, nil
	}
	if m.Detects() {
		batch = 1
	}
	r, err := m.NewRunner(batch)
	if err != nil {
		return nil, err
	}
	return &Engine{model: m, runner: r}, r.Warm()
}

// Batch is the most inputs that Run takes. Maps differ in their shapes, and so cannot share a batch.
func (e *Engine) Batch() int {
	if e.mapper != nil {
		return 1
	}
	return e.runner.sizes[0]
}

// Run computes a Result for each input. ctx interrupts only a map or a search for faces, which can take long.
func (e *Engine) Run(ctx context.Context, inputs []Input) (results []Result, err error) {
	m, results := e.model, make([]Result, len(inputs))
	if e.mapper != nil {
		var scene *Scene
		if scene, results[0].Broken = m.DecodeScene(inputs[0].encoded, augment.Interpolated); results[0].Broken == nil {
			if results[0].Dense, err = e.mapper.Map(ctx, scene); err == nil {
				results[0].Pooled = results[0].Dense.Pooled
			}
		}
		return results, err
	}
	if finder := inputs[0].finder; finder != nil {
		e.patches = cmp.Or(e.patches, &computer{model: m, config: StreamConfig{Batch: 1, Dense: true}})
		e.patches.config.finder = finder
		results[0].Broken, err = e.patches.detect(ctx, &results[0], inputs[0].encoded, augment.Interpolated)
		return results, err
	}
	if len(inputs) == 1 && inputs[0].faces != nil {
		broken, err := e.runner.faces(ctx, &results[0], inputs[0].encoded, augment.Interpolated, augment.Key{}, StreamConfig{Faces: inputs[0].faces})
		results[0].Broken = cmp.Or(broken, results[0].Broken)
		return results, err
	}
	return results, e.pool(inputs, results)
}

// pool fills the results of decoded images. The student sees those that no quick student has answered.
func (e *Engine) pool(inputs []Input, results []Result) error {
	if first := subset.Where(len(inputs), func(i int) bool { return inputs[i].quick != nil }); len(first) > 0 {
		err := e.runner.glance(e.join(subset.Pick(inputs, first)), func(i int) (*Result, *Predictor) { return &results[first[i]], inputs[first[i]].quick })
		if err != nil {
			return err
		}
	}
	left := subset.Where(len(inputs), func(i int) bool { return !results[i].ByQuick })
	out, err := e.runner.Run(e.join(subset.Pick(inputs, left)))
	for _, i := range left {
		results[i].Pooled, results[i].Logits = vector.Next(&out.Pooled, e.model.Network.Features()), vector.Next(&out.Logits, e.model.Config.Outputs)
	}
	return err
}

// WarmQuick readies the quick student of a classifier, which else the first image would wait for. The classifier may be nil, or have none.
func (e *Engine) WarmQuick(c *Classifier) error {
	if c == nil || c.quick == nil {
		return nil
	}
	quick, err := e.runner.startQuick()
	if err != nil {
		return err
	}
	return quick.Warm()
}

// join returns the values of a batch in one piece, which is valid until the next call. A single image is not copied.
func (e *Engine) join(inputs []Input) []float32 {
	if len(inputs) == 1 {
		return inputs[0].values
	}
	e.joined = e.joined[:0]
	for _, in := range inputs {
		e.joined = append(e.joined, in.values...)
	}
	return e.joined
}

// Close releases the networks' memory.
func (e *Engine) Close() {
	if e.patches != nil {
		e.patches.close()
	}
	if e.mapper != nil {
		e.mapper.Close()
	} else {
		e.runner.Close()
	}
}
