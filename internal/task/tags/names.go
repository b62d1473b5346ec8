package tags

import (
	"math"
	"slices"

	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
)

// guess replaces the labels that are NaN by probabilities from an image-text model's logits. Both are [images, n].
//
// These logits are not calibrated: each name has a level of its own, and so has each image. So most of an image's mean is taken off, and each tag's
// threshold is found among all images.
func guess(labels, logits []float32, n int) {
	share := float32(n-1) / float32(n+1) // with few tags, the mean is mostly what the image shows
	usual := vector.Flat(logits, n).Mean()
	for row := range slices.Chunk(logits, n) {
		var level float32
		for k, z := range row {
			level += (z - usual[k]) / float32(n)
		}
		for k := range row {
			row[k] -= float32(share * level)
		}
	}
	for k := range n {
		scores := column(logits, n, k)
		threshold := divide(scores)
		for i, z := range scores {
			if label := &labels[i*n+k]; math.IsNaN(float64(*label)) {
				*label = float32(confidence.Sigmoid(z - threshold))
			}
		}
	}
}

// divide returns the threshold that best separates logits into two groups (Otsu 1979). If these are close together, they are only noise, and the tag
// is taken to be rare.
func divide(logits []float64) (threshold float64) {
	const leastGap = 4 // on photographs, SigLIP gave 6 or more for tags that occur, and less than 3 for others
	sorted, n, total := slices.Sorted(slices.Values(logits)), float64(len(logits)), 0.0
	for _, z := range sorted {
		total += z
	}
	var below, best, gap float64
	for i, z := range sorted[:len(sorted)-1] {
		below += z
		count := float64(i + 1)
		if d := (total-below)/(n-count) - below/count; count*(n-count)*d*d > best {
			best, gap, threshold = count*(n-count)*d*d, d, (z+sorted[i+1])/2
		}
	}
	if gap < leastGap {
		return total/n + leastGap + 1
	}
	return threshold
}
