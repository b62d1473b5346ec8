package fewshot

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/frequency"
)

// Validate returns a head's cross-validated accuracy and the number of labelled images that it tested. It skips classes with a single image.
// With LabelPrior, the figure is the mean recall.
//
// Each fold takes consecutive images of each class, so a series mostly stays together if the images are sorted by name. With Groups, it takes whole ones.
func Validate(ctx context.Context, p Problem) (share float64, tried int, err error) {
	const folds = 5
	if len(p.Labels) == 0 {
		return 0, 0, errNoImages
	}
	assigned := slices.Repeat([]int{subset.Never}, len(p.Labels))
	for class, members := range subset.ByClass(p.Labels, p.Classes) {
		for at, image := range members {
			if len(members) > 1 {
				assigned[image] = (at*folds/len(members) + class) % folds // the offset spreads small classes over all folds
			}
		}
	}
	if p.Groups != nil {
		assigned = grouping.Folds(p.Groups, p.Labels, folds)
	}
	var labels []int
	var right []float64
	for _, held := range subset.Folds(assigned) {
		without := p
		without.Labels, without.Hints, without.Names, without.Information, without.Sample = slices.Clone(p.Labels), nil, nil, 0, 0
		for _, image := range held {
			without.Labels[image] = -1
		}
		f, err := fitFold(ctx, without)
		if err != nil {
			return 0, 0, err
		}
		head := f.head()
		for images := range slices.Chunk(held, 256) {
			rows, err := p.read(images)
			if err != nil {
				return 0, 0, err
			}
			head.Logits(vector.Flat(rows, p.Width), 1, func(i int, logits []float32) {
				labels, right = append(labels, p.Labels[images[i]]), append(right, 0)
				if vector.Argmax(logits) == p.Labels[images[i]] {
					right[len(right)-1] = 1
				}
			})
		}
	}
	return frequency.Mean(right, labels, p.LabelPrior), len(labels), nil
}

// fitFold uses the class means if there are many classes, where five full fits would take minutes.
func fitFold(ctx context.Context, p Problem) (*fit, error) {
	const many = 300
	if p.Classes <= many {
		return optimise(ctx, p, nil)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	f, err := newFit(p, nil)
	if err != nil {
		return nil, err
	}
	f.startAtCentroids()
	return f, nil
}
