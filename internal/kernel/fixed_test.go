package kernel_test

import (
	"math"
	"math/big"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
)

func TestToFixed32(t *testing.T) {
	nan, inf := float32(math.NaN()), float32(math.Inf(1))
	const most = math.MaxInt32
	for _, c := range []struct {
		name      string
		exponent  int
		limit     int32
		src       []float32
		want      []int32
		saturated int
	}{
		{"halves go to the even", 0, 100, []float32{0.5, 1.5, 2.5, -0.5, -1.5, -2.5}, []int32{0, 2, 2, 0, -2, -2}, 0},
		{"scale", -3, 100, []float32{1, -0.125, 0.0625, 0.1875}, []int32{8, -1, 0, 2}, 0},
		{"large scale", 4, 100, []float32{16, 24, 40, -8}, []int32{1, 2, 2, 0}, 0},
		{"limit", 0, 7, []float32{7, -7, 7.4, 7.5, -7.5, 8, 1e30, -1e30}, []int32{7, -7, 7, 7, -7, 7, 7, -7}, 5},
		{"not finite", 0, 9, []float32{nan, inf, -inf, -nan, 1}, []int32{9, 9, -9, 9, 1}, 4},
		{"all", 0, most, []float32{0x1p31, -0x1p31, 0x1p30, 2147483520}, []int32{most, -most, 1 << 30, 2147483520}, 2},
		{"far exponents", -1000, 3, []float32{0, 1e-45, -1e-45}, []int32{0, 3, -3}, 2},
		{"far exponents", 1000, 3, []float32{0, 3e38, nan}, []int32{0, 0, 3}, 1},
		{"no room", 0, 0, []float32{0, 0.4, 1}, []int32{0, 0, 0}, 1},
		{"empty", 0, 1, nil, nil, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			each(t, func(t *testing.T) {
				for shift := range 9 { // every position in a register
					a := newArena(t)
					src, dst := output[float32](a, shift+len(c.src)), output[int32](a, shift+len(c.src))
					clear(src)
					copy(src[shift:], c.src)
					if n := kernel.ToFixed32(dst, src, c.exponent, c.limit); n != c.saturated {
						t.Errorf("%d values saturated, want %d", n, c.saturated)
					}
					same(t, "dst", dst[shift:], c.want)
				}
			})
		})
	}
}

// TestFixed32RoundTrip holds that what fits comes back exactly, for every exponent and with the implementations
// agreeing.
func TestFixed32RoundTrip(t *testing.T) {
	each(t, func(t *testing.T) {
		s := random.New(random.PurposeTest, 40)
		for exponent := -120; exponent <= 90; exponent += 7 {
			a := newArena(t)
			q, back, v := output[int32](a, 101), output[int32](a, 101), output[float32](a, 101)
			for i := range q {
				q[i] = int32(s.IntN(1<<25)) - 1<<24
			}
			kernel.FromFixed32(v, q, exponent)
			for i := range q {
				if want := math.Ldexp(float64(q[i]), exponent); float64(v[i]) != want {
					t.Fatalf("%d * 2^%d = %v, want %v", q[i], exponent, v[i], want)
				}
			}
			if n := kernel.ToFixed32(back, v, exponent, 1<<24); n != 0 {
				t.Fatalf("%d values saturated", n)
			}
			same(t, "back", back, q)
		}
		v := make([]float32, 3)
		kernel.FromFixed32(v, []int32{1<<24 + 1, 1<<24 + 3, math.MinInt32}, 0)
		same(t, "rounded once, to even", v, []float32{1 << 24, 1<<24 + 4, -0x1p31})
	})
}

// TestFixedOrder holds that sums do not depend on the order of what is added: the reason for fixed point.
func TestFixedOrder(t *testing.T) {
	each(t, func(t *testing.T) {
		const lanes, n = 9, 203
		s := random.New(random.PurposeTest, 41)
		parts := make([][]int32, lanes)
		for l := range parts {
			src := make([]float32, n)
			for i := range src {
				src[i] = float32(s.Normal() * math.Exp(8*s.Normal()))
			}
			parts[l] = make([]int32, n)
			kernel.ToFixed32(parts[l], src, -10, 1<<27)
		}
		var first []int32
		for range 20 {
			order := make([]int, lanes)
			for i := range order {
				j := s.IntN(i + 1)
				order[i], order[j] = order[j], i
			}
			a := newArena(t)
			sum := output[int32](a, n)
			clear(sum)
			for _, l := range order {
				kernel.AddFixed32(sum, parts[l])
			}
			if first == nil {
				first = append(first, sum...)
			}
			same(t, "sum", sum, first)
		}
		for i, v := range first {
			want := new(big.Int)
			for l := range parts {
				want.Add(want, big.NewInt(int64(parts[l][i])))
			}
			if want.Int64() != int64(v) {
				t.Fatalf("sum %d is %d, want %v", i, v, want)
			}
		}
	})
}
