package kernel

// LargestFixed32 is the largest absolute value in x, and 0 if x is empty.
func LargestFixed32(x []int32) int64 { return int64(largestFixed32(x)) }

func largestFixed32Generic(x []int32) (most uint32) {
	for _, v := range x {
		most = max(most, uint32(max(int64(v), -int64(v))))
	}
	return most
}

// SumSquares is the sum of the squares of x in float64, with the same bits in all implementations. It is finite if and only if every
// element is. Sum k is over the elements k, k+4, k+8 and so on, up to three last elements go to sum 0, and the result is
// (sum 0 + sum 1) + (sum 2 + sum 3).
func SumSquares(x []float32) float64 {
	var s [4]float64
	sumSquares(x, &s)
	for _, v := range x[len(x)&^3:] {
		s[0] += square(v)
	}
	return (s[0] + s[1]) + (s[2] + s[3])
}

// sumSquaresGeneric overwrites sums by the four sums over whole groups of four.
func sumSquaresGeneric(x []float32, sums *[4]float64) {
	var s0, s1, s2, s3 float64
	for ; len(x) >= 4; x = x[4:] {
		s0, s1, s2, s3 = s0+square(x[0]), s1+square(x[1]), s2+square(x[2]), s3+square(x[3])
	}
	*sums = [4]float64{s0, s1, s2, s3}
}

// square is exact.
func square(x float32) float64 { return float64(float64(x) * float64(x)) }
