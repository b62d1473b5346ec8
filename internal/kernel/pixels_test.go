package kernel_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
)

// TestPixels holds that every implementation gives the same bits; package augment tests what they mean. With few levels many pixels are grey,
// or have two equal channels.
func TestPixels(t *testing.T) {
	for name, change := range map[string]func(v []float32, x float32){
		"Brighten": func(v []float32, x float32) { kernel.Brighten(v, 1+x) },
		"Contrast": func(v []float32, x float32) { kernel.Contrast(v, 0.4, x) },
		"Saturate": kernel.Saturate,
		"TurnHue":  kernel.TurnHue,
		"Normalize": func(v []float32, x float32) {
			kernel.Normalize(v, &[3]float32{0.5, x, 0.3}, &[3]float32{4.1, 4.2, x})
		},
		"CombineRows": func(v []float32, x float32) {
			rows := 3 + int(2*x)
			kernel.CombineRows(v, values(rows*len(v), 1), values(rows, 2))
		},
	} {
		t.Run(name, func(t *testing.T) {
			sameEverywhere(t, name, func(a *arena) (all []float32) {
				r := random.New(random.PurposeTest, 1)
				for _, pixels := range []int{0, 1, 7, 8, 9, 1003} {
					for _, levels := range []float64{2, 1 << 24} {
						for _, x := range []float32{-1, -0.9, -0.5, -0.03, 0, 1e-9, 0.2, 0.5, 1} {
							v := output[float32](a, 3*pixels)
							for i := range v {
								v[i] = float32(math.Round(r.Uniform(0, levels)) / levels)
							}
							change(v, x)
							all = append(all, v...)
						}
					}
				}
				return all
			})
		})
	}
}

func TestResampleRow(t *testing.T) {
	sameEverywhere(t, "out", func(a *arena) (all []float32) {
		r := random.New(random.PurposeTest, 2)
		for taps := 1; taps < 18; taps++ {
			first, length := []int32{0, 0, 3, 4, 4, 7, 9, 15, 20}[taps%3:], 3*(20+taps)
			src := input[uint8](a, length+taps%2, func() float64 { return float64(r.IntN(256)) })
			weights := input[int32](a, len(first)*taps, func() float64 { return float64((r.IntN(3<<kernel.ResampleBits) - 1<<kernel.ResampleBits) / taps) })
			out := output[float32](a, 3*len(first))
			kernel.ResampleRow(out, src[:length], first, weights, taps)
			all = append(all, out...)
		}
		return all
	})
}

func TestAppendHalved(t *testing.T) {
	if got, want := kernel.AppendHalved([]float32{9}, []float32{1, 10, 2, 20, 3, 30, 6, 60}, 2, 2), []float32{9, 3, 30}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	sameEverywhere(t, "means", func(a *arena) (all []float32) {
		r := random.New(random.PurposeTest, 3)
		for _, size := range []int{2, 4, 18} {
			for _, channels := range []int{1, 3} {
				images := input[float32](a, 2*size*size*channels, func() float64 { return r.Uniform(-3, 3) })
				all = append(all, kernel.AppendHalved(output[float32](a, len(images)/4)[:0], images, size, channels)...)
			}
		}
		return all
	})
}

// sameEverywhere holds that every implementation computes the same bits.
func sameEverywhere[T number](t *testing.T, what string, compute func(a *arena) []T) {
	t.Helper()
	var before []T
	each(t, func(t *testing.T) {
		got := slices.Clone(compute(newArena(t)))
		if before != nil {
			same(t, what, got, before)
		}
		before = got
	})
}
