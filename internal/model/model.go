package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"pupil/augment"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/stored"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/net/yolo"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// Model is a trained network, ready to be used. After Match it is immutable and safe for concurrent use.
type Model struct {
	Network *nn.Network
	State   *graph.State
	Config  nn.ModelConfig
	Digest  string         // of the model's bytes and how its images are prepared, see weights.Model
	Folder  storage.Bucket // where it lies
	Notes   []string       // for the user: what was assumed, and what is most likely wrong
	Origin  origin.Sources // as far as its own files reveal it; nil: it was not opened by its name

	// MaxPixels lets images be larger than augment.Decode takes them; see augment.DecodeWithin. It is set before the model is used.
	MaxPixels int

	// Int8 computes in int8 and int16; see nn.FreezeConfig.Quantized. It is set before the model is used. Some models are Quantized regardless.
	Int8 bool

	// Coarse makes those integers coarser in a transformer; see infer.FreezeConfig.Coarse. It is set before the model is used.
	Coarse bool

	variant cascade.Variant // from the folder's cascade.VariantFile, if it has one

	// Cache keeps what Stream computes, if the network is costly and has a Digest; nil: nothing is kept. It is set before the model is used.
	Cache *featurecache.Cache

	task   task.Task
	view   *augment.Pipeline
	frozen func() (*nn.Frozen, error) // made when it is first needed
	shapes *shapes                    // in its place, of a Dense model
	halved func() (*Model, error)     // see Halved
	halves bool                       // this is such a model
	maps   *MapCache                  // of a Dense model that is being evaluated

	rescales   bool            // a detector corrects its boxes for a reduced input; see job.Head.Rescale
	convention yolo.Convention // of a detector's ONNX file
	crowds     detector.Keeper // of a job with teacher.head.crowds

	file      stored.Rows // in place of a network, of a teacher that is a file of features
	fileWidth int

	source   *weights.Model // nil: it was not opened by its name
	base     string         // its Digest before any Resize
	settled  *atomic.Bool   // something relies on the model as it is, so Match cannot change it
	revision *revision      // nil: all builds prepare its images alike
}

// ErrModel says that a folder holds no model that can be used. Test for it with errors.Is.
var ErrModel = errors.New("no usable model")

// Read opens the model that locate finds at an address. Weights that are not finite are refused.
func Read(ctx context.Context, locate weights.Locator, address string, o weights.Options) (*Model, error) {
	opened, err := locate.Open(ctx, address, o)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, fmt.Errorf("%w in %s: give a weights file, or a model folder with %s and %s, such as a run's student folder: %w",
			ErrModel, address, nn.ConfigFile, nn.WeightsFile, err)
	}
	if err != nil {
		return nil, refuse(ctx, err)
	}
	n, s, c, err := opened.Network()
	if err != nil {
		return nil, refuse(ctx, err)
	}
	m, err := usable(n, s, c, opened.Folder, opened.File)
	if err != nil {
		return nil, err
	}
	m.Digest, m.Notes, m.source, m.convention = opened.Digest, opened.Notes, opened, opened.Convention
	if names := opened.ImageNetClasses(); names != nil {
		m.Config.Classes = names
	}
	if opened.Revised != "" && o.Earlier {
		m.revision = &revision{other: opened.Revised}
	} else if opened.Revised != "" {
		m.Digest, m.revision = opened.Revised, &revision{other: cmp.Or(opened.Superseded, opened.Digest), locate: locate, address: address, options: o}
	}
	m.base = m.Digest
	if err := m.openVariant(ctx); err != nil {
		return nil, refuse(ctx, err)
	}
	if m.Origin, err = opened.Sources(ctx); err != nil {
		return nil, refuse(ctx, err)
	}
	if m.Config.Normalize == nil {
		m.Notes = append(m.Notes, address+` does not specify how images are normalised, so the network gets values from 0 to 1; if it was trained differently, add the mean and std to `+nn.ConfigFile+`, e.g. for ImageNet "normalize": {"mean": [0.485, 0.456, 0.406], "std": [0.229, 0.224, 0.225]}`)
	}
	return m, nil
}

// refuse says that there is no model, unless the reason lies elsewhere.
func refuse(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w: %w", ErrModel, err)
}

