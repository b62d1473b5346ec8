package tags

import (
	"cmp"

	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Traits implements task.Task.
func (t Task) Traits() task.Traits {
	return task.Traits{
		Kind:          target.KindOf(t.Name()),
		Compared:      "tags",
		ZeroThreshold: "every tag reaches; give a higher one, or use --json for all scores",

		Noun: "tag", Phrase: task.PhraseOf("with", "tag"),
		Uninformative: func(targets []string) string { return cmp.Or(task.AllEmpty(targets), task.AllSame(targets)) },

		Pipeline: "image-classification", Answer: "any number of tags", Measure: "average precision", Counted: "images",

		Jittered: true, StudentFeatures: true,
	}
}
