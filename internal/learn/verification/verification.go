// Package verification measures how well a threshold on the cosine tells whether two images have the same label.
package verification

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/kernel/vector"
)

// Result is how well a threshold of the cosine distinguishes pairs of one label from pairs of two.
type Result struct {
	Same        int          `json:"same"`         // pairs of one label
	Different   int          `json:"different"`    // pairs of two labels
	FalseAccept float64      `json:"false_accept"` // rate at which Accepted is measured
	Accepted    float64      `json:"accepted"`     // share of the pairs of one label that pass (TAR)
	Threshold   float64      `json:"threshold"`    // cosine
	EqualError  float64      `json:"equal_error"`  // rate at which as many pairs of one label fail as of two pass
	Curve       [][2]float64 `json:"curve"`        // false and true accept rate, from strict to lax
}

// mostVerified bounds the images whose pairs are taken; more are sampled evenly.
const mostVerified = 2000

// curvePoints is how many points a curve has at most, at rates that are evenly spread on a logarithmic scale.
const curvePoints = 60

// Of compares all pairs of images with unit features [n, width].
func Of(unit []float32, width int, labels []int, falseAccept float64) Result {
	n := min(len(labels), mostVerified)
	pick := func(i int) int { return i * len(labels) / max(1, n) }
	var same, different []float32
	for i := range n {
		a := unit[pick(i)*width:][:width]
		for j := range i {
			c := float32(vector.Dot(a, unit[pick(j)*width:][:width]))
			if labels[pick(i)] == labels[pick(j)] {
				same = append(same, c)
			} else {
				different = append(different, c)
			}
		}
	}
	v := Result{Same: len(same), Different: len(different), FalseAccept: falseAccept}
	if len(same) == 0 || len(different) == 0 {
		return v
	}
	down := func(a, b float32) int { return cmp.Compare(b, a) }
	slices.SortFunc(same, down)
	slices.SortFunc(different, down)
	v.Accepted, v.Threshold = accepted(same, different, falseAccept)
	v.Curve, v.EqualError = curve(same, different)
	return v
}

// accepted is the share of same that is above the smallest threshold that at most a rate of different reaches.
func accepted(same, different []float32, rate float64) (share, threshold float64) {
	allowed := min(int(rate*float64(len(different))), len(different)-1)
	bound := different[allowed] // it must not pass
	pass, _ := slices.BinarySearchFunc(same, bound, func(c, bound float32) int { return cmp.Compare(bound, c) })
	return float64(pass) / float64(len(same)), math.Nextafter(float64(bound), 2)
}

// curve samples the operating points, and finds where both errors are equal.
func curve(same, different []float32) (points [][2]float64, equal float64) {
	equal = 1
	n := len(different)
	lowest := 1 / float64(n)
	for i := range curvePoints {
		rate := math.Pow(lowest, 1-float64(i)/(curvePoints-1))
		share, _ := accepted(same, different, rate)
		points = append(points, [2]float64{rate, share})
	}
	for k := range n { // with k of different passing
		pass, _ := slices.BinarySearchFunc(same, different[k], func(c, bound float32) int { return cmp.Compare(bound, c) })
		equal = min(equal, max(float64(k)/float64(n), 1-float64(pass)/float64(len(same))))
	}
	return points, equal
}
