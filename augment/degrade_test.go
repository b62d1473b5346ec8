package augment_test

import (
	"math"
	"slices"
	"testing"

	"pupil/augment"
)

// TestDegrade: each change does what its name says, to about its share of the views, and leaves the others as they are.
func TestDegrade(t *testing.T) {
	const side, views = 24, 200
	img, c := noise(side, side, 3, 1), plain(side, 3)
	clean := apply(t, c, img, augment.Key{})
	pixel := func(v []float32, x, y int) []float32 { return v[3*(y*side+x):][:3] }
	roughness := func(v []float32) (sum float64) {
		for i := range v[3:] {
			sum += math.Abs(float64(v[i+3] - v[i]))
		}
		return sum
	}
	for degrade, holds := range map[augment.Degrade]func(v []float32) bool{
		{Tiny: 0.25}: func(v []float32) bool { return roughness(v) < roughness(clean)/4 && slices.Min(v) > 0.1 },
		{Grey: 0.25}: func(v []float32) bool { return slices.Max(v[:3])-slices.Min(v[:3]) < 1e-6 },
		{Dark: 0.25}: func(v []float32) bool { return slices.Max(v) <= 0.5 && slices.Max(v) > 0.14 },
		{Mask: 0.25}: func(v []float32) bool {
			return slices.Equal(v[:len(v)/2], clean[:len(v)/2]) && slices.Equal(pixel(v, 4, 16), pixel(v, 19, 23))
		},
	} {
		c.Degrade = degrade
		changed := 0
		for sample := range uint64(views) {
			v := apply(t, c, img, augment.Key{Sample: sample})
			if slices.Equal(v, clean) {
				continue
			}
			if changed++; !holds(v) {
				t.Fatalf("%+v: view %d has another change", degrade, sample)
			}
		}
		if changed < 30 || changed > 70 {
			t.Errorf("%+v changes %d of %d views", degrade, changed, views)
		}
	}
}
