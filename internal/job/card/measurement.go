package card

import (
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/task"
)

// Measurement is how good and how fast a model is.
type Measurement struct {
	Images  int      `json:"images,omitempty"` // that the scores rest on
	Scores  []Score  `json:"scores,omitempty"`
	Classes []Class  `json:"classes,omitempty"` // in the classifier's order, so that they can be renamed
	Notes   []string `json:"notes,omitempty"`   // whole sentences

	Milliseconds float64 `json:"milliseconds,omitempty"` // for an image on one core; 0: not measured
}

// Score is one measure of a model.
type Score struct {
	Name  string  `json:"name"`
	Value float64 `json:"value"`
	Share bool    `json:"share,omitempty"` // it is from 0 to 1
	Range Range   `json:"range,omitzero"`
}

// Range is a 95% interval. The zero value is one that is not known.
type Range [2]float64

// Class is the task's measure for one class.
type Class struct {
	Count int     `json:"count"` // as in task.Part; 0: it was not measured
	Value float64 `json:"value"`
	Range Range   `json:"range,omitzero"`
}

// Share returns the score of a share of so many independent images.
func Share(name string, value float64, images int) Score {
	low, high := confidence.Interval(value, images)
	return Score{name, value, true, Range{low, high}}
}

// OfScore returns the measurement of a task's score. The parts are those of PartsOf, and names are the classifier's.
func OfScore(s task.Score, parts map[string]task.Part, names []string) (m Measurement) {
	if s.Images == 0 {
		return m
	}
	score := Score{Name: s.Name, Value: s.Value, Share: s.Perfect == 1}
	if s.Margin > 0 {
		score.Range = Range{max(0, s.Value-s.Margin), s.Value + s.Margin}
	}
	if score.Share {
		score.Range[1] = min(1, score.Range[1])
	}
	m.Images, m.Scores = s.Images, []Score{score}
	for _, name := range names {
		m.Classes = append(m.Classes, Class{Count: parts[name].Count, Value: parts[name].Value})
	}
	return m
}

// PartsOf returns the figures by class of a scorer that has scored so many images, or nil if it has none.
func PartsOf(s task.Scorer, images int) map[string]task.Part {
	if items, ok := s.(task.Itemiser); ok && images > 0 {
		return items.Parts(slices.Repeat([]int{1}, images))
	}
	return nil
}

// OfAnswers returns the accuracy of some answers, and the recall of each of the classifier's names. The images' groups have a design effect.
func OfAnswers(truths, answers, names []string, effect float64) (m Measurement) {
	if len(truths) == 0 {
		return m
	}
	images, found, right := map[string]int{}, map[string]int{}, 0
	for i, class := range truths {
		if images[class]++; answers[i] == class {
			found[class]++
			right++
		}
	}
	share := func(name string, part, whole int) Score {
		return Share(name, float64(part)/float64(whole), confidence.Worth(whole, effect))
	}
	m.Images, m.Scores, m.Classes = len(truths), []Score{share("accuracy", right, len(truths))}, make([]Class, len(names))
	for k, name := range names {
		if n := images[name]; n > 0 {
			recall := share("recall", found[name], n)
			m.Classes[k] = Class{n, recall.Value, recall.Range}
		}
	}
	return m
}

// OfGuesses is OfAnswers for a classifier's guesses.
func OfGuesses(truths []string, guesses []model.Guess, names []string, effect float64) Measurement {
	answers := make([]string, len(guesses))
	for i, g := range guesses {
		answers[i] = g.Class
	}
	return OfAnswers(truths, answers, names, effect)
}

// Relearned is the note of a model that has gone on to learn the images that measured it.
const Relearned = "The model was measured before it learned these images too."
