package tags

import "pupil/internal/task"

// Traits implements task.Task.
func (Task) Traits() task.Traits {
	return task.Traits{
		Compared: "tags",
	}
}
