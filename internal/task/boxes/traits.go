package boxes

import "pupil/internal/task"

// Traits implements task.Task.
func (Task) Traits() task.Traits {
	return task.Traits{
		Dense: true, Compared: "boxes",

		SavedBy: "--yolo or --coco", Calibrated: describeThreshold,
		ZeroThreshold: "every cell of the map reaches; give a higher one, such as 0.02",
	}
}
