package student

import (
	"fmt"
	"slices"
)

// fitMeans returns the classifier that chooses the class whose mean is nearest, in standardised features x: the logit of a class with the
// mean m is x m - |m|² / 2. It takes one pass over the images, where a probe takes hundreds over images times classes.
func fitMeans(train Features) (*LinearProbe, error) {
	if err := train.check(); err != nil {
		return nil, fmt.Errorf("class means: training images: %w", err)
	}
	scale, err := standardOf(train)
	if err != nil {
		return nil, fmt.Errorf("class means: training images: %w", err)
	}
	p := &LinearProbe{Classes: slices.Compact(slices.Sorted(slices.Values(train.Labels))), Converged: true, scale: scale}
	p.Weights, p.Intercepts = make([]float64, len(p.Classes)*train.Width), make([]float64, len(p.Classes))
	features, counts := scale.apply(train), make([]float64, len(p.Classes))
	for i, label := range train.Labels {
		class, _ := slices.BinarySearch(p.Classes, label)
		counts[class]++
		for j, x := range features[i*train.Width:][:train.Width] {
			p.Weights[class*train.Width+j] += float64(x)
		}
	}
	for class, count := range counts {
		mean := p.Weights[class*train.Width:][:train.Width]
		for j := range mean {
			mean[j] /= count
			p.Intercepts[class] -= float64(mean[j]*mean[j]) / 2
		}
	}
	return p, nil
}
