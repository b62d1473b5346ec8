package review

import (
	"context"
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/learn/fewshot"
)

const (
	randomFolds = 5
	sceneFolds  = 2
	never       = -1 // the fold of an image that is never held out

	mostCells   = 1_000_000 // images times classes of a fit
	mostClasses = 300       // of a head that is fitted; with more, each class is its mean
)

// Accuracy is the share of the labelled images that a linear head on the features gets right, by cross-validation.
type Accuracy struct {
	Images  int     // that were measured
	Skipped []int   // classes that were not, since all their images are copies of one
	Alike   float64 // with random folds: for images like these
	Scenes  float64 // with each class cut into the two halves that differ most: for new scenes. Without InSeries it is Alike
}

// head gives the logits of a matrix of vectors.
type head struct {
	weights []float32 // [classes, width]
	bias    []float32
}

// fit fits a head to some labelled images.
func (s *space) fit(ctx context.Context, use func(image int) bool) (head, error) {
	h, members := head{bias: make([]float32, s.classes)}, s.byClass()[:s.classes]
	p := fewshot.Problem{Width: s.width, Classes: s.classes, Threads: s.threads}
	for class := range members {
		members[class] = slices.DeleteFunc(members[class], func(i int) bool { return !use(i) })
		if s.classes > mostClasses {
			mean := s.mean(members[class])
			normalise(mean)
			for _, v := range mean {
				h.weights = append(h.weights, 20*v) // a usual temperature for cosines
			}
			continue
		}
		some := spread(members[class], min(20_000, mostCells/s.classes)/s.classes)
		p.Features, p.Labels = s.rows(p.Features, some), append(p.Labels, slices.Repeat([]int{class}, len(some))...)
	}
	if s.classes > mostClasses {
		return h, nil
	}
	fitted, err := fewshot.Fit(ctx, p)
	if err != nil {
		return h, err
	}
	return head{fitted.Weights, fitted.Bias}, nil
}

// predict hands the logits of some images to visit, from several goroutines.
func (s *space) predict(ctx context.Context, h head, images []int, visit func(image int, logits []float32)) error {
	blocks := slices.Collect(slices.Chunk(images, 256))
	return s.parallel(ctx, len(blocks), func(b int, mine *scratch) {
		mine.rows = s.rows(mine.rows[:0], blocks[b])
		mine.products = s.products(mine.products, mine.rows, h.weights, &mine.Workspace)
		for at, i := range blocks[b] {
			logits := mine.products[at*s.classes:][:s.classes]
			for k, b := range h.bias {
				logits[k] += b
			}
			visit(i, logits)
		}
	})
}

// crossValidate predicts each fold with a head that is fitted to the others. It returns the share of right answers, and their number. visit may be nil.
func (s *space) crossValidate(ctx context.Context, folds []int, visit func(image int, logits []float32)) (accuracy float64, measured int, err error) {
	right := make([]bool, len(folds))
	for fold := range slices.Max(folds) + 1 {
		held := slices.DeleteFunc(upTo(len(folds)), func(i int) bool { return folds[i] != fold })
		if len(held) == 0 {
			continue
		}
		h, err := s.fit(ctx, func(i int) bool { return folds[i] != fold })
		if err == nil {
			err = s.predict(ctx, h, held, func(i int, logits []float32) {
				right[i] = argmax(logits) == s.images[i].Label
				if visit != nil {
					visit(i, logits)
				}
			})
		}
		if err != nil {
			return 0, 0, err
		}
		measured += len(held)
	}
	return float64(len(slices.DeleteFunc(right, func(r bool) bool { return !r }))) / math.Max(1, float64(measured)), measured, nil
}

func argmax(v []float32) int { return slices.Index(v, slices.Max(v)) }

// assignFolds deals the groups of each class out to the folds in turn.
func (s *space) assignFolds(groups partition) []int {
	turn, r := 0, random.New(random.PurposeReview)
	return s.folds(groups, func(parts [][]int) []int {
		folds := make([]int, len(parts))
		for _, i := range r.Perm(len(parts)) {
			folds[i], turn = turn%randomFolds, turn+1
		}
		return folds
	})
}

// sliced lines the groups of each class up along the direction in which it varies most, and cuts the line into equal parts.
func (s *space) sliced(groups partition) []int {
	return s.folds(groups, func(parts [][]int) []int {
		members := slices.Concat(parts...)
		axis, folds, before := s.axis(spread(members, 1000)), make([]int, len(parts)), 0
		sortBy(parts, func(part []int) float32 { return dot(s.mean(part), axis) })
		for i, part := range parts {
			folds[i], before = sceneFolds*(2*before+len(part))/(2*len(members)), before+len(part)
		}
		return folds
	})
}

// folds gives each labelled image the fold that assign gives its group, among the groups of its class, which assign may reorder.
// A class is never held out whole.
func (s *space) folds(groups partition, assign func(parts [][]int) []int) []int {
	folds, decided := slices.Repeat([]int{never}, len(s.images)), map[int]int{}
	for _, members := range s.byClass()[:s.classes] {
		parts := groups.parts(members)
		if len(parts) == 0 {
			continue
		}
		for at, fold := range assign(parts) {
			root := groups.root(parts[at][0])
			if _, known := decided[root]; !known { // a group may have images of several classes
				decided[root] = fold
			}
			for _, i := range parts[at] {
				folds[i] = decided[root]
			}
		}
		if !slices.ContainsFunc(members, func(i int) bool { return folds[i] != folds[members[0]] }) {
			for _, i := range members {
				folds[i] = never
			}
		}
	}
	return folds
}
