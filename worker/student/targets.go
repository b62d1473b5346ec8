package student

import (
	"context"
	"sync"

	"pupil/coordinator/wire"
	"pupil/internal/data/viewset"
	"pupil/internal/kernel/vector"
	"pupil/storage/diskcache"
)

// Targets returns the features that the student learns, [images, width]: of the training images, and then of those that a refit adds. It computes any that
// the store lacks. Those of broken images are zeros.
func (x *Extractor) Targets(ctx context.Context) ([]float32, error) {
	width := x.job.TeacherFeatures()
	targets := make([]float32, (x.data.Count()+x.job.Refit.Count)*width)
	fill := func(from *Extractor, first int) error {
		numbers, err := from.all(ctx)
		if err != nil {
			return err
		}
		return from.each(ctx, numbers, func(image int, features []float32) error {
			copy(targets[(first+image)*width:], features)
			return nil
		})
	}
	if err := fill(x, 0); err != nil || x.job.Refit.Count == 0 {
		return targets, err
	}
	held, err := x.over(ctx, x.job.Refit.Data)
	if err != nil {
		return nil, err
	}
	return targets, fill(held, x.data.Count())
}

// TargetReader returns a function that reads rows of Targets as they are needed, for jobs with too many to hold. Goroutines may call it concurrently.
// The features of a remote store are kept in a cache on disk, which may be nil.
func (x *Extractor) TargetReader(ctx context.Context, disk *diskcache.Cache) (func(ctx context.Context, images []int) ([]float32, error), error) {
	parts := []*Extractor{x}
	if x.job.Refit.Count > 0 {
		held, err := x.over(ctx, x.job.Refit.Data)
		if err != nil {
			return nil, err
		}
		parts = append(parts, held)
	}
	taught := make([]bool, x.data.Count()+x.job.Refit.Count)
	for k, part := range parts {
		numbers, err := part.all(ctx)
		if err != nil {
			return nil, err
		}
		for _, image := range numbers {
			taught[k*x.data.Count()+image] = true
		}
		if part.store != nil {
			part.store.Scatter(disk)
		}
	}
	var mu sync.Mutex // a store is for one goroutine
	width := x.job.TeacherFeatures()
	return func(ctx context.Context, images []int) ([]float32, error) {
		mu.Lock()
		defer mu.Unlock()
		rows := make([]float32, len(images)*width)
		for i, image := range images {
			if !taught[image] {
				continue
			}
			k := min(image/x.data.Count(), 1)
			row, err := parts[k].features(ctx, []int{image - k*x.data.Count()})
			if err != nil {
				return nil, err
			}
			copy(rows[i*width:], row)
		}
		return rows, nil
	}, nil
}

// ViewReader returns a function that reads the teacher's features of stored views, and gives them to its head, which may be nil. It first computes any
// that the store lacks. It keeps none in memory, and is otherwise like TargetReader.
func (x *Extractor) ViewReader(ctx context.Context, head *Head, disk *diskcache.Cache) (viewset.Reader, error) {
	for from, size := 0, wire.ShardSize(x.Images()); from < x.job.Stored.Initial(); from += size {
		if err := x.ensureViews(ctx, from, from+size); err != nil {
			return nil, err
		}
	}
	var teachers []func(context.Context, viewset.View) ([]float32, error)
	for from := x; from != nil; from = from.second {
		plain, err := from.TargetReader(ctx, disk)
		if err != nil {
			return nil, err
		}
		from.views.store.Scatter(disk)
		teachers = append(teachers, func(ctx context.Context, v viewset.View) ([]float32, error) {
			if v.Plain() {
				return plain(ctx, []int{v.Image})
			}
			return from.views.features(ctx, v)
		})
	}
	var mu sync.Mutex // a store is for one goroutine
	return func(ctx context.Context, views []viewset.View) (features, logits []float32, err error) {
		mu.Lock()
		defer mu.Unlock()
		for _, v := range views {
			var both []float32
			for _, read := range teachers {
				row, err := read(ctx, v)
				if err != nil {
					return nil, nil, err
				}
				both = append(both, row...)
			}
			features = append(features, both[:x.job.TeacherFeatures()]...)
			for k := 0; head != nil && k < len(head.Bias); k++ {
				logits = append(logits, head.Bias[k]+float32(vector.Dot(both, head.Weights[k*head.Width:][:head.Width])))
			}
		}
		return features, logits, nil
	}, nil
}
