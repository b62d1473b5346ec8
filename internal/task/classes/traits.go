package classes

import "pupil/internal/task"

// Traits implements task.Task.
func (Task) Traits() task.Traits {
	return task.Traits{
		ByClass: true, Compared: "class",

		Labelling: task.Labelling{Noun: "class", Phrase: task.PhraseOf("of", "class"), TrainingPhrase: task.PhraseOf("in", "class")},
		Recipe:    task.Recipe{Croppable: true, Mixable: true, EndsEarly: true, SemiSupervised: true},
	}
}
