package tags

import (
	"math"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

var _ task.Tracer = (*scorer)(nil)

// Thresholds implements task.Gated.
func (Task) Thresholds(names []string, c task.Calibration) []float64 { return Thresholds(names, c) }

// Curves implements task.Tracer.
func (s *scorer) Curves() (curves []confidence.Curve) {
	for k, seen := range s.seen {
		var positive []confidence.Example
		var negative []float64
		for _, o := range seen {
			switch score, group := confidence.Logit(o.score), s.groupOf[o.image]; {
			case !o.has:
				negative = append(negative, score)
			case o.score < confidence.Faintest:
				positive = append(positive, confidence.Example{Score: math.Inf(-1), Group: group})
			default:
				positive = append(positive, confidence.Example{Score: score, Group: group})
			}
		}
		curves = append(curves, confidence.NewCurve(s.names[k], positive, negative))
	}
	return curves
}
