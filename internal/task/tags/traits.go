package tags

import "pupil/internal/task"

// Traits implements task.Task.
func (Task) Traits() task.Traits {
	return task.Traits{
		Compared:      "tags",
		MultiLabel:    true,
		ZeroThreshold: "every tag reaches; give a higher one, or use --json for all scores",
	}
}
