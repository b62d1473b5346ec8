package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"image"
	"slices"
	"sync"

	"pupil/augment"
	"pupil/internal/net/arch"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/yolo"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// Dense reports whether the model has a decoder, as a student for masks or boxes does. Its outputs are then a map of the whole image.
func (m *Model) Dense() bool { return m.Config.Decoder > 0 }

// CheckFeatures returns an error unless the model describes an image by one vector.
func (m *Model) CheckFeatures() error {
	if m.Dense() {
		return fmt.Errorf("this student finds %s, and has no features or classes of a whole image; use it with pupil predict, serve or export",
			cmp.Or(m.Config.Task, "maps"))
	}
	return nil
}

// checkTask returns an error unless a config's task, decoder, classes and outputs go together. A network that names nothing is only timed.
func checkTask(t task.Task, c nn.ModelConfig) error {
	dense, ok := t.(scene.Task)
	switch {
	case ok && c.Decoder == 0:
		return fmt.Errorf("the task is %s, but there is no decoder", t.Name())
	case ok && dense.Channels(len(c.Classes), c.Decoder) != c.Outputs:
		return fmt.Errorf("outputs is %d, but %s with these %d classes need %d", c.Outputs, t.Name(), len(c.Classes), dense.Channels(len(c.Classes), c.Decoder))
	case ok && len(slices.Compact(slices.Sorted(slices.Values(c.Classes)))) < len(c.Classes):
		return errors.New("two classes have the same name")
	case !ok && c.Decoder > 0 && (c.Task != "" || len(c.Classes) > 0):
		return fmt.Errorf("there is a decoder, but the task is %s, not masks or boxes", t.Name())
	}
	if checker, checks := t.(task.Checker); checks && (ok || len(c.Classes) > 0) {
		return checker.Check(c.Classes, nil)
	}
	return nil
}

// shorterSide is that of the images that the model sees, before any part is cut from them.
func (m *Model) shorterSide() int { return cmp.Or(m.Config.Resize, m.Config.Size) }

// rescale is Resize for a Dense model.
func (m *Model) rescale(shorter int) (err error) {
	if shorter < arch.Multiple || shorter > 2*arch.MaxSize {
		return fmt.Errorf("the shorter side is %d; it must be %d to %d", shorter, arch.Multiple, 2*arch.MaxSize)
	}
	if shorter == m.shorterSide() {
		return nil
	}
	if m.decodesBoxes() {
		return m.resizeDetector(shorter)
	}
	if width, height := arch.Frame(shorter, m.Config.Aspect); max(width, height) > arch.MaxSize { // a YOLOX then sees tiles, as a student does
		m.convention = yolo.Convention{}
	}
	m.Config.Size, m.Config.Resize, m.Digest = min(m.Config.Size, shorter-shorter%arch.Multiple), shorter, digestAt(m.base, shorter)
	m.Network, err = nn.New(m.Config.Config)
	return err
}

// shapes keeps a Dense model frozen for the last few shapes of input.
type shapes struct {
	mu     sync.Mutex
	recent recent[*nn.Frozen]
}

func (m *Model) frozenAt(shape image.Point) (*nn.Frozen, error) {
	const kept = 6
	m.settled.Store(true)
	m.shapes.mu.Lock()
	defer m.shapes.mu.Unlock()
	return m.shapes.recent.get(shape, kept, func(*nn.Frozen) {}, func() (*nn.Frozen, error) {
		n, err := m.Network.At(shape.Y, shape.X)
		if err != nil {
			return nil, err
		}
		return n.FreezeAsTrained(m.State, m.Config, infer.FreezeConfig{Quantized: m.Int8})
	})
}

// recent is a cache by shape, with the last one used at its end.
type recent[T any] []shaped[T]

type shaped[T any] struct {
	shape image.Point
	value T
}

func (r *recent[T]) get(shape image.Point, most int, drop func(T), build func() (T, error)) (value T, err error) {
	if i := slices.IndexFunc(*r, func(s shaped[T]) bool { return s.shape == shape }); i >= 0 {
		value = (*r)[i].value
		*r = append(slices.Delete(*r, i, i+1), shaped[T]{shape, value})
		return value, nil
	}
	if len(*r) == most {
		drop((*r)[0].value)
		*r = slices.Delete(*r, 0, 1)
	}
	if value, err = build(); err == nil {
		*r = append(*r, shaped[T]{shape, value})
	}
	return value, err
}

// Mapper computes the maps of a Dense model, one image at a time. It is not safe for concurrent use.
type Mapper struct {
	model      *Model
	inferences recent[*nn.Inference]
	values     []float32 // of a tile
}

// NewMapper returns a Mapper, which must be closed.
func (m *Model) NewMapper() *Mapper { return &Mapper{model: m} }

// Close releases the memory of the networks.
func (r *Mapper) Close() {
	for _, s := range r.inferences {
		s.value.Close()
	}
	r.inferences = nil
}

// Scene is a decoded image, with the plan for its map.
type Scene struct {
	pixels        *augment.Image
	width, height int // upright, as in the file; the pixels of a large JPEG may be fewer
	across, down  axis
}

