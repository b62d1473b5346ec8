package integer

import (
	"math"
	"testing"

	"pupil/internal/base/random"
)

// Fractions with few bits give many ties, which is where one rounding could differ from two.
func TestFusedMultiplier(t *testing.T) {
	r := random.New(random.PurposeTest, 1)
	for range 200_000 {
		m := newMultiplier(math.Ldexp(1+float64(r.Uint32()<<r.IntN(33))/(1<<32), r.IntN(44)-36))
		x, f := int32(r.Uint32())>>(max(m.exponent, 0)+r.IntN(32)), m.fuse()
		if got, want := f.times(int64(x)), m.times(x); got != want {
			t.Fatalf("%d times %+v is %d, want %d", x, m, got, want)
		}
	}
}
