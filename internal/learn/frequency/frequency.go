// Package frequency keeps how frequent the classes are apart from the evidence that an image gives for each. Its results have the same bits on every machine.
package frequency

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
)

// count returns the images of each class. A negative label is none.
func count(labels []int, classes int) []float64 {
	counts := make([]float64, classes)
	for _, label := range labels {
		if label >= 0 {
			counts[label]++
		}
	}
	return counts
}

// OfLabels returns each class's share of some labels. A class without any counts as one of typical size, since the labels say nothing about it.
func OfLabels(labels []int, classes int) []float64 {
	counts, logs, present := count(labels, classes), 0.0, 0.0
	for _, n := range counts {
		if n > 0 {
			logs, present = logs+elementary.Log(n), present+1
		}
	}
	for k, n := range counts {
		if n == 0 {
			counts[k] = elementary.Exp(logs / max(1, present))
		}
	}
	return Shares(counts)
}

// AtSite is OfLabels for the classes of a site's images. One that is missing there is rare, so each class counts one image more.
func AtSite(labels []int, classes int) []float64 {
	counts := count(labels, classes)
	for k := range counts {
		counts[k]++
	}
	return Shares(counts)
}

// Flattened returns the shares that classes have once each image is weighted by its class's share to the power of -balance.
func Flattened(shares []float64, balance float64) []float64 {
	flat := make([]float64, len(shares))
	for k, share := range shares {
		flat[k] = elementary.Exp((1 - balance) * elementary.Log(share))
	}
	return Shares(flat)
}

// Shares divides some amounts by their sum, in place.
func Shares(amounts []float64) []float64 {
	sum := 0.0
	for _, v := range amounts {
		sum += v
	}
	for k := range amounts {
		amounts[k] /= sum
	}
	return amounts
}

// Logs returns the logarithms of some shares, less their mean.
func Logs(shares []float64) []float64 {
	logs, mean := make([]float64, len(shares)), 0.0
	for k, share := range shares {
		logs[k] = elementary.Log(share)
		mean += logs[k] / float64(len(shares))
	}
	for k := range logs {
		logs[k] -= mean
	}
	return logs
}

// Offsets returns what turns the logits of a classifier with one prior into those with another, or nil if the two are the same.
func Offsets(from, to []float64) []float64 {
	offsets := Logs(to)
	for k, log := range Logs(from) {
		offsets[k] = round(offsets[k] - log)
	}
	if !slices.ContainsFunc(offsets, func(v float64) bool { return v != 0 }) {
		return nil
	}
	return offsets
}

// Worth is the number of images with even classes that would measure the mean recall as closely as those with some labels do.
func Worth(labels []int) int {
	squares := 0.0
	for _, w := range Weights(labels) {
		squares += float64(w * w)
	}
	return int(math.Round(float64(len(labels)*len(labels)) / max(1, squares)))
}

// Weights returns a weight for each label, so that all classes count alike and the mean weight is 1.
func Weights[Label comparable](labels []Label) []float64 {
	counts, weights := map[Label]int{}, make([]float64, len(labels))
	for _, label := range labels {
		counts[label]++
	}
	for i, label := range labels {
		weights[i] = float64(len(labels)) / float64(len(counts)*counts[label])
	}
	return weights
}

// Mean averages a value of each image: over the images, or first within each class and then over the classes. It is 0 without any.
func Mean[Label comparable](values []float64, labels []Label, byClass bool) (mean float64) {
	weights := Weights(labels)
	for i, v := range values {
		if byClass {
			v = float64(v * weights[i])
		}
		mean += v
	}
	return mean / float64(max(1, len(values)))
}
