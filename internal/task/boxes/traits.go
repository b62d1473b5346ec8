package boxes

import "pupil/internal/task"

// Traits implements task.Task.
func (Task) Traits() task.Traits {
	return task.Traits{
		Dense: true, Compared: "boxes",

		SavedBy: "--yolo or --coco", Calibrated: describeThreshold,
	}
}
