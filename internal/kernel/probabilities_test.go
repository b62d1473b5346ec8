package kernel_test

import (
	"math"
	"math/big"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
)

// TestCountProducts compares with products that math/big has rounded: of all magnitudes, and halves between integers.
func TestCountProducts(t *testing.T) {
	each(t, func(t *testing.T) {
		s := random.New(random.PurposeTest, 47)
		for round := range 300 {
			arena, rows, m, c, halves := newArena(t), s.IntN(6), s.IntN(4), s.IntN(19), round%3 == 0
			factor := func() float64 {
				if halves {
					return 0.5
				}
				return math.Ldexp(1-s.Float64(), -s.IntN(20)) * float64(1-2*s.IntN(2))
			}
			const scale = 4
			a, b := input[float64](arena, rows*m, factor), input[float64](arena, rows*c, func() float64 {
				x := math.Ldexp(2*s.Float64()-1, s.IntN(63))
				if halves {
					x = math.RoundToEven(x)
				}
				return x / scale
			})
			if len(b) > 2 {
				b[0], b[1], b[2] = 0, -0x1p62/scale, 0x1p62/scale
			}
			var weights []float64
			if round%2 == 0 {
				weights = input[float64](arena, m*c, factor)
			}
			sums := input[int64](arena, m*c, func() float64 { return float64(int64(s.Uint32()) << 20) })
			want := slices.Clone(sums)
			for k := range want {
				for n := range rows {
					x := a[n*m+k/c]
					if weights != nil {
						x *= weights[k]
					}
					want[k] += rounded(x * b[n*c+k%c] * scale)
				}
			}
			kernel.CountProducts(rows, m, c, a, weights, b, scale, sums)
			same(t, "sums", sums, want)
		}
	})
}

// rounded is x as an integer, halves to the even neighbour.
func rounded(x float64) int64 {
	floor := new(big.Float).SetFloat64(math.Floor(x))
	i, _ := floor.Int64()
	switch rest := x - math.Floor(x); {
	case rest > 0.5, rest == 0.5 && i%2 != 0:
		return i + 1
	}
	return i
}

func TestMultiply64AndDivideRows(t *testing.T) {
	each(t, func(t *testing.T) {
		s := random.New(random.PurposeTest, 48)
		for range 200 {
			arena, rows, m, c := newArena(t), s.IntN(5), s.IntN(10), []int{0, 3, 4, 8, 10, 16, 24, 136}[s.IntN(8)]
			a, b := input[float64](arena, rows*m, s.Normal), input[float64](arena, m*c, s.Normal)
			divisors := input[float64](arena, rows, s.Normal)
			y, want := output[float64](arena, rows*c), make([]float64, rows*c)
			for k := range want {
				for i := range m {
					want[k] += float64(a[k/c*m+i] * b[i*c+k%c])
				}
			}
			kernel.Multiply64(rows, m, c, a, b, y)
			same(t, "product", y, want)
			for k := range want {
				want[k] /= divisors[k/c]
			}
			kernel.DivideRows(c, y, divisors, y)
			same(t, "quotients", y, want)
		}
	})
}
