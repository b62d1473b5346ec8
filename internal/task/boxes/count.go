package boxes

import (
	"math"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/task"
)

// CalibrateByCount implements task.Counter. A student that learns its own guesses grows sure of more and more boxes. So the threshold rises until the unlabelled
// images have no more of them than the annotated ones, give or take the standard error of their mean. It never falls, since people annotate images that show something.
func (Task) CalibrateByCount(labels []string, unlabelled []task.Prediction) task.Calibration {
	const fewest, enough, highest = 3, 20, 0.8 // annotated images, unlabelled ones, and the threshold
	var n, sum, squares float64
	for _, label := range labels {
		o, err := target.DecodeObjects(label)
		if count := float64(len(o.Boxes)); err == nil && o.Unsought == nil && !slices.ContainsFunc(o.Boxes, func(b target.Box) bool { return b.Crowd }) {
			n, sum, squares = n+1, sum+count, squares+float64(count*count)
		}
	}
	if n < fewest || len(unlabelled) < enough {
		return nil
	}
	most := int((sum/n + math.Sqrt(max(0, squares-sum*sum/n)/(n-1)/n)) * float64(len(unlabelled)))
	var scores []float64
	for _, p := range unlabelled {
		for _, f := range p.(Prediction).ranked {
			if f.Score >= Threshold {
				scores = append(scores, f.Score)
			}
		}
	}
	if slices.Sort(scores); len(scores) <= most {
		return nil
	}
	return task.Calibration{min(math.Floor(100*scores[len(scores)-1-most]+1)/100, highest)}
}
