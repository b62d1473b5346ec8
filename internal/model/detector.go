package model

import (
	"context"
	"slices"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/learn/feature"
	"pupil/internal/task"
	"pupil/internal/task/detector"
)

// This file holds how a stream runs a network that finds objects by words, such as OWL-ViT.

// Detects reports whether the model finds objects by their names.
func (m *Model) Detects() bool { return m.Config.Transformer.Query > 0 }

func (m *Model) detector() detector.Network {
	t := m.Config.Transformer
	n := detector.Network{Size: m.Config.Size, Grid: m.Config.Size / t.Patch, Query: t.Query, Padded: t.Padded}
	if m.rescales {
		n.Trained = t.Grid
	}
	return n
}

// Finder returns the head of a classifier that a detector has made of words, and nil for any other.
func (c *Classifier) Finder() *detector.Head {
	h, _ := c.finder.(*detector.Head)
	return h
}

// PatchLayout is that of an image that a detector has seen in some tiles along a side.
func (m *Model) PatchLayout(tiles int) feature.Layout {
	if m.FindsOwn() {
		return feature.Layout{Width: m.keeper().Width()}
	}
	return feature.Layout{Width: len(detector.Views(tiles)) * m.detector().Width(), Half: true}
}

// detectAll is the pass for StreamConfig.Dense with a detector. A map's Values are the patches of all views of its image.
func (c *computer) detectAll(ctx context.Context, w *work) error {
	return c.each(ctx, w, func(i int, data []byte) (broken, err error) {
		return c.detect(ctx, &w.results[i], data, w.items[i].Decoding)
	})
}

// detect fills in the patches of one image. It returns a fault of the image as broken, and any other as err.
func (c *computer) detect(ctx context.Context, to *Result, data []byte, by augment.Decoding) (broken, err error) {
	img, shared, broken := c.model.DecodeImage(data, by)
	if broken != nil {
		return broken, nil
	}
	common, key := cacheKeys(data, by)
	if shared {
		key = common
	}
	to.Dense, to.Cached = &task.Map{}, true
	to.Dense.Width, to.Dense.Height = uprightSize(data, img)
	for next, views := 0, detector.Views(c.config.Tiles); next < len(views) && to.Broken == nil; next++ {
		if err := c.look(ctx, to, img, views[next], append(slices.Clip(key), byte(min(next, 1)*len(views)), byte(next))); err != nil {
			return nil, err
		}
		if h := c.config.finder; next == 0 && c.config.Tiles == 0 && h != nil && to.Broken == nil {
			views = detector.Views(h.TilesFor(to.Dense.Values, max(img.Width, img.Height)))
		}
	}
	return nil, nil
}

// look appends the patches of one view to a result.
func (c *computer) look(ctx context.Context, to *Result, img *augment.Image, view target.Rect, key []byte) (err error) {
	if c.cache != nil {
		if patches, hit := c.cache.Get(ctx, key); hit {
			to.Dense.Values = append(to.Dense.Values, patches...)
			return nil
		}
	}
	if to.Cached = false; c.config.CachedOnly {
		to.Broken = errUncached
		return nil
	}
	m, network := c.model, c.model.detector()
	if err := c.start(1); err != nil {
		return err
	}
	pixels, filled := network.Cut(img, view)
	m.view.Apply(c.slot(0), pixels, augment.Key{})
	out, err := c.runner.Run(c.slot(0))
	if err == nil {
		err = CheckFinite(out.maps)
	}
	if err != nil {
		return err
	}
	patches := network.Patches(out.maps, filled)
	m.PatchLayout(1).Round(patches)
	if err := CheckFinite(patches); err != nil {
		return err
	}
	if to.Dense.Values = append(to.Dense.Values, patches...); c.cache != nil {
		c.cache.Put(ctx, key, patches)
	}
	return context.Cause(ctx)
}