// Load reads the model of a bucket. Weights that are not finite are refused.
func Load(ctx context.Context, b storage.Bucket) (*Model, error) {
	n, s, c, digest, err := nn.LoadFolder(ctx, b)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrModel, err)
	}
	m, err := usable(n, s, c, b, nn.WeightsFile)
	if err != nil {
		return nil, err
	}
	m.Digest, m.base = digest, digest
	return m, nil
}

func usable(n *nn.Network, s *graph.State, c nn.ModelConfig, folder storage.Bucket, file string) (*Model, error) {
	if err := finite(n, s); err != nil {
		return nil, fmt.Errorf("%w: %s/%s: %w", ErrModel, folder.URL(), file, err)
	}
	m, err := NewModel(n, s, c)
	if err != nil {
		return nil, err
	}
	m.Folder = folder
	return m, nil
}

// NewModel is a network that is in memory; it has no digest. s must not change any more.
func NewModel(n *nn.Network, s *graph.State, c nn.ModelConfig) (*Model, error) {
	view, err := c.PlainView()
	if err != nil {
		return nil, err
	}
	t, err := tasks.Find(c.Task)
	if err == nil {
		err = checkTask(t, c)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrModel, nn.ConfigFile, err)
	}
	m := &Model{Network: n, State: s, Config: c, task: t, view: view, settled: new(atomic.Bool), shapes: new(shapes)}
	if m.decodesBoxes() { // The convention is the generic one until the model's file says otherwise.
		m.convention = yolo.Generic
	}
	m.frozen = sync.OnceValues(func() (*nn.Frozen, error) {
		m.settled.Store(true)
		return m.Network.FreezeAsTrained(m.State, m.Config, infer.FreezeConfig{Quantized: m.Quantized(), Coarse: m.Coarse, Rough: m.Rough()})
	})
	m.halved = sync.OnceValues(m.halve)
	return m, nil
}

// With is the model with images seen through another view, for what it does to them: of the same size and channels.
func (m *Model) With(view *augment.Pipeline) (*Model, error) {
	if got, want := view.Config(), m.view.Config(); got.Size != want.Size || got.Channels != want.Channels {
		return nil, fmt.Errorf("a view of %d x %d x %d for a network of %d x %d x %d", got.Size, got.Size, got.Channels,
			want.Size, want.Size, want.Channels)
	}
	other := *m
	other.view, other.Cache, other.maps = view, nil, nil // the view may be random
	return &other, nil
}

// In returns the model as it lies in another folder, to which its files have been copied.
func (m *Model) In(folder storage.Bucket) *Model {
	other := *m
	other.Folder = folder
	return &other
}

// Source returns the model as it was found, or nil if it was not opened by its name.
func (m *Model) Source() *weights.Model { return m.source }

// Resized reports whether the model has been given another size than its own.
func (m *Model) Resized() bool { return m.Digest != m.base }

// Freeze prepares the network for inference now, which else its first image would wait for.
func (m *Model) Freeze() error {
	_, err := m.frozen()
	return err
}

// View is what images go through.
func (m *Model) View() *augment.Pipeline { return m.view }

// finite names the first tensor with a value that is not.
func finite(n *nn.Network, s *graph.State) error {
	g := n.Graph()
	for _, list := range []struct {
		tensors []*graph.Param
		values  func(*graph.Param) []float32
	}{
		{g.Params, func(p *graph.Param) []float32 { return p.Of(s.Params) }},
		{g.Buffers, func(p *graph.Param) []float32 { return p.Of(s.Buffers) }},
		{g.Fixed, func(p *graph.Param) []float32 { return s.Fixed[p.Index] }},
	} {
		for _, p := range list.tensors {
			for _, v := range list.values(p) {
				if math.Float32bits(v)&exponent == exponent {
					return fmt.Errorf("tensor %s has the value %v; the training that produced it diverged", p.Name, v)
				}
			}
		}
	}
	return nil
}

// exponent is the bits of a float32 that are all set in an infinity and in NaN.
const exponent = 0x7f800000

// Refitted reports whether the model has learned its job's held-out images.
func (m *Model) Refitted() bool { return m.Config.Provenance != nil && m.Config.Provenance.Refit != "" }
