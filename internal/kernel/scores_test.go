package kernel_test

import (
	"encoding/binary"
	"math"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
)

// TestScores compares with sums in int64, the largest that there are among them.
func TestScores(t *testing.T) {
	each(t, func(t *testing.T) {
		s := random.New(random.PurposeTest, 48)
		for n := range 40 {
			a := newArena(t)
			width := kernel.ScoreWidth * (1 + s.IntN(8))
			extreme := n%4 == 0
			rows := input[int8](a, n*width, func() float64 {
				if extreme {
					return math.MinInt8
				}
				return float64(s.IntN(256) - 128)
			})
			v := input[int16](a, width, func() float64 {
				if extreme {
					return math.MinInt16
				}
				return float64(s.IntN(1<<16) - 1<<15)
			})
			scores, want := output[int32](a, n), make([]int32, n)
			for i := range want {
				sum := int64(0)
				for j, x := range v {
					sum += int64(rows[i*width+j]) * int64(x)
				}
				want[i] = int32(sum)
			}
			kernel.Scores(scores, rows, v)
			same(t, "scores", scores, want)
		}
	})
}

// TestFromHalf compares all finite numbers with the definition, see TestHalf of package safetensors.
func TestFromHalf(t *testing.T) {
	each(t, func(t *testing.T) {
		var src []byte
		var want []float32
		for h := range uint16(0x7c00) {
			e, f := int(h>>10), float64(h&1023)/1024
			v := math.Ldexp(1+f, e-15)
			if e == 0 {
				v = math.Ldexp(f, -14)
			}
			src = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(src, h), h|0x8000)
			want = append(want, float32(v), float32(math.Copysign(v, -1)))
		}
		for n := range 20 {
			a, from := newArena(t), 20*n
			if n == 0 {
				n = len(want)
				from = 0
			}
			in := output[uint8](a, 2*n)
			copy(in, src[2*from:])
			got := output[float32](a, n)
			kernel.FromHalf(got, in)
			same(t, "numbers", got, want[from:][:n])
			if math.Signbit(float64(got[0])) || from == 0 && n > 1 && !math.Signbit(float64(got[1])) {
				t.Error("a zero has lost its sign")
			}
		}
	})
}
