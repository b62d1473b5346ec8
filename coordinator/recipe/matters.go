package recipe

import (
	"slices"

	"pupil/coordinator/internal/intent"
	"pupil/internal/data/matters"
)

// This file holds what a job of any kind does differently because of what matters in its images, or because of the user's overrides.

// preserve turns off each of the file's augmentations that changes what matters.
func (f *file) preserve(what matters.Set) {
	for i, k := range f.keys {
		if changes, off := intent.Augmentation(k.path); what.Any(changes) {
			f.keys[i].value, f.keys[i].why = off, "off, because "+(what&changes).Clause()
		}
	}
}

// withoutCrops returns a ladder for views that show all of an image. These enlarge nothing, so they must have the size of the student's input. Nor do
// they differ enough for the teacher to see several.
func (w brief) withoutCrops(ladder []rung) []rung {
	ladder = slices.DeleteFunc(slices.Clone(ladder), func(n rung) bool { return n.views > 0 })
	for i, n := range ladder {
		if n.trainSize > 0 && w.Previous == nil {
			ladder[i].size = n.trainSize
		} else if n.trainSize > 0 {
			ladder[i].trainSize = n.size
		}
	}
	return ladder
}

// pinned returns a ladder whose students have the sizes that the overrides set.
func (w brief) pinned(ladder []rung) []rung {
	size, trainSize := w.Overrides.Sizes()
	ladder = slices.Clone(ladder)
	for i := range ladder {
		n := &ladder[i]
		if size > 0 {
			n.size, n.trainSize = size, 0
		}
		if trainSize > 0 {
			n.size, n.trainSize = max(n.size, trainSize), trainSize
		}
	}
	return within(ladder, 0)
}
