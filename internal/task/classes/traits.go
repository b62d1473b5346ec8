package classes

import (
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Traits implements task.Task.
func (t Task) Traits() task.Traits {
	return task.Traits{
		Kind:     target.KindOf(t.Name()),
		Compared: "class",

		Noun: "class", Phrase: task.PhraseOf("of", "class"), TrainingPhrase: task.PhraseOf("in", "class"),

		Pipeline: "image-classification", Answer: "its class", Measure: "recall", Counted: "images",

		Croppable: true, Mixable: true, EndsEarly: true, Raced: true, SemiSupervised: true, Skewable: true, Solvable: true,
	}
}
