//go:build (amd64 || arm64) && !noasm

package transformer

import (
	"math"
	"math/bits"
	"slices"
	"testing"

	"pupil/internal/kernel"
)

// Inputs and weights that are parallel after mixing reach the bounds of the sums in 16 bits: those of two neighbours, and those of half a block. An
// overflow would be a gross error. All instructions that the CPU has give the same bits.
func TestSumsDoNotOverflow(t *testing.T) {
	t.Run("fine", func(t *testing.T) { checkSums(t, false) })
	t.Run("coarse", func(t *testing.T) { checkSums(t, true) })
}

func checkSums(t *testing.T, coarse bool) {
	var rows []float32
	for n := 1; n <= blockChannels; n++ { // n equal values after mixing
		for _, sign := range []float32{1, -1} {
			for c := range mixed {
				var v float32
				for k := range n {
					v += sign * float32(1-2*(bits.OnesCount(uint(c&k))%2))
				}
				rows = append(rows, v)
			}
		}
	}
	l, n := Linear{In: mixed, Out: len(rows) / mixed, Weight: rows}, len(rows)/mixed
	product := func() []float32 {
		var s scratch
		q := &quantizer{slices.Repeat([]float32{0.125}, mixed), make([]float32, mixed), coarse}
		w := q.quantize(&l, nil, 0, mixed, &s)
		x, y := newStrips(&s.input, stripsFor(n), mixed), newStrips(&s.output, stripsFor(n), n)
		x.load(rows)
		multiplyIntegers(y, &w, 0, q.apply(x, 0, &s), false)
		got := make([]float32, n*n)
		y.addTo(got, got, ones(n))
		return got
	}
	if kernel.Name() == generic {
		return
	}
	got := product()
	for at, v := range got {
		i, j := at/n, at%n
		if want := float64(mixed * (1 + min(i, j)/2) * (1 - (i+j)%2*2)); !(math.Abs(float64(v)/want-1) < 0.03) {
			t.Fatalf("token %d times row %d is %v, want %v", i, j, v, want)
		}
	}
	defer func(widest int) { dotWidth = widest }(dotWidth)
	for dotWidth /= 2; dotWidth >= 2; dotWidth /= 2 {
		if !slices.Equal(product(), got) {
			t.Errorf("with sums of %d channels the bits differ", dotWidth)
		}
	}
}
