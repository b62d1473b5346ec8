package detector

import (
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/task/boxes"
)

// A detector's scores are not probabilities, and each word has its own range: OWL-ViT gives a typical cat 0.85, a raccoon 0.6, a car in a street 0.4, and a
// person there 0.25. So each class gets its threshold from the images.
const (
	// Visible is the score that a class's clearest boxes must reach. Of the words that were tried, those for things that were absent, or that OWL-ViT
	// cannot find, stayed below 0.12, unless the images showed something similar.
	Visible = 0.15

	sure     = 1.0 / 3 // of the typical score of a class's best box in an image that has one
	doubtful = 0.2     // the certainty from which a box is not background
)

// Class is what a heap of images shows of a class.
type Class struct {
	Clearest  float64 // the mean score of its best boxes in three images, or in a hundredth of them
	Threshold float64 // the score from which a box is sure
}

// Survey finds each class's threshold, given the boxes of some images.
func Survey(images [][]boxes.Found, classes int) []Class {
	all := make([]Class, classes)
	for class := range all {
		var best []float64
		for _, found := range images {
			if i := slices.IndexFunc(found, func(f boxes.Found) bool { return f.Class == class }); i >= 0 {
				best = append(best, found[i].Score)
			}
		}
		slices.Sort(best)
		c, few := &all[class], min(len(images), max(3, len(images)/100))
		for _, score := range best[max(0, len(best)-few):] {
			c.Clearest += score / float64(few)
		}
		from, _ := slices.BinarySearch(best, sure*c.Clearest)
		c.Threshold = max(Threshold, sure*vector.Median(best[from:]))
	}
	return all
}

// certainty moves a score so that a threshold becomes a half.
func certainty(score, threshold float64) float64 {
	odds := float64(score * (1 - threshold))
	return odds / (odds + float64((1-score)*threshold))
}

// Certainties is Judge for a detector that was trained on its classes. One threshold serves them all, and a box within another is an object of its own.
func Certainties(found []boxes.Found, threshold float64) (taught []boxes.Found) {
	for _, f := range found {
		if f.Score = certainty(f.Score, threshold); f.Score >= doubtful {
			taught = append(taught, f)
		}
	}
	return taught
}

// Judge turns an image's boxes into what a student is taught: each score becomes a certainty, which is a half at its class's threshold. A box in or around a
// sure one of its class is nearly always a part or a group, so it is doubtful if its score is high, and else background.
func Judge(found []boxes.Found, thresholds []float64) (taught []boxes.Found) {
	for _, f := range found {
		f.Score = certainty(f.Score, thresholds[f.Class])
		part := slices.ContainsFunc(taught, func(g boxes.Found) bool {
			return g.Score >= boxes.Sure && nest(f, g)
		})
		switch {
		case part && f.Score >= boxes.Sure:
			f.Score = doubtful
		case part || f.Score < doubtful:
			continue
		}
		taught = append(taught, f)
	}
	return taught
}

// nest reports whether two boxes have one class, and nearly all of one lies in the other.
func nest(a, b boxes.Found) bool { return a.Class == b.Class && nested(a.Box, b.Box) }

func nested(a, b target.Rect) bool {
	return a.Within(b).Area() > 0.8*min(a.Area(), b.Area())
}
