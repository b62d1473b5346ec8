package measure

import (
	"cmp"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// Retrieval is the mean average precision of finding images of the same label: each image of unit features [n, width] asks
// for all others, ranked by cosine, the smaller index first among equals. Images that are alone with their label do not
// ask. It is NaN-free: without any question it is 0.
func Retrieval(unit []float32, width int, labels []int, threads int) float64 {
	n := len(labels)
	precisions := make([]float64, n) // -1: did not ask
	unit = unit[:n*width]
	vector.Flat(unit, width).Products(unit, threads, func(i int, cosines []float32) { precisions[i] = averagePrecision(cosines, labels, i) })
	sum, asked := 0.0, 0
	for _, p := range precisions {
		if p >= 0 {
			sum += p
			asked++
		}
	}
	return sum / float64(max(1, asked))
}

// averagePrecision is the mean over the images of the same label of the precision at their rank.
func averagePrecision(cosines []float32, labels []int, query int) float64 {
	order := subset.All(len(cosines))
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(cosines[b], cosines[a]), a-b) })
	sum, found, rank := 0.0, 0, 0
	for _, i := range order {
		if i == query {
			continue
		}
		rank++
		if labels[i] == labels[query] {
			found++
			sum += float64(found) / float64(rank)
		}
	}
	if found == 0 {
		return -1
	}
	return sum / float64(found)
}
