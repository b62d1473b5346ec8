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
		{Backdrop: 0.25}: func(v []float32) bool {
			kept := func(x, y int) bool { return slices.Equal(pixel(v, x, y), pixel(clean, x, y)) }
			return kept(8, 11) && kept(16, 11) && kept(9, 20) && kept(15, 20) && !kept(0, 0) && !kept(23, 0) && slices.Min(v) >= 0 && slices.Max(v) <= 1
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

// TestNestedBackdrop: a student whose view is cut from the teacher's gets the teacher's backdrop.
func TestNestedBackdrop(t *testing.T) {
	const side = 24
	img, c := noise(side, side, 3, 1), plain(side, 3)
	clean, student := apply(t, c, img, augment.Key{}), pipeline(t, c)
	c.Degrade.Backdrop = 1
	views, err := augment.NewViews(pipeline(t, c), student, augment.PolicyNested)
	if err != nil {
		t.Fatal(err)
	}
	first, second := make([]float32, len(clean)), make([]float32, len(clean))
	views.Apply(first, second, img, augment.Key{})
	if !slices.Equal(first, second) || slices.Equal(first, clean) {
		t.Error("the two views do not share a backdrop")
	}
}
