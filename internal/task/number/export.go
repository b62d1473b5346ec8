package number

import (
	"math"

	"pupil/internal/task"
)

// Export gives the value and its range.
func (Task) Export([]string, task.Calibration) task.Export {
	return task.Export{
		Outputs: []string{"value", "range"},
		Metadata: map[string]string{
			"output.value": "the estimate, in the unit of the labels",
			"output.range": "the low and the high end of a range that holds for 90% of new images",
		},
		Summary: "it gives a value, and a range that holds for 90% of new images",
		Print:   func(string) string { return "print(value[0], min(low, value[0]), max(high, value[0]))" },
		Script:  "{ value, range } = (await opened).predict", Show: `value + " (" + range.join(" to ") + ")"`,
	}
}

// Agreement is the distance between the values.
func (Task) Agreement(a, b task.Prediction) task.Agreement {
	return task.Agreement{Distance: math.Abs(a.(Prediction).Value - b.(Prediction).Value)}
}

// WithOutputs implements task.OutputReader.
func (Task) WithOutputs(p task.Prediction, outputs [][]float32) task.Prediction {
	read := p.(Prediction)
	read.Value = float64(outputs[0][0])
	read.Range = [2]float64{min(float64(outputs[1][0]), read.Value), max(float64(outputs[1][1]), read.Value)}
	return read
}
