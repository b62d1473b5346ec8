package boxes

import (
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// CalibrateByCount implements task.Counter. A student that learns its own guesses grows sure of more and more boxes. So the threshold rises until the unlabelled
// images have no more of them than the annotated ones, give or take the standard error of their mean. It never falls, since people annotate images that show something.
//
// Each class moves from the common threshold towards its own, and further the more of its objects are annotated.
func (Task) CalibrateByCount(labels []string, unlabelled []task.Prediction) task.Calibration {
	const fewest, enough = 3, 20 // annotated images, and unlabelled ones
	var annotated [][]target.Box
	for _, label := range labels {
		o, err := target.DecodeObjects(label)
		if err == nil && o.Unsought == nil && !slices.ContainsFunc(o.Boxes, func(b target.Box) bool { return b.Crowd }) {
			annotated = append(annotated, o.Boxes)
		}
	}
	if len(annotated) < fewest || len(unlabelled) < enough {
		return nil
	}
	common, _ := matchCounts(annotated, unlabelled, func(string) bool { return true })
	var thresholds []float64
	for _, name := range unlabelled[0].(Prediction).Classes {
		own, objects := matchCounts(annotated, unlabelled, func(class string) bool { return class == name })
		thresholds = append(thresholds, math.Round(100*(common+(own-common)*objects/(objects+enoughObjects)))/100)
	}
	if slices.Max(thresholds) == Threshold {
		return nil
	}
	return calibrationOf(thresholds)
}

// matchCounts returns the threshold for the chosen classes together, and the number of their annotated objects.
func matchCounts(annotated [][]target.Box, unlabelled []task.Prediction, chosen func(class string) bool) (threshold, objects float64) {
	const highest = 0.8
	n, squares := float64(len(annotated)), 0.0
	for _, boxes := range annotated {
		count := float64(len(subset.Where(len(boxes), func(i int) bool { return chosen(boxes[i].Class) })))
		objects, squares = objects+count, squares+float64(count*count)
	}
	most := int((objects/n + math.Sqrt(max(0, squares-objects*objects/n)/(n-1)/n)) * float64(len(unlabelled)))
	var scores []float64
	for _, prediction := range unlabelled {
		p := prediction.(Prediction)
		for _, f := range p.ranked {
			if f.Score >= Threshold && chosen(p.Classes[f.Class]) {
				scores = append(scores, f.Score)
			}
		}
	}
	if slices.Sort(scores); len(scores) <= most {
		return Threshold, objects
	}
	return min(math.Floor(100*scores[len(scores)-1-most]+1)/100, highest), objects
}
