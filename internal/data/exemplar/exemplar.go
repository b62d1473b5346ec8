// Package exemplar keeps a few images of each class with a run, so that an update can rehearse them when the job's images are gone.
package exemplar

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/storage"
)

// Folder is in a run's folder, and has a dataset for each split of the job.
const Folder = "exemplars"

// most bounds the images of a split, except that each class keeps one.
const most = 1000

// Keep stores up to so many images of each class of a split, unless the run has them already. The dataset may be nil.
func Keep(ctx context.Context, run storage.Bucket, split string, d *dataset.Dataset, each int) error {
	if d == nil || each == 0 {
		return nil
	}
	b := storage.Prefix(run, path.Join(Folder, split))
	if _, err := dataset.Open(ctx, b); !errors.Is(err, storage.ErrNotFound) {
		return err
	}
	s, err := d.Source(ctx)
	if err == nil {
		s.Images = choose(s, each)
		_, _, err = dataset.Import(ctx, b, s, dataset.ImportOptions{KeepGoing: true})
	}
	if err != nil {
		return fmt.Errorf("keep exemplars: %w", err)
	}
	return nil
}

// choose takes labelled images first, and fills the places that these leave with unlabelled ones.
func choose(s *dataset.Source, each int) (chosen []dataset.Image) {
	const unnamed = 10 // classes' worth of images, of a dataset that has none
	groups := map[int][]dataset.Image{}
	for i, group := range strata(s) {
		groups[group] = append(groups[group], s.Images[i])
	}
	unlabelled := groups[-1]
	delete(groups, -1)
	classes := len(s.Classes)
	if classes == 0 || target.KindOf(s.Task).Numeric {
		classes = unnamed
	}
	places := min(most, each*classes)
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		chosen = append(chosen, subset.Spread(groups[group], max(1, places/len(groups)))...)
	}
	if left := places - len(chosen); left > 0 {
		chosen = append(chosen, subset.Spread(unlabelled, left)...)
	}
	return chosen
}

// strata puts each image with the rarest of its classes, so that none of these is lost. Images without a label get -1.
func strata(s *dataset.Source) []int {
	groups, targets := make([]int, len(s.Images)), make([]string, len(s.Images))
	for i, image := range s.Images {
		groups[i], targets[i] = image.Label, image.Target
	}
	if target.KindOf(s.Task).ByClass {
		return groups
	}
	return target.StrataOf(targets, 1)
}
