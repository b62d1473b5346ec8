package classes

import (
	"pupil/internal/net/encode"
	"pupil/internal/task"
)

// Export gives the probability of each class.
func (t Task) Export([]string, task.Calibration) task.Export {
	return task.Export{
		Outputs: []string{encode.Probabilities}, NamesKey: t.Name(),
		Print: func(names string) string {
			return "names = " + names + "\nprint(names[probabilities.argmax()], probabilities.max())"
		},
		MediaPipe: "ImageClassifier",
		Script:    "[best] = (await opened).classify", Show: `best.name + " " + best.probability`,
	}
}

// Agreement compares the best classes.
func (Task) Agreement(a, b task.Prediction) task.Agreement {
	return task.Whole(a.(Prediction).Classes[0].Class == b.(Prediction).Classes[0].Class)
}
