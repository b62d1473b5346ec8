package classes

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
)

// Guess is a class and its probability.
type Guess struct {
	Class       string  `json:"class"`
	Probability float64 `json:"probability"`
}

// Prediction lists an image's most probable classes, best first.
type Prediction struct {
	Classes []Guess  `json:"classes"`
	None    bool     `json:"none,omitempty"` // the image may show none of the classes
	Novelty *float64 `json:"novelty,omitempty"`

	AnsweredBy string `json:"answered_by,omitempty"` // of a cascade: quick, student or teacher
}

// Predict returns a Prediction.
func (Task) Predict(out task.Outputs, o task.Options) task.Prediction {
	vector.Softmax(out.Logits)
	guesses := Top(out.Names, out.Logits, o.Top)
	novel := out.Novelty != nil && o.MaxNovelty > 0 && *out.Novelty > o.MaxNovelty
	return Prediction{Classes: guesses, None: novel || guesses[0].Probability < o.Threshold, Novelty: out.Novelty, AnsweredBy: out.AnsweredBy}
}

// Top lists the k most probable classes. Ties go to the earlier class.
func Top(names []string, probabilities []float64, k int) []Guess {
	if k == 1 && len(probabilities) > 0 { // sorting thousands of classes would take longer than the network
		best := vector.Argmax(probabilities)
		return []Guess{{names[best], probabilities[best]}}
	}
	order := subset.All(len(probabilities))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(probabilities[b], probabilities[a]) })
	guesses := make([]Guess, min(k, len(order)))
	for rank := range guesses {
		guesses[rank] = Guess{names[order[rank]], probabilities[order[rank]]}
	}
	return guesses
}

// Columns has a class and a probability for each rank.
func (Task) Columns(names []string, o task.Options) []string {
	columns := []string{"prediction", "probability"}
	for rank := 2; rank <= min(o.Top, len(names)); rank++ {
		columns = append(columns, fmt.Sprint("prediction_", rank), fmt.Sprint("probability_", rank))
	}
	return append(columns, "none", "novelty")
}

// Cells implements task.Prediction.
func (p Prediction) Cells() []any {
	var cells []any
	for _, g := range p.Classes {
		cells = append(cells, g.Class, g.Probability)
	}
	if p.Novelty == nil {
		return append(cells, p.None, nil)
	}
	return append(cells, p.None, *p.Novelty)
}

// Text gives each class with its percentage.
func (p Prediction) Text() (fields []string, warning string) {
	for _, g := range p.Classes {
		fields = append(fields, fmt.Sprintf("%s %.1f%%", g.Class, 100*g.Probability))
	}
	if p.None {
		warning = "none of these?"
	}
	return fields, warning
}

// Draw lists the best classes below the image.
func (p Prediction) Draw(w io.Writer, img *augment.Image) error { return task.Caption(w, img, p) }
