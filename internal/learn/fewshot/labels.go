package fewshot

import (
	"slices"

	"pupil/internal/base/random/elementary"
)

// ClassWeights gives a class of n images the weight n^-power, scaled so that the mean over the labelled images is 1. A class without images gets 1.
func ClassWeights(labels []int, classes int, power float64) []float64 {
	weights, counts := slices.Repeat([]float64{1}, classes), make([]float64, classes)
	if power == 0 {
		return weights
	}
	images, sum := 0.0, 0.0
	for _, l := range labels {
		if l >= 0 {
			counts[l]++
			images++
		}
	}
	for c, n := range counts {
		if n > 0 {
			weights[c] = elementary.Exp(-power * elementary.Log(n))
			sum += float64(n * weights[c])
		}
	}
	for c, n := range counts {
		if n > 0 {
			weights[c] *= images / sum
		}
	}
	return weights
}

// Smoothed returns smoothed one-hot labels [images, classes], as answers for images that the teacher has not seen.
func Smoothed(labels []int, classes int, smoothing float64) []float32 {
	answers := slices.Repeat([]float32{float32(smoothing) / float32(classes)}, len(labels)*classes)
	for image, label := range labels {
		if label >= 0 {
			answers[image*classes+label] += float32(1 - smoothing)
		}
	}
	return answers
}
