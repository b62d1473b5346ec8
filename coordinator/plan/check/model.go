package check

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/base/usage"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
	"pupil/internal/zoo/weights"
)

// What Config.Model may be, besides a model.
const (
	DefaultModel = "hf://facebook/dinov2-small"
	None         = "none"
)

// chooseModel fetches the model. Without one it returns nil, and notes what follows from that.
func (c Config) chooseModel(ctx context.Context, note func(string)) (*weights.Model, error) {
	const without = "only pixels, file names and timestamps are compared; this finds duplicates, clips and poor quality, but not wrong labels or outliers"
	if c.Model == None {
		note("without a model " + without)
		return nil, nil
	}
	bar := c.Progress("downloading the model", "kB")
	found, err := stock.Open(ctx, c.Model, stock.DINOv2, func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) })
	switch bar.Close(); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil && c.Model == "":
		note(fmt.Sprintf("the default model is not available (%v), so %s; use --model to load another one from a folder or file", err, without))
		return nil, nil
	case err != nil:
		return nil, usage.Mark(fmt.Errorf("--model: %w", err))
	}
	for _, text := range found.Notes {
		c.Notice("note: " + text)
	}
	return found, nil
}

// features returns those of a collection's images, [images, width].
func (c Config) features(ctx context.Context, model *weights.Model, all *Collection) ([]float32, error) {
	spec := extract.Choose(model, c.Model, all.side)
	spec.Size = cmp.Or(c.Size, spec.Size)
	if c.Remote != nil {
		return c.Remote(ctx, spec, all.Images)
	}
	x, err := extract.Open(ctx, spec)
	if err != nil {
		return nil, err
	}
	read := func(i int) ([]byte, error) { return all.read(ctx, i) }
	features, bar := make([]float32, 0, len(all.Images)*x.Width()), c.Progress("extracting features", "images")
	err = x.Each(ctx, len(all.Images), read, func(i int, row []float32) {
		features = append(features, row...)
		bar.Set(i+1, len(all.Images))
	})
	bar.Close()
	if warning := x.Cache.Warning(); warning != "" {
		c.Notice("note: " + warning)
	}
	return features, err
}
