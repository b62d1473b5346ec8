package review

import (
	"context"
	"slices"
	"sync/atomic"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
)

const (
	randomFolds = 5
	sceneFolds  = 2

	mostCells   = 1_000_000 // images times classes of a fit
	mostClasses = 300       // above this, class means replace a fitted head
)

// Accuracy is the cross-validated accuracy of a linear head on the features.
type Accuracy struct {
	Images  int     // number of images tested; 0: all their labels are predicted
	Skipped []int   // classes that were not tested because they hold only copies of one image
	Alike   float64 // with random folds: for images like these
	Scenes  float64 // with each class cut into the two halves that differ most: for new scenes. Without InSeries it is Alike
}

// fit fits a head to a sample of the labelled images among the given ones.
func (s *space) fit(ctx context.Context, images []int) (*fewshot.Head, error) {
	members := subset.ByClass(s.labels(images), s.classes)
	if s.classes > mostClasses {
		h := new(fewshot.Head)
		for _, own := range members {
			mean := s.vectors.Pick(images).Pick(own).Mean()
			vector.Normalise(mean)
			for _, v := range mean {
				h.Weights = append(h.Weights, 20*v) // a usual inverse temperature for cosines
			}
		}
		return h, ctx.Err()
	}
	var sample []int
	for _, own := range members {
		sample = append(sample, subset.Pick(images, subset.Spread(own, min(20_000, mostCells/s.classes)/s.classes))...)
	}
	return fewshot.Train(ctx, fewshot.From(s.vectors.Pick(sample), s.labels(sample), s.classes, s.threads))
}

// crossValidate classifies each fold with a head that is fitted to the others. It returns the accuracy and the number of images tested. It calls visit
// concurrently with the logits of each.
func (s *space) crossValidate(ctx context.Context, folds []int, visit func(image int, logits []float32)) (accuracy float64, measured int, err error) {
	var right atomic.Int64
	for train, held := range subset.Folds(folds) {
		h, err := s.fit(ctx, train)
		if err != nil {
			return 0, 0, err
		}
		h.Logits(s.vectors.Pick(held), s.threads, func(at int, logits []float32) {
			if m := s.images[held[at]]; !m.Predicted && vector.Argmax(logits) == m.Label {
				right.Add(1)
			}
			visit(held[at], logits)
		})
		measured += len(subset.Where(len(held), func(at int) bool { return !s.images[held[at]].Predicted }))
	}
	return float64(right.Load()) / float64(max(1, measured)), measured, nil
}

// assignFolds assigns each class's groups to the folds in turn, in random order.
func (s *space) assignFolds(groups subset.Partition) []int {
	turn, r := 0, random.New(random.PurposeReview)
	return s.folds(groups, func(parts [][]int) []int {
		folds := make([]int, len(parts))
		for _, i := range r.Perm(len(parts)) {
			folds[i], turn = turn%randomFolds, turn+1
		}
		return folds
	})
}

// sliced sorts each class's groups along its first principal component, and cuts them into folds of equal size.
func (s *space) sliced(groups subset.Partition) []int {
	return s.folds(groups, func(parts [][]int) []int {
		members := slices.Concat(parts...)
		axis, along := s.vectors.Pick(subset.Spread(members, 1000)).Axis(), make([]float32, len(parts))
		row := make([]float32, len(axis))
		for at, part := range parts {
			for _, i := range part {
				s.vectors.Read(row, i)
				along[at] += vector.Dot32(row, axis) / float32(len(part))
			}
		}
		folds, before := make([]int, len(parts)), 0
		for _, at := range subset.Order(along) {
			folds[at] = sceneFolds * (2*before + len(parts[at])) / (2 * len(members))
			before += len(parts[at])
		}
		return folds
	})
}

// folds returns each image's fold. assign chooses the folds for the groups of one class. A class is never held out entirely.
func (s *space) folds(groups subset.Partition, assign func(parts [][]int) []int) []int {
	groups = slices.Clone(groups)
	grouping.Join(groups, func(i int) string { return s.images[i].Group })
	folds, decided := slices.Repeat([]int{subset.Never}, len(s.images)), map[int]int{}
	for _, members := range s.members {
		parts := groups.Parts(members)
		if len(parts) == 0 {
			continue
		}
		for at, fold := range assign(parts) {
			root := groups.Root(parts[at][0])
			if _, known := decided[root]; !known { // a group may have images of several classes
				decided[root] = fold
			}
			for _, i := range parts[at] {
				folds[i] = decided[root]
			}
		}
		if !slices.ContainsFunc(members, func(i int) bool { return folds[i] != folds[members[0]] }) {
			for _, i := range members {
				folds[i] = subset.Never
			}
		}
	}
	return folds
}
