package kernel

import "math"

func brightenGeneric(v []float32, factor float32) {
	for i, x := range v {
		v[i] = min(x*factor, 1)
	}
}

func contrastGeneric(v []float32, mean, share float32) {
	for i, x := range v {
		v[i] = min(max(x+float32(share*(x-mean)), 0), 1)
	}
}

func saturateGeneric(v []float32, share float32) {
	for ; len(v) >= 3; v = v[3:] {
		contrastGeneric(v[:3], Grey(v[0], v[1], v[2]), share)
	}
}

// turnHueGeneric turns colours by -6 to 6 sixths of the circle.
func turnHueGeneric(v []float32, sixths float64) {
	for ; len(v) >= 3; v = v[3:] {
		r, g, b := v[0], v[1], v[2]
		high, low := max(r, g, b), min(r, g, b)
		span := high - low
		var hue float32 // in sixths, from red
		switch high {
		case low:
			continue
		case r:
			hue = (g - b) / span
		case g:
			hue = 2 + (b-r)/span
		default:
			hue = 4 + (r-g)/span
		}
		h := float64(hue) + sixths
		if h >= 6 {
			h -= 6
		}
		for h < 0 {
			h += 6
		}
		for c := range 3 { // the peak of channel c is at 2c sixths
			away := math.Abs(h - float64(2*c))
			away = min(away, 6-away)
			v[c] = low + float32(span*float32(min(max(2-away, 0), 1)))
		}
	}
}

func normalizeGeneric(v []float32, mean, inverse *[3]float32) {
	for ; len(v) >= 3; v = v[3:] {
		v[0], v[1], v[2] = (v[0]-mean[0])*inverse[0], (v[1]-mean[1])*inverse[1], (v[2]-mean[2])*inverse[2]
	}
}

// combineRowsGeneric is CombineRows of rows that are stride values apart.
func combineRowsGeneric(out, src []float32, stride int, weights []float32) {
	for i, x := range src[:len(out)] {
		out[i] = weights[0] * x
	}
	for k, w := range weights[1:] {
		for i, x := range src[(k+1)*stride:][:len(out)] {
			out[i] += float32(w * x)
		}
	}
}

func resampleRowGeneric(out []float32, src []uint8, first, weights []int32, taps int) {
	const half = 1 << (ResampleBits - 1)
	unit := func(sum int32) float32 { return float32(max(0, min(255, sum>>ResampleBits))) / 255 }
	for _, first := range first {
		from := src[3*first:][:3*taps]
		r, g, b := int32(half), int32(half), int32(half)
		for _, w := range weights[:taps] {
			r += w * int32(from[0])
			g += w * int32(from[1])
			b += w * int32(from[2])
			from = from[3:]
		}
		out[0], out[1], out[2] = unit(r), unit(g), unit(b)
		out, weights = out[3:], weights[taps:]
	}
}

// halveRowsGeneric writes a row of AppendHalved.
func halveRowsGeneric(out, upper, lower []float32, channels int) {
	for pixel := 0; pixel < len(out); pixel += channels {
		for c := range channels {
			left := 2*pixel + c
			out[pixel+c] = (upper[left] + upper[left+channels] + lower[left] + lower[left+channels]) / 4
		}
	}
}
