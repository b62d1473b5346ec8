package lineage

import (
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// OwnClasses returns the parent's classes, tags or bins as it has learned them.
func (p *Parent) OwnClasses() []string {
	if p.Train != nil {
		return p.Train.Manifest().Classes
	}
	return p.Config.Classes
}

// Classifies reports whether each of the parent's images has at most one class.
func (p *Parent) Classifies() bool { return tasks.Traits(p.Config.Task).ByClass }

// Extractor reports whether the parent has features only, and gives no answers.
func (p *Parent) Extractor() bool {
	return len(p.OwnClasses()) == 0 && p.Classifies()
}

// Extend returns the classes of an update: the old ones in their order, so that they keep their numbers, and then those of the given ones that are new.
// With replace, it drops old ones that are not given.
func Extend(old, given []string, replace bool) []string {
	if replace {
		old = subset.Without(old, subset.Without(old, given))
	}
	return slices.Concat(old, slices.DeleteFunc(subset.Without(given, old), classname.Unlabelled))
}

// Unseen returns the classes or tags that no image is labelled with.
func Unseen(classes []string, images []dataset.Image) []string {
	var seen []string
	for _, image := range images {
		if image.Label >= 0 {
			seen = append(seen, classes[image.Label])
		}
		seen = append(seen, target.Shown(image.Target)...)
	}
	return subset.Without(classes, seen)
}

// Bins returns the bins of a scale for an update's images. The old ones stay, unless a value is beyond them or the values call for many more.
func Bins(scale task.Binned, old []string, images []dataset.Image) []string {
	targets := slices.Clone(old) // so that the range never shrinks
	for _, image := range images {
		targets = append(targets, image.Target)
	}
	const plenty = 32
	bins := scale.Bins(targets)
	if len(old) >= plenty && len(bins) > 0 && bins[0] == old[0] && bins[len(bins)-1] == old[len(old)-1] {
		return old
	}
	return bins
}
