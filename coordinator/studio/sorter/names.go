package sorter

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// FewLabels is the number of labels from which on a class no longer needs its name to be known.
const FewLabels = 3

// byNames guesses with the help of words. Labels know a class better than its name does. So once they describe half of the classes, words only claim
// images for the others, and the remaining guesses stay as they are.
func (s Set) byNames(ctx context.Context) ([]Guess, error) {
	claims, known := map[int]bool{}, 0
	for class, members := range subset.ByClass(s.Labels, s.Classes) {
		if len(members) >= FewLabels {
			known++
		} else if s.distinct(class) {
			claims[class] = true
		}
	}
	if known < 2 || 2*known < s.Classes {
		return s.guess(ctx, true)
	}
	guesses, err := s.byLabels(ctx)
	if err != nil || len(claims) == 0 {
		return guesses, err
	}
	named, err := s.guess(ctx, true)
	for i, g := range named {
		if claims[g.Class] {
			guesses[i] = g
		}
	}
	return guesses, err
}

// distinct reports whether a class's name fits the unlabelled images far more often than it fits those that have another label.
func (s Set) distinct(class int) bool {
	const factor = 3
	rate := func(labelled bool) float64 {
		var fits, all float64
		for i, label := range s.Labels {
			if s.Words[i] != nil && label != class && label >= 0 == labelled {
				if all++; vector.Argmax(s.Words[i]) == class {
					fits++
				}
			}
		}
		return fits / max(all, 1)
	}
	return rate(false) > factor*rate(true)
}
