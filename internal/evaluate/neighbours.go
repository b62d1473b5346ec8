package evaluate

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
	"pupil/internal/model"
)

const (
	nearestCount = 10   // neighbours of an image that are compared
	mostSearched = 1000 // images that are searched for them; up to half are held-out ones
)

// compareNeighbours measures how many of the teacher's nearest neighbours the student finds, which needs no labels. It returns nil if there are so
// few images that any network would find most of them.
func (e *evaluation) compareNeighbours(ctx context.Context, trained *model.Model) (*wire.Neighbours, error) {
	teacher, err := e.openTeacher()
	if err != nil {
		return nil, err
	}
	want, err := e.search(ctx, "the teacher", teacher)
	if err != nil || want.among <= 2*nearestCount {
		return nil, err
	}
	untrained, err := e.openUntrained(ctx)
	if err != nil {
		return nil, err
	}
	before, err := e.search(ctx, "the untrained student", untrained)
	if err != nil {
		return nil, err
	}
	after, err := e.search(ctx, "the student", trained)
	if err != nil {
		return nil, err
	}
	return &wire.Neighbours{
		Of: nearestCount, Untrained: want.shared(before), Student: want.shared(after),
		Queries: len(want.nearest), Among: want.among, HeldOut: want.heldOut,
	}, nil
}

// neighbourhoods is the result of one network's search.
type neighbourhoods struct {
	nearest [][]int32 // for each query, the indices of its neighbours
	among   int       // images that were searched
	heldOut bool      // the queries are held-out images
}

// search finds nearest neighbours in a fixed sample of the job's images. The queries are its held-out images, or all of them if it has none.
func (e *evaluation) search(ctx context.Context, network string, m *model.Model) (n neighbourhoods, err error) {
	e.network = network
	width := m.FeatureWidth()
	held, err := e.unitFeatures(ctx, m, e.test, mostSearched/2)
	if err != nil {
		return n, err
	}
	training, err := e.unitFeatures(ctx, m, e.job.Data, mostSearched-len(held)/width)
	if err != nil {
		return n, err
	}
	all, queries := slices.Concat(held, training), held
	if len(held) == 0 {
		queries = training
	}
	n = neighbourhoods{nearest: make([][]int32, len(queries)/width), among: len(all) / width, heldOut: len(held) > 0}
	neighbour.Search(vector.Flat(queries, width), all, nearestCount+1, e.Threads, func(query int, found neighbour.List) {
		for _, f := range found {
			if int(f.Index) != query && len(n.nearest[query]) < nearestCount {
				n.nearest[query] = append(n.nearest[query], f.Index)
			}
		}
	})
	return n, nil
}

// unitFeatures returns the normalised features of up to limit images of a dataset, which may be nil.
func (e *evaluation) unitFeatures(ctx context.Context, m *model.Model, d *dataset.Dataset, limit int) ([]float32, error) {
	if d == nil {
		return nil, nil
	}
	set := images.FromDataset(d, limit)
	f, err := e.collect(ctx, m, set, func(done int) { e.report("neighbours of %d of %d images", done, set.Count) })
	if err != nil {
		return nil, fmt.Errorf("evaluate %s: %w", e.network, err)
	}
	return model.Unit(e.withRows(f).Values, f.Width), nil
}

// shared returns the mean number of a query's neighbours that two searches have in common.
func (n neighbourhoods) shared(other neighbourhoods) float64 {
	count := 0
	for query, nearest := range n.nearest {
		for _, image := range nearest {
			if slices.Contains(other.nearest[query], image) {
				count++
			}
		}
	}
	return float64(count) / float64(len(n.nearest))
}
