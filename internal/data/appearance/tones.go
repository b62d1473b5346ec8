package appearance

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"pupil/augment"
)

// backgrounds are the candidates, in the order of preference: on white, drawings look as they do in most programs.
var backgrounds = []struct {
	name  string
	level int
}{{augment.White, 255}, {augment.Black, 0}, {augment.Grey, 128}}

// hidden returns for each background the share of what is drawn in an image that would vanish on it, or nil if the image is opaque. The arguments are
// the RGB image on white and on black: they differ by 255 - alpha, and the second is the colour times alpha.
func hidden(light, dark *augment.Image) []float64 {
	const near = 32 // levels
	if bytes.Equal(light.Pix, dark.Pix) {
		return nil
	}
	shares, drawn := make([]float64, len(backgrounds)), 0
	for i := 0; i < len(dark.Pix); i += 3 {
		rgb, alpha := dark.Pix[i:i+3], 255-int(light.Pix[i])+int(dark.Pix[i])
		drawn += alpha
		for k, b := range backgrounds {
			if 255*int(slices.Min(rgb)) > (b.level-near)*alpha && 255*int(slices.Max(rgb)) < (b.level+near)*alpha {
				shares[k] += float64(alpha)
			}
		}
	}
	for k := range shares {
		shares[k] /= float64(max(drawn, 1))
	}
	return shares
}

// background returns the background that hides the least, or "" if all images are opaque. The shares are squared, so one vanishing drawing outweighs
// highlights in many.
func background(images []image) string {
	const negligible = 0.002
	losses, transparent := make([]float64, len(backgrounds)), 0.0
	for _, p := range images {
		for k, share := range p.hidden {
			losses[k] += share * share
		}
		if p.hidden != nil {
			transparent++
		}
	}
	if transparent == 0 {
		return ""
	}
	enough := slices.Min(losses) + negligible*transparent
	return backgrounds[slices.IndexFunc(losses, func(loss float64) bool { return loss <= enough })].name
}

// levels returns one range for all images of more than 8 bits, which preserves their relative brightness. It returns zeros if they need none.
func levels(images []image) [2]float64 {
	var spans []augment.Span
	for _, p := range images {
		if p.deep {
			spans = append(spans, p.span)
		}
	}
	if len(spans) == 0 {
		return [2]float64{}
	}
	all := union(spans)
	width := all.High - all.Low
	if !all.Narrow() || width <= 0 {
		return [2]float64{}
	}
	if all.Low > 0 && all.Low < width/8 {
		all.Low = 0
	}
	exponent := int(math.Floor(math.Log10(width))) - 2 // three digits of the width are enough
	if all.White > 0 {
		exponent = max(exponent, 0)
	}
	round := func(v float64, to func(float64) float64) float64 {
		rounded, _ := strconv.ParseFloat(strconv.FormatFloat(to(v/math.Pow10(exponent)), 'f', 0, 64)+"e"+strconv.Itoa(exponent), 64)
		return rounded
	}
	return [2]float64{round(all.Low, math.Floor), round(all.High, math.Ceil)}
}

// union is the range of several images without the most extreme fiftieth at each end, unless nothing else differs.
func union(spans []augment.Span) augment.Span {
	var lows, highs []float64
	white := math.Inf(1)
	for _, s := range spans {
		lows, highs, white = append(lows, s.Low), append(highs, s.High), min(white, s.White)
	}
	slices.Sort(lows)
	slices.Sort(highs)
	few, last := len(spans)/50, len(spans)-1
	if lows[few] >= highs[last-few] {
		few = 0
	}
	return augment.Span{Low: lows[few], High: highs[last-few], White: white}
}
