package masks

import "pupil/internal/task"

// Traits implements task.Task.
func (Task) Traits() task.Traits {
	return task.Traits{
		Dense: true, Compared: "pixels",

		SavedBy: "--masks or --coco",
	}
}
