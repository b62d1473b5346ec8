package number

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Labels has the value's grade or range, with the probability of the bins in it.
func (p Prediction) Labels() task.Findings {
	label := task.Label{Name: p.scale.group(p.Value)}
	for k, v := range p.scale {
		if p.scale.group(v) == label.Name {
			label.Confidence = min(1, label.Confidence+p.probabilities[k])
		}
	}
	return task.Findings{Labels: []task.Label{label}, None: p.None}
}

// Expected implements task.Sortable.
func (p Prediction) Expected(t task.Truth) (right, unknown []string, err error) {
	value, err := target.DecodeNumber(t.Target)
	return []string{p.scale.group(value)}, nil, err
}

// group names the nearest of a few grades, or else one of about ten round ranges, such as "20 to 30".
func (s scale) group(value float64) string {
	if len(s) <= mostGrades {
		return target.EncodeNumber(slices.MinFunc(s, func(a, b float64) int { return cmp.Compare(math.Abs(a-value), math.Abs(b-value)) }))
	}
	least := s[len(s)-2]/10 - s[1]/10 // the outer bins may be outliers
	unit := math.Pow(10, math.Floor(math.Log10(least)))
	step := 10 * unit
	for _, factor := range []float64{5, 2, 1} {
		if factor*unit >= least {
			step = factor * unit
		}
	}
	low := step * math.Floor(value/step+1e-9) // 0.3/0.1 is just below 3
	return rounded(low, step) + " to " + rounded(low+step, step)
}

// IsLabel reports whether a name is a grade or a range, on any scale.
func (Task) IsLabel(name string) bool {
	low, _, _ := strings.Cut(name, " to ")
	_, err := target.DecodeNumber(low)
	return err == nil
}

var _ task.Binned = Task{}

// Bins implements task.Binned.
func (Task) Bins(targets []string) []string { return Bins(targets) }
