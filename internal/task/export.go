package task

import (
	"encoding/json"

	"pupil/internal/net/encode"
)

// Export says what a task's exported file gives, and how programs read it.
type Export struct {
	Outputs  []string          // the names of those that users want
	Map      encode.Map        // how a Dense task's logits become the outputs
	NamesKey string            // of the logits' names in the metadata; "": users have no use for the names
	Metadata map[string]string // explains the outputs
	Summary  string            // a line for people, if the outputs need one
	NoOpenCV string            // why OpenCV cannot run the file, and what to do; "": it can

	Thresholds []float64 // for each name, the score from which it applies; nil: there are none
	Threshold  float64   // the score below which the file drops an answer; 0: it drops none, and its reader applies any Thresholds

	// Sample code, in which the outputs are variables:
	Print        func(names string) string // Python that prints the answer, given an expression for the list of names
	FetchLiteRT  func(all string) string   // of a Dense task: Python that sets the variables, given an expression for the list of all outputs
	MediaPipe    string                    // the class of its Tasks API that reads the TFLite file; "": none can
	Script, Show string                    // JavaScript that takes a web page's answer, and that makes a text of it; "": the page lacks the task
}

// Agreement says how far two predictions for one image agree, such as those of a file in float32 and in int8.
type Agreement struct {
	Same, Parts int     // of the two answers: their pixels, their boxes, or each answer as a whole
	Distance    float64 // in their place, between answers that are never quite the same
}

// Whole is the Agreement of two answers that have no parts.
func Whole(same bool) Agreement {
	if same {
		return Agreement{Same: 1, Parts: 1}
	}
	return Agreement{Parts: 1}
}

// JSON is the text of names or numbers in metadata and sample code.
func JSON[T []string | []float64 | float64](v T) string {
	text, _ := json.Marshal(v) // the task's Check has refused what is not finite
	return string(text)
}
