package boxes

import (
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Traits implements task.Task.
func (t Task) Traits() task.Traits {
	return task.Traits{
		Kind:  target.KindOf(t.Name()),
		Dense: true, Detected: true, Compared: "boxes",

		SavedBy: "--yolo or --coco", Calibrated: describeThresholds, Uncalibrated: uncalibrated,
		ZeroThreshold: "every cell of the map reaches; give a higher one, such as 0.02",

		Noun: "class", Phrase: task.PhraseOf("with boxes of", "class"), Uninformative: task.AllEmpty, Partial: true,
		ObjectSizes: func(targets []string) (small, large float64) { return target.Sizes(target.Boxes, targets) },

		Pipeline: "object-detection", Answer: "a box and a class for each object", Measure: "AP50", Counted: "objects",

		Jittered: true, LeastToHoldOut: 40, SmallestObject: 20, CoarseStride: true,
	}
}
