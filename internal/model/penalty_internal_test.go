package model

import (
	"math"
	"testing"
)

// TestChoosePenalty holds that the search finds the best of all penalties, on either side of the one with which it begins.
func TestChoosePenalty(t *testing.T) {
	const images, width, classes = 90, 40, 3
	var chosen []float64
	for _, apart := range []float64{0, 0.3, 1, 5} { // the classes, in units of the noise
		f := Features{Width: width}
		for i := range images {
			f.Labels = append(f.Labels, i%classes)
			for j := i * width; j < (i+1)*width; j++ {
				f.Values = append(f.Values, float32(math.Sin(float64(j*j))))
			}
			f.Values[i*width+i%classes] += float32(apart)
		}
		c, want := DefaultProbeConfig(), Validated{Loss: math.Inf(1)}
		for _, c.C = range penalties {
			v, err := validate(f, split(f.Labels), c, 1)
			if err != nil {
				t.Fatal(err)
			}
			if v.Loss < want.Loss {
				want = v
			}
		}
		if got, err := ChoosePenalty(f, c, 2); err != nil || got != want {
			t.Errorf("classes %v apart: %+v, %v; want %+v", apart, got, err, want)
		}
		chosen = append(chosen, want.C)
	}
	if usual := penalties[usualPenalty]; chosen[0] >= usual || chosen[3] <= usual {
		t.Errorf("the best of %v do not lie on both sides of %v", chosen, usual)
	}
}
