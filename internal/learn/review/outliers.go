package review

import (
	"math"
	"slices"

	"pupil/internal/kernel/vector"
)

// outliers finds images that are unusually far from their eighth neighbour. Using the eighth keeps a few similar outliers from hiding each other.
func (s *space) outliers(unfit []bool) (found []Finding) {
	const (
		fewest     = 20  // images needed to judge
		deviations = 4.5 // robust standard deviations above the median
		remote     = 0.8 // share of the mean squared distance; spares single images in a collection of series
	)
	if len(s.images) < fewest {
		return nil
	}
	rank := min(8, len(s.images)/10)
	distances, usual := make([]float64, len(s.images)), 0.0
	var buffer [neighbours]float64
	for i, near := range s.neighbours {
		squares, a := buffer[:len(near)], float64(s.lengths[i])
		for k, n := range near {
			b := float64(s.lengths[n.Index])
			squares[k] = a*a + b*b - 2*a*b*float64(n.Cosine)
		}
		slices.Sort(squares)
		distances[i], usual = squares[rank-1], usual+2*a*a/float64(len(s.images))
	}
	middle, offsets := vector.Median(distances), make([]float64, len(distances))
	for i, d := range distances {
		offsets[i] = math.Abs(d - middle)
	}
	limit := max(middle+deviations*1.48*vector.Median(offsets), 1.5*middle, remote*usual)
	for i, d := range distances {
		if d > limit && !unfit[i] {
			found = append(found, Finding{Kind: Outlier, Images: []int{i}, Suggested: -1, Score: 1 - limit/d/2, Reason: "unlike the other images"})
		}
	}
	return found
}
