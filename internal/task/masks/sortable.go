package masks

import (
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Labels has each class but the background that covers more than a speck. Its share of the image serves as the confidence.
func (p Prediction) Labels() (f task.Findings) {
	const speck = 0.001
	for _, name := range p.Mask.Classes {
		if p.Areas[name] >= speck && !target.IsBackground(name) {
			f.Labels = append(f.Labels, task.Label{Name: name, Confidence: p.Areas[name]})
		}
	}
	return f
}

// Expected implements task.Sortable.
func (Prediction) Expected(t task.Truth) (right, unknown []string, err error) {
	label, err := target.DecodeMask(t.Target)
	var present [256]bool
	for _, k := range label.Pixels {
		present[k] = true
	}
	for k, name := range label.Classes {
		if err == nil && present[k] {
			right = append(right, name)
		}
	}
	return right, label.Unsought, err
}
