package masks

import (
	"pupil/internal/net/encode"
	"pupil/internal/task"
)

// Export gives the probabilities of each pixel.
func (Task) Export([]string, task.Calibration) task.Export {
	return task.Export{
		Outputs: []string{encode.Mask}, Map: encode.Map{Masks: true}, NamesKey: encode.Classes,
		Metadata: map[string]string{"output.probabilities": "of each class at each pixel of the input"},
		Print: func(names string) string {
			return "names = " + names + "\nprint({name: float((mask == i).mean()) for i, name in enumerate(names)})"
		},
		FetchLiteRT: func(all string) string { return "[probabilities] = " + all + "\nmask = probabilities.argmax(2)" },
		MediaPipe:   "ImageSegmenter",
		Script:      "{ mask, width, height, areas } = (await opened).predict", Show: "JSON.stringify(areas)",
	}
}

// Agreement counts the pixels of the same class.
func (Task) Agreement(a, b task.Prediction) task.Agreement {
	other := b.(Prediction).Mask.Pixels
	agreement := task.Agreement{Parts: len(other)}
	for i, class := range a.(Prediction).Mask.Pixels {
		if other[i] == class {
			agreement.Same++
		}
	}
	return agreement
}
