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
