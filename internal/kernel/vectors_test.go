package kernel_test

import (
	"math"
	"testing"

	"pupil/internal/kernel"
)

func TestLargestFixed32(t *testing.T) {
	each(t, func(t *testing.T) {
		if got := kernel.LargestFixed32(nil); got != 0 {
			t.Errorf("of nothing: %d", got)
		}
		for n := 1; n < 80; n++ {
			for _, v := range []int32{9, -9, math.MaxInt32, math.MinInt32} {
				x := input[int32](newArena(t), n, func() float64 { return -7 })
				x[n*5/7] = v
				if got, want := kernel.LargestFixed32(x), max(int64(v), -int64(v)); got != want {
					t.Fatalf("of %d values: %d, want %d", n, got, want)
				}
			}
		}
	})
}

func TestSumSquares(t *testing.T) {
	each(t, func(t *testing.T) {
		for n := range 80 {
			x := input[float32](newArena(t), n, normal(70, uint64(n)))
			var s [4]float64
			for i, v := range x {
				if i >= n/4*4 {
					i = 0
				}
				s[i%4] += float64(float64(v) * float64(v))
			}
			if got, want := kernel.SumSquares(x), (s[0]+s[1])+(s[2]+s[3]); got != want {
				t.Fatalf("of %d values: %v, want %v", n, got, want)
			}
		}
	})
}
