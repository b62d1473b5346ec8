package main

import (
	"maps"
	"math"
	"slices"
)

// tally counts the images of each class, and the right answers among them. Its figures are in points.
type tally[Class comparable] map[Class]struct{ images, right float64 }

func (t tally[Class]) add(truth, answer Class) {
	c := t[truth]
	if c.images++; answer == truth {
		c.right++
	}
	t[truth] = c
}

func (t tally[Class]) accuracy() float64 {
	var images, right float64
	for _, c := range t {
		images, right = images+c.images, right+c.right
	}
	return points(right / images)
}

func (t tally[Class]) recalls() map[Class]float64 {
	recalls := map[Class]float64{}
	for class, c := range t {
		recalls[class] = points(c.right / c.images)
	}
	return recalls
}

func (t tally[Class]) meanRecall() float64 {
	return points(mean(slices.Sorted(maps.Values(t.recalls()))) / 100)
}

func (t tally[Class]) worst() float64 { return slices.Min(slices.Collect(maps.Values(t.recalls()))) }

// points turns a share into percent with one decimal.
func points(share float64) float64 { return math.Round(1000*share) / 10 }

func mean(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}
