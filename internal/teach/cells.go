package teach

import (
	"context"
	"errors"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/viewset"
	"pupil/internal/task/patches"
	"pupil/storage/diskcache"
)

// PatchSource returns the teacher's maps for a job with teacher.patches. It first computes any that the store lacks, and keeps none in memory. Each worker
// finds the same components, from the same images. The maps of a remote store are kept in a cache on disk, which may be nil.
func (x *Extractor) PatchSource(ctx context.Context, disk *diskcache.Cache) (*patches.Source, error) {
	reducer, err := x.reducer(ctx)
	if err != nil {
		return nil, err
	}
	read, err := x.cellReader(ctx, disk)
	if err != nil {
		return nil, err
	}
	side, _, _ := x.job.Trained.FeatureMap()
	s := &patches.Source{Grid: reducer.Grid(), Cells: side}
	s.Read = func(ctx context.Context, views []viewset.View) ([]float32, error) {
		maps, err := read(ctx, views)
		if err != nil {
			return nil, err
		}
		return reducer.Reduce(maps), nil
	}
	s.Plain, err = augment.NewViews(nil, x.teacher.View(), augment.PolicyIndependent)
	return s, err
}

// reducer is fitted to the plain views of a sample of the training images.
func (x *Extractor) reducer(ctx context.Context) (*patches.Reducer, error) {
	const most = 200 // images
	numbers, err := x.all(ctx)
	if err != nil {
		return nil, err
	}
	if len(numbers) == 0 {
		return nil, errors.New("no image of dataset.train can be decoded; pack the dataset again")
	}
	sample, err := x.store.ReadCells(ctx, nil, subset.Spread(numbers, most)...)
	if err != nil {
		return nil, err
	}
	return patches.NewReducer(sample, x.teacher.Grid().Coarse(), x.job.Spec.Patches()), nil
}

// cellReader returns a function that reads the stored maps of views in any order. Goroutines may call it concurrently.
func (x *Extractor) cellReader(ctx context.Context, disk *diskcache.Cache) (func(context.Context, []viewset.View) ([]float32, error), error) {
	parts, err := x.withRefit(ctx)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		if _, err := part.all(ctx); err != nil {
			return nil, err
		}
		part.store.Scatter(disk)
	}
	return func(ctx context.Context, views []viewset.View) (maps []float32, err error) {
		x.reading.Lock()
		defer x.reading.Unlock()
		maps = make([]float32, 0, len(views)*x.layout().Cells)
		for i := 0; err == nil && i < len(views); i++ {
			if v := views[i]; v.Plain() {
				k := min(v.Image/x.data.Count(), 1)
				maps, err = parts[k].store.ReadCells(ctx, maps, v.Image-k*x.data.Count())
			} else {
				maps, err = x.views.ReadCells(ctx, maps, v)
			}
		}
		return maps, err
	}, nil
}
