package masks

import (
	"fmt"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Traits implements task.Task.
func (t Task) Traits() task.Traits {
	return task.Traits{
		Kind:  target.KindOf(t.Name()),
		Dense: true, Compared: "pixels",

		SavedBy: "--masks or --coco",

		Noun: "class", Phrase: task.PhraseOf("with masks of", "class"), Uninformative: uninformative, Partial: true,
		ObjectSizes: func(targets []string) (small, large float64) { return target.Sizes(target.Masks, targets) },

		Pipeline: "image-segmentation", Answer: "the class of each pixel", Measure: "IoU", Counted: "images",

		Jittered: true, LeastToHoldOut: 40, SmallestObject: 12, Uniform: 0.7,
	}
}

// uninformative finds masks that are all empty, or all filled with the same class.
func uninformative(targets []string) string {
	shown := target.Shown(targets[0])
	if len(shown) != 1 || slices.ContainsFunc(targets, func(t string) bool { return !slices.Equal(target.Shown(t), shown) }) {
		return task.AllEmpty(targets)
	}
	return fmt.Sprintf("show only %q; check that the annotations were saved, and exported with them", shown[0])
}
