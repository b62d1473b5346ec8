package model

import (
	"fmt"

	"pupil/augment"
	"pupil/internal/kernel"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

// MaxBatch bounds how many images are computed at once.
const MaxBatch = 1024

// shrink is the ratio of the sizes of batches that a Runner has graphs for.
const shrink = 4

// Runner computes a model's outputs for batches of up to a number of images. It has a graph for that number, and
// smaller ones for what is left, so that few images cost little; they are made when they are first needed. An image's
// outputs have the same bits in every batch. It is not safe for concurrent use.
type Runner struct {
	model   *Model
	sizes   []int // descending, to 1
	graphs  []*nn.Inference
	also    []graph.Output // see nn.InferenceConfig
	coarse  bool           // the Outputs have the maps on their coarse grid
	threads int            // that share each batch; 0: one

	quick  *Runner   // of the model's quick student; nil: it has not been needed yet
	halved []float32 // the last input, if this is such a runner
}

// Outputs are what a network computes for some images, row-major. An output that the network lacks is nil.
type Outputs struct {
	Pooled     []float32 // [n, Features]
	Logits     []float32 // [n, Outputs]
	Projection []float32 // [n, Projection]
	Cells      []float32 // the feature maps on their coarse grid, after AddCells

	maps []float32 // the feature maps as they are
}

// NewRunner makes a Runner for batches of up to batch images.
func (m *Model) NewRunner(batch int) (*Runner, error) {
	if err := checkBatch(batch); err != nil {
		return nil, err
	}
	if err := m.Freeze(); err != nil {
		return nil, err
	}
	return m.runner(batch), nil
}

// runner is NewRunner for a valid batch. It leaves the network to be frozen for the first image, which a quick student may never pass on.
func (m *Model) runner(batch int) *Runner {
	r := &Runner{model: m}
	for n := batch; n > 1; n = (n + shrink - 1) / shrink {
		r.sizes = append(r.sizes, n)
	}
	r.sizes = append(r.sizes, 1)
	r.graphs = make([]*nn.Inference, len(r.sizes))
	return r
}

func checkBatch(batch int) error {
	if batch < 1 || batch > MaxBatch {
		return fmt.Errorf("the batch is %d; it must be in 1..%d", batch, MaxBatch)
	}
	return nil
}

// Share lets some threads work on each batch together.
func (r *Runner) Share(threads int) { r.threads = threads }

// AddCells has the runner give the cells of each image too.
func (r *Runner) AddCells() { r.also, r.coarse = []graph.Output{graph.FeatureMap}, true }

// Warm makes all graphs now.
func (r *Runner) Warm() error {
	for i := range r.sizes {
		if _, err := r.graph(i); err != nil {
			return err
		}
	}
	return nil
}

func (r *Runner) graph(i int) (*nn.Inference, error) {
	if r.graphs[i] == nil {
		c := nn.InferenceConfig{Batch: r.sizes[i], Also: r.also}
		if r.threads > 1 {
			c.Places = make(chan struct{}, r.threads-1) // the caller takes none
		}
		frozen, err := r.model.frozen()
		if err != nil {
			return nil, err
		}
		if r.graphs[i], err = frozen.NewInference(c); err != nil {
			return nil, err
		}
	}
	return r.graphs[i], nil
}

// Run computes the outputs of images [n, size, size, channels], n at most the batch. They are copies.
func (r *Runner) Run(images []float32) (Outputs, error) {
	var out Outputs
	each := r.model.view.Len()
	if c := r.model.Config; r.model.halves {
		r.halved = kernel.AppendHalved(r.halved[:0], images, c.Size, c.Channels)
		images, each = r.halved, each/4
	}
	for i := 0; len(images) > 0; {
		n := r.sizes[i]
		if len(images) < n*each {
			i++
			continue
		}
		g, err := r.graph(i)
		if err != nil {
			return Outputs{}, err
		}
		pooled, logits, err := g.Run(images[:n*each])
		if err != nil {
			return Outputs{}, err
		}
		out.Pooled = append(out.Pooled, pooled...)
		out.Logits = append(out.Logits, logits...)
		out.Projection = append(out.Projection, g.Output(graph.Projection)...)
		if r.coarse {
			out.Cells = append(out.Cells, r.model.Grid().Pool(g.Output(graph.FeatureMap))...)
		} else if r.also != nil {
			out.maps = append(out.maps, g.Output(graph.FeatureMap)...)
		}
		images = images[n*each:]
	}
	return out, nil
}

// Close releases the graphs. No Run may follow.
func (r *Runner) Close() {
	for _, g := range r.graphs {
		if g != nil {
			g.Close()
		}
	}
	if r.graphs = nil; r.quick != nil {
		r.quick.Close()
	}
}

// Decode fills to, [size, size, channels], with the network's input for an encoded image. key seeds the view's random operations.
func (m *Model) Decode(to []float32, data []byte, key augment.Key) error {
	_, _, err := m.decode(to, data, key, augment.Interpolated)
	return err
}

// decode also returns the results of decodeImage.
func (m *Model) decode(to []float32, data []byte, key augment.Key, by augment.Decoding) (img *augment.Image, shared bool, err error) {
	if img, shared = m.draft(data), true; img == nil {
		img, shared, err = m.DecodeImage(data, by)
	}
	if err == nil {
		m.view.Apply(to, img, key)
	}
	return img, shared, err
}

// draft returns a large photograph at a fraction of its size, if the model reads them that way. Otherwise it returns nil.
func (m *Model) draft(data []byte) *augment.Image {
	if !m.Config.Draft {
		return nil
	}
	return augment.Draft(data, m.Config.Channels, m.shorterSide())
}

// DecodeImage returns the upright image, and whether all decodings give the same pixels. Only the interpolated decoder can tell, so it runs first.
func (m *Model) DecodeImage(data []byte, by augment.Decoding) (img *augment.Image, shared bool, err error) {
	channels := m.view.Config().Channels
	img, shared, err = m.view.Decode(augment.Interpolated, data, channels, m.MaxPixels)
	if !shared && by != augment.Interpolated {
		img, _, err = m.view.Decode(by, data, channels, m.MaxPixels)
	}
	return img, shared, err
}