// DecodeScene decodes an image for a Mapper. Its errors are the image's.
func (m *Model) DecodeScene(data []byte, by augment.Decoding) (_ *Scene, err error) {
	img := m.draft(data)
	if img == nil {
		img, _, err = m.view.Decode(by, data, m.Config.Channels, m.MaxPixels)
	}
	if err != nil {
		return nil, err
	}
	s := &Scene{pixels: img}
	s.width, s.height = uprightSize(data, img)
	return s, m.plan(s)
}

// uprightSize is that of an image as its file has it. A large JPEG may be decoded to fewer pixels.
func uprightSize(data []byte, decoded *augment.Image) (width, height int) {
	_, width, height, err := augment.Describe(data)
	switch {
	case err != nil || width*height <= decoded.Width*decoded.Height:
		return decoded.Width, decoded.Height
	case augment.Orientation(data) >= 5:
		return height, width
	}
	return width, height
}

// plan chooses the size and the tiles. It refuses a sliver that would be enlarged to a huge strip, and a map of more than a gigabyte.
func (m *Model) plan(s *Scene) error {
	const longest, mostValues = 64, 1 << 28
	if m.letterboxes() {
		return nil
	}
	shorter := m.shorterSide()
	scale := float64(shorter) / float64(min(s.width, s.height))
	width, height := scale*float64(s.width), scale*float64(s.height)
	if max(width, height) > float64(longest*shorter) && scale > 2 || width*height*float64(m.Config.Outputs) > float64(m.Config.Decoder*m.Config.Decoder)*mostValues {
		return fmt.Errorf("%w: its %d x %d pixels would become %.0f x %.0f for this student; cut it into pieces, or give a smaller --size",
			augment.ErrTooLarge, s.width, s.height, width, height)
	}
	s.across, s.down = newAxis(width), newAxis(height)
	return nil
}

func (r *Mapper) inference(shape image.Point, freeze func() (*nn.Frozen, error)) (*nn.Inference, error) {
	const kept = 2 // enough for landscapes and portraits
	return r.inferences.get(shape, kept, (*nn.Inference).Close, func() (*nn.Inference, error) {
		frozen, err := freeze()
		if err != nil {
			return nil, err
		}
		return frozen.NewInference(nn.InferenceConfig{Batch: 1})
	})
}

// Map returns the logits of a whole image.
func (r *Mapper) Map(ctx context.Context, s *Scene) (*task.Map, error) {
	if r.model.letterboxes() {
		return r.letterboxed(s)
	}
	m, stride, shape := r.model, r.model.Config.Decoder, image.Pt(s.across.tile, s.down.tile)
	inference, err := r.inference(shape, func() (*nn.Frozen, error) { return m.frozenAt(shape) })
	if err != nil {
		return nil, err
	}
	out := &task.Map{Rows: s.down.length / stride, Columns: s.across.length / stride, Channels: m.Config.Outputs, Width: s.width, Height: s.height}
	out.Values = make([]float32, out.Rows*out.Columns*out.Channels)
	r.values = slices.Grow(r.values[:0], shape.X*shape.Y*m.Config.Channels)[:shape.X*shape.Y*m.Config.Channels]
	for _, y := range s.down.spans {
		for _, x := range s.across.spans {
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			m.view.Stretch(r.values, s.pixels, s.across.length, s.down.length, image.Rectangle{Max: shape}.Add(image.Pt(x.start, y.start)))
			pooled, logits, err := inference.Run(r.values)
			if err != nil {
				return nil, err
			}
			out.Pooled = append(out.Pooled, make([]float32, len(pooled)-len(out.Pooled))...)
			for i, v := range pooled {
				out.Pooled[i] += v / float32(len(s.down.spans)*len(s.across.spans))
			}
			stitch(out, logits, shape.X/stride, x.in(stride), y.in(stride))
		}
	}
	return out, CheckFinite(out.Values)
}

// mapAll is the pass for StreamConfig.Dense.
func (c *computer) mapAll(ctx context.Context, w *work) error {
	return c.each(ctx, w, func(i int, data []byte) (broken, err error) {
		to, key := &w.results[i], ShareKey(w.results[i].Sum, w.items[i].Decoding)
		if to.Dense = c.model.maps.get(key); to.Dense != nil {
			to.Pooled = to.Dense.Pooled
			return nil, nil
		}
		if to.Dense, broken, err = c.mapOf(ctx, data, w.items[i].Decoding); broken == nil && err == nil {
			to.Pooled = to.Dense.Pooled
			c.model.maps.Put(key, *to.Dense)
		}
		return broken, err
	})
}

// mapOf returns the map of an encoded image. Its errors are as in each.
func (c *computer) mapOf(ctx context.Context, data []byte, by augment.Decoding) (m *task.Map, broken, err error) {
	if c.mapper == nil {
		c.mapper = c.model.NewMapper()
	}
	s, broken := c.model.DecodeScene(data, by)
	if broken == nil {
		m, err = c.mapper.Map(ctx, s)
	}
	return m, broken, err
}

// PredictMap is Predict for a Dense model.
func (c *Classifier) PredictMap(m *task.Map, o task.Options) task.Prediction {
	if c.finder != nil {
		return c.finder.Predict(m, o)
	}
	return c.Task().Predict(task.Outputs{Names: c.Classes, Map: m, Calibration: c.Calibration()}, o)
}
