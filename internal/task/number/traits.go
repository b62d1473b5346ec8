package number

import (
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Traits implements task.Task.
func (t Task) Traits() task.Traits {
	return task.Traits{
		Kind:     target.KindOf(t.Name()),
		Compared: "values",

		Phrase:         func([]string) string { return "with numbers" },
		TrainingPhrase: func(bins []string) string { return "with a number from " + bins[0] + " to " + bins[len(bins)-1] },

		Answer: "a number with its range",

		StudentFeatures: true,
	}
}
