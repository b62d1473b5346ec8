package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/kernel/transformer"
	"pupil/internal/models/stock"
	"pupil/internal/ops/workercmd"
	"pupil/storage/dataset"
)

// What Config.Model may be, besides a model.
const (
	DefaultModel = "hf://facebook/dinov2-small"
	None         = "none"
)

// model is a network that the worker's executable runs.
type model struct {
	Config
	address string
	int8    bool
}

// chooseModel fetches the model. Without one it returns nil, and notes what follows from that.
func (c Config) chooseModel(ctx context.Context, note func(string)) (*model, error) {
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
	return &model{c, cmp.Or(found.Pinned(), c.Model), c.Model == "" && transformer.QuantizingPays()}, nil // what int8 does to other networks is not known
}

// features returns those of images that can be decoded, [images, width]. They go through the feature cache.
func (m *model) features(ctx context.Context, images []dataset.Image, whole bool, progress func(done, total int)) ([]float32, error) {
	network := workercmd.Network{Address: m.address, Size: m.Size, Int8: m.int8, Whole: whole}
	if m.Remote != nil {
		return m.Remote(ctx, network, images)
	}
	worker := workercmd.Command{Binary: m.WorkerBinary, Note: func(text string) {
		if strings.HasPrefix(text, "the feature cache") {
			m.Notice("note: " + text)
		}
	}}
	read := func(yield func([]byte, error) bool) {
		for _, image := range images {
			data, err := image.Read(ctx)
			if err != nil {
				err = fmt.Errorf("read %s: %w", image.Origin, err)
			}
			if !yield(data, err) {
				return
			}
		}
	}
	var features []float32
	err := worker.Features(ctx, network, read, func(row []float32) {
		if features == nil {
			features = make([]float32, 0, len(images)*len(row))
		}
		features = append(features, row...)
		progress(len(features)/len(row), len(images))
	})
	if refusal, ok := errors.AsType[*workercmd.Refusal](err); ok {
		err = fmt.Errorf("compute features: %w", err)
		if refusal.WrongUse {
			err = usage.Mark(err)
		}
	}
	return features, err
}
