package review

import (
	"math"
	"slices"
)

// outliers finds images that are much farther from their eighth neighbour than others are, so that a few strangers do not cover for each other.
func (s *space) outliers(unfit []bool) (found []Finding) {
	const (
		fewest     = 20  // images among which one can stand out
		deviations = 4.5 // robust standard deviations above the median
		remote     = 0.8 // of the squared distance of any two images: where most are in series, the others are not yet outliers
	)
	if len(s.images) < fewest {
		return nil
	}
	rank := min(8, len(s.images)/10)
	distances, usual := make([]float64, len(s.images)), 0.0
	for i, near := range s.neighbours {
		squares, a := make([]float64, len(near)), float64(s.lengths[i])
		for k, n := range near {
			b := float64(s.lengths[n.image])
			squares[k] = a*a + b*b - 2*a*b*float64(n.cosine)
		}
		slices.Sort(squares)
		distances[i], usual = squares[rank-1], usual+2*a*a/float64(len(s.images))
	}
	middle, offsets := median(distances), make([]float64, len(distances))
	for i, d := range distances {
		offsets[i] = math.Abs(d - middle)
	}
	limit := max(middle+deviations*1.48*median(offsets), 1.5*middle, remote*usual)
	for i, d := range distances {
		if d > limit && !unfit[i] {
			found = append(found, Finding{Kind: Outlier, Images: []int{i}, Suggested: -1, Score: 1 - limit/d/2, Reason: "unlike the other images"})
		}
	}
	return found
}
