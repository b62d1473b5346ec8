// Package prelabel guesses the boxes of images that someone is annotating, from the images that are done. A fit takes well under a second, so that it can
// follow each correction.
//
// There are two guessers. [Words] corrects a detector's reading of the class names, and [Centres] learns from the boxes alone.
package prelabel

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
)

// Task is the one whose labels are guessed.
var Task task.Task = boxes.Task{}

// Box is an object as an editor shows it.
type Box struct {
	Class string      `json:"class"`
	Box   target.Rect `json:"box"`             // as fractions of the upright image
	Score float64     `json:"score,omitempty"` // 0: a person has given it
}

// Example is an annotated image.
type Example struct {
	Values []float32 // what the guesser's network has computed of it
	Boxes  []target.Box
}

// Found is a box with a guesser's own score.
type Found = boxes.Found

// Guesser finds objects in what its network has computed.
type Guesser interface {
	// Find returns an image's candidates, the best first.
	Find(values []float32) []Found
	// Judge returns the guesses for all images, given their candidates.
	Judge(found [][]Found) []Guess
}

// Guess is what is proposed for an image.
type Guess struct {
	Boxes []Box
	Faint []Box   // the candidates below the threshold
	Doubt float64 // from 0 to 1; the annotation of a doubtful image teaches most
}

// guessOf takes boxes whose scores are certainties, which are a half at the threshold.
func guessOf(found []Found, classes []string) Guess {
	if len(found) == 0 {
		return Guess{Doubt: 0.5} // the image may be empty, or show something new
	}
	var g Guess
	for _, f := range found {
		if g.Doubt += (1 - math.Abs(2*f.Score-1)) / float64(len(found)); f.Score >= boxes.Sure {
			g.Boxes = append(g.Boxes, Box{classes[f.Class], f.Box, f.Score})
		} else {
			g.Faint = append(g.Faint, Box{classes[f.Class], f.Box, f.Score})
		}
	}
	return g
}

// Prediction returns the guess as a student of some classes would give it, so that the two can be scored alike.
func (g Guess) Prediction(classes []string) task.Prediction {
	const side = 1000 // overlaps do not depend on the image's size
	var ranked []Found
	for _, b := range slices.Concat(g.Boxes, g.Faint) {
		if class := slices.Index(classes, b.Class); class >= 0 {
			ranked = append(ranked, Found{Class: class, Score: b.Score, Box: b.Box})
		}
	}
	slices.SortStableFunc(ranked, func(a, b Found) int { return cmp.Compare(b.Score, a.Score) })
	return boxes.NewPrediction(ranked, classes, side, side, boxes.Sure)
}

// BoxesOf returns those of a student's prediction.
func BoxesOf(p task.Prediction) []Box {
	all := []Box{}
	for _, f := range p.(boxes.Prediction).Found() {
		all = append(all, Box{p.(boxes.Prediction).Classes[f.Class], f.Box, f.Score})
	}
	return all
}

// Given returns the boxes of a label.
func Given(label []target.Box) []Box {
	all := []Box{}
	for _, b := range label {
		all = append(all, Box{Class: b.Class, Box: b.Box})
	}
	return all
}

// mistakes counts the annotated boxes that some guesses match, and the edits that would make these right.
func mistakes(guesses []Box, truth []target.Box) (right, edits int) {
	left := slices.Clone(truth)
	for _, g := range guesses {
		if i := slices.IndexFunc(left, func(b target.Box) bool { return b.Class == g.Class && b.Box.IoU(g.Box) > boxes.Overlap }); i >= 0 {
			left = slices.Delete(left, i, i+1)
			right++
		}
	}
	return right, len(left) + len(guesses) - right
}
