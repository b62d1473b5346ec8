package number

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Grade measures in bins, so that neither the unit nor an outlier matters. An estimate that is off by a quarter of the scale counts as all wrong. The loss
// is the ranked probability score (Epstein 1969), scaled so that a flat distribution has about 1.
func (Task) Grade(prediction task.Prediction, out task.Outputs, truth task.Truth) (task.Grade, error) {
	p := prediction.(Prediction)
	value, err := target.DecodeNumber(truth.Target)
	if err != nil {
		return task.Grade{}, err
	}
	weights, sum, largest := make([]float64, len(out.Logits)), 0.0, slices.Max(out.Logits)
	for k, z := range out.Logits {
		weights[k] = elementary.Exp(z - largest) // the prediction's own softmax differs between processors
		sum += weights[k]
	}
	position, steps := p.scale.position(value), float64(len(weights)-1)
	var below, median, squares float64
	for k, weight := range weights[:len(weights)-1] {
		if below += weight / sum; below < 0.5 {
			median++
		}
		miss := below - min(1, max(0, float64(k+1)-position))
		squares += float64(miss * miss)
	}
	width := p.Range[1] - p.Range[0]
	return task.Grade{
		Right: max(0, 1-4*math.Abs(median-math.Round(position))/steps), Loss: 6 * squares / steps, Label: rounded(value, width), Answer: rounded(p.Value, width),
	}, nil
}
