package patches

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/kernel/vector"
)

// Validate returns the IoU that a head reaches for each kind on images that it was not fitted to, by cross-validation over them. It is -1 for a kind
// that fewer than two images have.
func (p *Problem) Validate(ctx context.Context) ([]float64, error) {
	const folds = 5
	both, either, images := make([]float64, p.Kinds), make([]float64, p.Kinds), make([]int, p.Kinds)
	for others, held := range subset.Folds(grouping.Turns(p.Groups, len(p.images), folds)) {
		rest := Problem{Width: p.Width, Kinds: p.Kinds}
		for _, image := range others {
			features, shares := p.image(image)
			rest.features, rest.shares = append(rest.features, features...), append(rest.shares, shares...)
		}
		if len(rest.shares) == 0 {
			continue
		}
		h, err := rest.Fit(ctx)
		if err != nil {
			return nil, err
		}
		for _, image := range held {
			features, shares := p.image(image)
			answers, has := make([]float32, len(shares)), make([]int, p.Kinds)
			h.Answer(answers, features)
			for i, share := range shares {
				kind, answer := i%p.Kinds, vector.Argmax(answers[i-i%p.Kinds:][:p.Kinds])
				if either[kind] += float64(share); kind == answer {
					both[kind] += float64(share)
				} else {
					either[answer] += float64(share)
				}
				if share > 0 && has[kind] == 0 {
					has[kind] = 1
					images[kind]++
				}
			}
		}
	}
	for k := range both {
		if both[k] /= either[k]; images[k] < 2 {
			both[k] = -1
		}
	}
	return both, nil
}

// image returns the patches that were kept of one.
func (p *Problem) image(i int) (features, shares []float32) {
	first, end := p.images[i], len(p.shares)/p.Kinds
	if i+1 < len(p.images) {
		end = p.images[i+1]
	}
	return p.features[first*p.Width : end*p.Width], p.shares[first*p.Kinds : end*p.Kinds]
}
