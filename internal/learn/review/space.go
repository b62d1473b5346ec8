package review

import (
	"context"
	"errors"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/duplicate"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// neighbours is the number of nearest images that are kept for each image.
const neighbours = 16

// space views the images as unit vectors from their mean.
type space struct {
	images   []Picture
	classes  int
	members  [][]int // the images of each class
	omitted  int
	threads  int
	meter    *meter
	semantic bool // the vectors come from a network, not from pixels

	vectors    vector.Rows
	lengths    []float32 // distances from the mean
	neighbours []neighbour.List
	crowded    []bool    // see crowds
	judged     []float32 // each image's uncertainty, from a Judge; nil: none
}

// newSpace returns a space that has no neighbours yet.
func newSpace(set Set, o Options) (*space, error) {
	s := &space{images: set.Images, classes: set.Classes, omitted: max(0, set.Omitted), threads: o.Threads, semantic: set.Features != nil || set.Rows != nil}
	s.meter = &meter{report: o.Progress, images: len(s.images)}
	s.members = subset.ByClass(s.labels(subset.All(len(s.images))), s.classes)
	s.vectors, s.lengths = set.vectors().Directions()
	if slices.ContainsFunc(s.lengths, func(length float32) bool { return !(length < 1e15) }) {
		return nil, errors.New("the features contain huge values or NaN")
	}
	return s, nil
}

func (s *space) findNeighbours(ctx context.Context) (err error) {
	if s.neighbours, err = neighbour.Graph(ctx, s.vectors, neighbours, s.threads, s.meter.stage(neighboursShare)); err == nil {
		s.crowded = s.crowds()
	}
	return err
}

// vectors returns the features, or coarse pixels if there are none.
func (s Set) vectors() vector.Rows {
	switch {
	case s.Rows != nil:
		return vector.List(s.Rows)
	case s.Features != nil:
		return vector.Flat(s.Features, len(s.Features)/len(s.Images))
	}
	return vector.Rows{Len: len(s.Images), Width: len(duplicate.Grid{}), Read: func(to []float32, i int) {
		if pixels := s.Images[i].Pixels; pixels != nil {
			*(*duplicate.Grid)(to) = new(pixels.thumbnail()).Grid()
		} else {
			clear(to)
		}
	}}
}

func (s *space) labels(images []int) []int {
	labels := make([]int, len(images))
	for at, i := range images {
		labels[at] = s.images[i].Label
	}
	return labels
}
