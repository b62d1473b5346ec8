// Package vector has the arithmetic on feature vectors and logits that classifiers, searches and reports share. No result depends on the number of threads.
package vector

import (
	"math"
	"slices"
)

// Dot returns the dot product, summed in order in float64. The products are exact, so fusing them changes nothing.
func Dot(a, b []float32) (sum float64) {
	b = b[:len(a)]
	for i, v := range a {
		sum += float64(v) * float64(b[i])
	}
	return sum
}

// Dot32 is a faster Dot for searches that tolerate rounding. Its last bits may differ between processors.
func Dot32(a, b []float32) float32 {
	var s0, s1, s2, s3 float32
	for ; len(a) >= 4 && len(b) >= 4; a, b = a[4:], b[4:] {
		s0, s1, s2, s3 = s0+a[0]*b[0], s1+a[1]*b[1], s2+a[2]*b[2], s3+a[3]*b[3]
	}
	for i, v := range a {
		s0 += v * b[i]
	}
	return s0 + s1 + s2 + s3
}

// Normalise scales v to length 1, unless it is zero.
func Normalise(v []float32) {
	if squares := Dot(v, v); squares != 0 {
		scale := 1 / math.Sqrt(squares)
		for i, x := range v {
			v[i] = float32(float64(x) * scale)
		}
	}
}

// Argmax returns the index of the first largest value.
func Argmax[T float32 | float64](v []T) int {
	best, top := 0, v[0]
	for i, x := range v {
		if x > top {
			best, top = i, x
		}
	}
	return best
}

// Softmax turns logits into probabilities in place. It returns the logarithm of the sum of their exponentials.
func Softmax(logits []float64) (logSum float64) {
	top, sum := logits[Argmax(logits)], 0.0
	for i, v := range logits {
		logits[i] = math.Exp(v - top)
		sum += logits[i]
	}
	for i := range logits {
		logits[i] /= sum
	}
	return top + math.Log(sum)
}

// Convert returns a copy of v in another precision.
func Convert[To, From float32 | float64](v []From) []To {
	out := make([]To, len(v))
	for i, x := range v {
		out[i] = To(x)
	}
	return out
}

// Median returns the upper median, or 0 if v is empty.
func Median[T float32 | float64](v []T) T {
	if len(v) == 0 {
		return 0
	}
	v = slices.Clone(v)
	slices.Sort(v)
	return v[len(v)/2]
}
