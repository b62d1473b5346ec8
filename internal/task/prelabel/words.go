package prelabel

import (
	"context"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/task/detector"
)

// Words guesses by a detector's patches of the whole image, as the teacher of a job does.
type Words struct{ *detector.Head }

// FitWords corrects a head that has only read the names.
func FitWords(ctx context.Context, h *detector.Head, examples []Example) (Words, error) {
	const patches = 3000 // of all examples; a job takes more, and longer
	var matched []detector.Example
	for _, e := range examples {
		matched = append(matched, h.NewExample(e.Values, target.Objects{Boxes: e.Boxes}, patches/len(examples)))
	}
	fitted, err := h.Fit(ctx, matched)
	return Words{fitted}, err
}

// Find implements Guesser.
func (w Words) Find(values []float32) []boxes.Found {
	const faint = detector.Threshold / 5 // below which a box is background at any threshold
	return slices.Clone(slices.DeleteFunc(w.Head.Find(values), func(f boxes.Found) bool { return f.Score < faint }))
}

// Judge implements Guesser. Each class gets its threshold from the images.
func (w Words) Judge(found [][]boxes.Found) (guesses []Guess) {
	var thresholds []float64
	for _, c := range detector.Survey(found, len(w.Classes)) {
		thresholds = append(thresholds, c.Threshold)
	}
	for _, candidates := range found {
		guesses = append(guesses, guessOf(detector.Judge(candidates, thresholds), w.Classes))
	}
	return guesses
}

// Fail reports whether the names alone are of no use on some annotated images: their guesses need several edits, and over twice as many as they save.
// The head must not have been fitted.
func (w Words) Fail(examples []Example) bool {
	const chance = 3 // edits that one odd image can take
	var found [][]boxes.Found
	for _, e := range examples {
		found = append(found, w.Find(e.Values))
	}
	right, edits, guessed := 0, 0, false
	for i, g := range w.Judge(found) {
		r, e := mistakes(g.Boxes, examples[i].Boxes)
		right, edits, guessed = right+r, edits+e, guessed || len(g.Boxes) > 0
	}
	return edits > 2*right && (edits > chance || !guessed)
}

// Seen returns the classes that the candidates of some images clearly show. A job refuses to learn any other from its name.
func (w Words) Seen(found [][]boxes.Found) (seen []string) {
	for class, c := range detector.Survey(found, len(w.Classes)) {
		if c.Clearest >= detector.Visible {
			seen = append(seen, w.Classes[class])
		}
	}
	return seen
}

// SeesUnannotated reports whether a class is seen that no annotated box has. Only words can find such a class.
func (w Words) SeesUnannotated(found [][]boxes.Found, annotated []target.Box) bool {
	return slices.ContainsFunc(w.Seen(found), func(class string) bool {
		return !slices.ContainsFunc(annotated, func(b target.Box) bool { return b.Class == class })
	})
}
