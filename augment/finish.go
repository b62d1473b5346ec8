package augment

import (
	"slices"

	"pupil/internal/kernel"
)

// finish is what happens to the values of a view last, row by row while they are in the cache: brightness, then
// normalisation.
type finish struct {
	rounded       bool      // see Config
	factor        float32   // of the brightness; 1: no change
	mean, inverse []float32 // of each channel; empty: no normalisation
}

// newFinish is the normalisation of a configuration: (x - mean) / std as a multiplication by 1/std.
func newFinish(c Config) finish {
	f := finish{rounded: c.Rounded || c.Bicubic, factor: 1}
	for i := range c.Mean {
		f.mean = append(f.mean, float32(c.Mean[i]))
		f.inverse = append(f.inverse, float32(1/c.Std[i]))
	}
	return f
}

// sameNormalisation says whether both leave the same values.
func (f finish) sameNormalisation(g finish) bool {
	return slices.Equal(f.mean, g.mean) && slices.Equal(f.inverse, g.inverse)
}

// apply changes v [pixels, channels] in place: brighten, then normalise.
func (f finish) apply(v []float32) {
	if f.factor != 1 {
		kernel.Brighten(v, f.factor)
	}
	switch len(f.mean) {
	case 1:
		mean, inverse := f.mean[0], f.inverse[0]
		for i, x := range v {
			v[i] = (x - mean) * inverse
		}
	case 3:
		kernel.Normalize(v, (*[3]float32)(f.mean), (*[3]float32)(f.inverse))
	}
}
