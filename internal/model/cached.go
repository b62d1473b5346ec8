package model

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/stored"
	"pupil/internal/net/arch"
	"pupil/internal/net/yolo"
	"pupil/internal/task/patches"
)

// costly is the multiply-adds of an image from which on a network's results are worth keeping: ResNet-18 has 1.8e9 at 224 pixels, MobileNetV2 0.3e9.
const costly = 1e9

// MultiplyAdds is what the network costs for one image.
func (m *Model) MultiplyAdds() (sum int64) {
	for _, l := range m.Network.Layers() {
		sum += l.MultiplyAdds
	}
	return sum
}

// WorthCaching reports whether the model has a cache, and takes longer to compute a result than to look it up.
func (m *Model) WorthCaching() bool {
	return m.Cache != nil && m.Digest != "" && m.MultiplyAdds() >= costly
}

// OpenCache opens the results of a stream in the model's cache. It returns nil if it keeps none.
func (m *Model) OpenCache(ctx context.Context, c StreamConfig) *featurecache.Vectors {
	switch {
	case !m.WorthCaching():
		return nil
	case c.Dense:
		return m.Cache.Open(ctx, m.Identity(), m.PatchLayout(1))
	case c.Maps:
		return m.Cache.Open(ctx, m.Identity(), m.MapLayout())
	}
	return m.Cache.Open(ctx, m.Identity(), m.WithCells(m.RowLayout(), c))
}

// WithCells adds the map to a layout, if a stream has cells.
func (m *Model) WithCells(l feature.Layout, c StreamConfig) feature.Layout {
	if c.Cells {
		l.Cells = m.Grid().Coarse().Len()
	}
	return l
}

// Grid is that of the network's last map.
func (m *Model) Grid() patches.Grid {
	side, _, channels := m.Network.FeatureMap()
	return patches.Grid{Side: side, Channels: channels}
}

// RowLayout is that of the outputs for one image, side by side.
func (m *Model) RowLayout() feature.Layout {
	return feature.Layout{Width: m.Network.Features() + m.Config.Outputs + m.Config.Projection}
}

// MapLayout is that of one image's feature map.
func (m *Model) MapLayout() feature.Layout {
	rows, columns, channels := m.Network.FeatureMap()
	return feature.Layout{Width: rows * columns * channels, Half: true}
}

// Identity is all that the model's results depend on besides the image and the kernels.
func (m *Model) Identity() any {
	native := m.convention
	if native == yolo.Generic { // Boxes of the generic convention are stored under the empty one.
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
		Rough     bool            `json:",omitempty"`
		Coarse    bool            `json:",omitempty"`
		Draft     bool            `json:",omitempty"`
	}{
		cmp.Or(m.base, m.Digest), m.Config.Config, m.view.Config(), m.Int8 || m.variant.Model == cascade.Int8, max(m.MaxPixels, augment.MaxPixels),
		m.rescales, native, m.variant.Rough, m.Coarse, m.Config.Draft,
	}
}

// cacheKeys name an encoded image in the cache. Most images have the same pixels in every decoding, and are kept under the common key: so an image
// is found whether it comes from a folder or from a packed dataset. The others are kept under their decoding's own.
func cacheKeys(data []byte, by augment.Decoding) (common, own []byte) {
	sum := sha256.Sum256(data)
	common = append(sum[:], byte(augment.Repeated))
	return common, append(slices.Clip(common), byte(by))
}

// Row is what the cache keeps of a result.
func (r *Result) Row() []float32 { return slices.Concat(r.Pooled, r.Logits, r.Projection, r.Map) }

// fromRow fills a result from the cache.
func (m *Model) fromRow(to *Result, row []float32) {
	to.Pooled = vector.Next(&row, m.Network.Features())
	if m.Config.Outputs > 0 {
		to.Logits = vector.Next(&row, m.Config.Outputs)
	}
	to.Projection = vector.Next(&row, m.Config.Projection)
	to.Map = vector.Next(&row, len(row))
}

// errUncached takes the place of a result that a stream was told not to compute.
var errUncached = errors.New("the image is not in the feature cache")

// Computation streams a dataset's images through the network, and stores a row of each result. done is called after each image, also a broken one.
func (m *Model) Computation(d *dataset.Dataset, c StreamConfig, row func(*Result) []float32, done func(image int, r Result) error) stored.Compute[int] {
	return func(ctx context.Context, numbers []int, add stored.Add[int]) error {
		return m.Stream(ctx, images.FromNumbers(d, numbers), c, func(r Result) (err error) {
			image := numbers[0]
			if numbers = numbers[1:]; r.Broken == nil {
				err = add(image, row(&r))
			}
			return cmp.Or(err, done(image, r))
		})
	}
}
