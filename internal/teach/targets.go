package teach

import (
	"context"
	"sync"

	"pupil/internal/base/subset"
	"pupil/internal/data/viewset"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/storage/diskcache"
)

// Targets returns the features that the student learns, [images, width]: of the training images, and then of those that a refit adds. It computes any that
// the store lacks. Those of broken images are zeros.
func (x *Extractor) Targets(ctx context.Context) ([]float32, error) {
	read, err := x.targetReader(ctx, false, nil)
	if err != nil {
		return nil, err
	}
	return read(ctx, subset.All(x.data.Count()+x.job.Refit.Count))
}

// TargetReader returns a function that reads rows of Targets as they are needed, for jobs with too many to hold. Goroutines may call it concurrently.
// The features of a remote store are kept in a cache on disk, which may be nil.
func (x *Extractor) TargetReader(ctx context.Context, disk *diskcache.Cache) (func(ctx context.Context, images []int) ([]float32, error), error) {
	return x.targetReader(ctx, true, disk)
}

// targetReader is TargetReader for rows that are read in random order if scattered is set, and else in their own.
func (x *Extractor) targetReader(ctx context.Context, scattered bool, disk *diskcache.Cache) (func(context.Context, []int) ([]float32, error), error) {
	parts, err := x.withRefit(ctx)
	if err != nil {
		return nil, err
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
		if scattered && part.store != nil {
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

// withRefit returns the extractor, followed by one for the images that a refit adds.
func (x *Extractor) withRefit(ctx context.Context) ([]*Extractor, error) {
	if x.job.Refit.Count == 0 {
		return []*Extractor{x}, nil
	}
	held, err := x.over(ctx, x.job.Refit.Data)
	return []*Extractor{x, held}, err
}

// ViewReader returns a function that reads the teacher's features of stored views, and gives them to its head, which may be nil. It first computes any
// that the store lacks. It keeps none in memory, and is otherwise like TargetReader.
func (x *Extractor) ViewReader(ctx context.Context, head *model.Head, disk *diskcache.Cache) (viewset.Reader, error) {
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
		from.views.Scatter(disk)
		teachers = append(teachers, func(ctx context.Context, v viewset.View) ([]float32, error) {
			if v.Plain() {
				return plain(ctx, []int{v.Image})
			}
			return from.views.Read(ctx, nil, v)
		})
	}
	return func(ctx context.Context, views []viewset.View) (features, logits []float32, err error) {
		x.reading.Lock()
		defer x.reading.Unlock()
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
