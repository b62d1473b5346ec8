package boxes

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

var _ task.Tracer = (*scorer)(nil)

// Thresholds implements task.Gated.
func (Task) Thresholds(names []string, c task.Calibration) []float64 {
	return Thresholds(c, len(names))
}

// Curves implements task.Tracer. An object counts as found at an IoU of 0.5, and the objects of an image are a group.
func (s *scorer) Curves() (curves []confidence.Curve) {
	example := func(image int, score float64) confidence.Example {
		return confidence.Example{Score: score, Group: cmp.Or(s.groupOf[image], "image "+strconv.Itoa(image))}
	}
	for _, r := range s.records {
		var positive []confidence.Example
		var negative []float64
		missed := slices.Clone(r.objects)
		for _, o := range r.outcomes {
			switch {
			case o.score < faintest: // So low a threshold would bury the objects in false boxes.
			case o.hit&1 == 1:
				positive = append(positive, example(int(o.image), confidence.Logit(o.score)))
				missed[o.image]--
			case o.ignored&1 == 0:
				negative = append(negative, confidence.Logit(o.score))
			}
		}
		for image, n := range missed {
			positive = append(positive, slices.Repeat([]confidence.Example{example(image, math.Inf(-1))}, n)...)
		}
		c := confidence.NewCurve(r.name, positive, negative)
		c.PerImage = new(float64(len(negative)) / float64(s.images))
		curves = append(curves, c)
	}
	return curves
}
