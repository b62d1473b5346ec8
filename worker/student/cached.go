package student

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"sync"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/job/setup"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/net/yolo"
	"pupil/internal/task/patches"
	"pupil/storage"
)

// costly is the multiply-adds of an image from which on a network's results are worth keeping: ResNet-18 has 1.8e9 at 224 pixels, MobileNetV2 0.3e9.
const costly = 1e9

// Teacher is the teacher of a job that has one, on plain views.
func Teacher(j *setup.Job) (*Model, error) {
	if j.TeacherFile != nil {
		return &Model{file: j.TeacherFile}, nil
	}
	m, err := NewModel(j.Teacher, j.TeacherState, j.TeacherConfig)
	if err == nil {
		m.Digest, m.base, m.source = j.TeacherDigest, j.TeacherDigest, j.TeacherSource
		m.rescales = m.detects() && j.Spec.Teacher.Head.Rescale
		if m.source != nil {
			m.convention = m.source.Convention
		}
		if m.letterboxes() && !j.Spec.Teacher.Head.Native {
			m.convention = m.convention.Earlier()
		}
		if m.findsOwn() && j.Spec.Teacher.Head.Crowds {
			err = m.expectCrowds(j)
		}
		unshared := m.frozen
		m.frozen = sync.OnceValues(func() (*nn.Frozen, error) {
			if m.settled.Store(true); m.Network != j.Teacher { // it was resized
				return unshared()
			}
			return j.PackTeacher(m.Int8)
		})
	}
	return m, err
}

// MultiplyAdds is what the network costs for one image.
func (m *Model) MultiplyAdds() (sum int64) {
	for _, l := range m.Network.Layers() {
		sum += l.MultiplyAdds
	}
	return sum
}

func (m *Model) worthCaching() bool {
	return m.Cache != nil && m.Digest != "" && m.MultiplyAdds() >= costly
}

// cached opens the results of a stream in the model's cache. It returns nil if it keeps none.
func (m *Model) cached(ctx context.Context, c StreamConfig) *featurecache.Vectors {
	switch {
	case !m.worthCaching():
		return nil
	case c.Dense:
		return m.Cache.Open(ctx, m.function(), m.patchLayout(1))
	case c.Maps:
		return m.Cache.Open(ctx, m.function(), m.mapLayout())
	}
	return m.Cache.Open(ctx, m.function(), m.withCells(m.rowLayout(), c))
}

// withCells adds the map to a layout, if a stream has cells.
func (m *Model) withCells(l feature.Layout, c StreamConfig) feature.Layout {
	if c.cells {
		l.Cells = m.grid().Coarse().Len()
	}
	return l
}

// grid is that of the network's last map.
func (m *Model) grid() patches.Grid {
	side, _, channels := m.Network.FeatureMap()
	return patches.Grid{Side: side, Channels: channels}
}

func (m *Model) rowLayout() feature.Layout {
	return feature.Layout{Width: m.Network.Features() + m.Config.Outputs + m.Config.Projection}
}

func (m *Model) mapLayout() feature.Layout {
	rows, columns, channels := m.Network.FeatureMap()
	return feature.Layout{Width: rows * columns * channels, Half: true}
}

// function is all that the model's results depend on besides the image and the kernels.
func (m *Model) function() any {
	native := m.convention
	if native == yolo.Generic { // whose stored boxes keep their name
		native = yolo.Convention{}
	}
	return struct {
		Digest    string
		Network   arch.Config
		View      augment.Config
		Int8      bool
		MaxPixels int             // a cache hit must not let an image pass that would be refused
		Rescales  bool            `json:",omitempty"`
		Detector  yolo.Convention `json:",omitzero"`
	}{cmp.Or(m.base, m.Digest), m.Config.Config, m.view.Config(), m.Int8, max(m.MaxPixels, augment.MaxPixels), m.rescales, native}
}

// cacheKeys name an encoded image in the cache. Most images have the same pixels in every decoding, and are kept under the common key: so an image
// is found whether it comes from a folder or from a packed dataset. The others are kept under their decoding's own.
func cacheKeys(data []byte, by augment.Decoding) (common, own []byte) {
	sum := sha256.Sum256(data)
	common = append(sum[:], byte(augment.Repeated))
	return common, append(slices.Clip(common), byte(by))
}

// row is what the cache keeps of a result.
func (r *Result) row() []float32 { return slices.Concat(r.Pooled, r.Logits, r.Projection, r.Map) }

// fromRow fills a result from the cache.
func (m *Model) fromRow(to *Result, row []float32) {
	to.Pooled = next(&row, m.Network.Features())
	if m.Config.Outputs > 0 {
		to.Logits = next(&row, m.Config.Outputs)
	}
	to.Projection = next(&row, m.Config.Projection)
	to.Map = next(&row, len(row))
}

// errUncached takes the place of a result that a stream was told not to compute.
var errUncached = errors.New("the image is not in the feature cache")

// ShareFeatures copies the teachers' features of a job's images from a cache into a store that lacks them, so that workers need not compute them. It
// computes none itself, and returns how many it has copied.
func ShareFeatures(ctx context.Context, j *setup.Job, cache *featurecache.Cache, store storage.Bucket, progress func(done, total int)) (copied int, err error) {
	first, err := newExtractor(ctx, j, 1, cache, store)
	if err != nil {
		return 0, err
	}
	test, err := j.OpenTest(ctx)
	if err != nil {
		return 0, err
	}
	for _, x := range []*Extractor{first, first.second} {
		for _, d := range []*dataset.Dataset{j.Data, test} {
			if x == nil || d == nil || x.teacher.cached(ctx, x.stream()).Empty() {
				continue
			}
			n, err := x.share(ctx, d, progress)
			if copied += n; err != nil {
				return copied, err
			}
		}
	}
	return copied, nil
}

func (x *Extractor) share(ctx context.Context, d *dataset.Dataset, progress func(done, total int)) (copied int, err error) {
	if err := x.open(ctx, d); err != nil {
		return 0, err
	}
	missing, err := x.store.Missing(ctx, subset.All(d.Count()))
	if err != nil {
		return 0, err
	}
	done := 0
	x.cachedOnly = true
	err = x.compute(ctx, missing, func(_ int, r Result) error {
		if done++; r.Cached {
			copied++
		}
		progress(done, len(missing))
		return nil
	})
	return copied, err
}
