package number

import "pupil/internal/data/target"

// Bins returns the names of the logits that suit some targets. It skips those that are not numbers.
func Bins(targets []string) []string {
	var values []float64
	for _, label := range targets {
		if value, err := target.DecodeNumber(label); err == nil {
			values = append(values, value)
		}
	}
	return choose(values).names()
}
