package augment

import "pupil/internal/kernel"

// colours are the changes of a view's colours after its brightness: torchvision's adjust_contrast, adjust_saturation and adjust_hue of
// tensors, in this order. The zero value changes nothing.
type colours struct {
	contrast, saturation float32 // factors less 1
	hue                  float32 // turns of the colour circle
}

// drawColours draws each change that is on.
func (c *Config) drawColours(key Key) (d colours) {
	factor := func(x float64, operation uint64) float32 {
		if x == 0 {
			return 0
		}
		return float32(key.stream(operation).Uniform(max(0, 1-x), 1+x)) - 1
	}
	d.contrast = factor(c.Contrast, opContrast)
	if c.Channels == 3 {
		d.saturation = factor(c.Saturation, opSaturation)
		if c.Hue > 0 {
			d.hue = float32(key.stream(opHue).Uniform(-c.Hue, c.Hue))
		}
	}
	return d
}

// after is d after the changes e: factors multiply, and angles add.
func (d colours) after(e colours) colours {
	product := func(a, b float32) float32 { return a + b + float32(a*b) }
	return colours{product(d.contrast, e.contrast), product(d.saturation, e.saturation), d.hue + e.hue}
}

// apply changes v [pixels, channels], whose values are 0 to 1 and stay so.
func (d colours) apply(v []float32, channels int) {
	if d.contrast != 0 {
		kernel.Contrast(v, meanGrey(v, channels), d.contrast)
	}
	if channels == 3 && d.saturation != 0 {
		kernel.Saturate(v, d.saturation)
	}
	if channels == 3 && d.hue != 0 {
		kernel.TurnHue(v, d.hue)
	}
}

// meanGrey is the mean over all pixels, summed in their order.
func meanGrey(v []float32, channels int) float32 {
	sum, n := 0.0, len(v)/channels
	if channels == 1 {
		for _, x := range v {
			sum += float64(x)
		}
	} else {
		for ; len(v) >= 3; v = v[3:] {
			sum += float64(kernel.Grey(v[0], v[1], v[2]))
		}
	}
	return float32(sum / float64(n))
}
