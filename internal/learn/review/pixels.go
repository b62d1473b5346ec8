package review

import (
	"fmt"
	"math"

	"pupil/augment"
	"pupil/internal/data/duplicate"
	"pupil/internal/kernel/vector"
)

const blurredBelow = 0.12 // sharpness

// MeasuredSide is the shorter side at which sharpness is judged. It is about the size at which networks see an image.
const MeasuredSide = 192

// Pixels summarises an image's grey pixels for a review.
type Pixels struct {
	thumb *[duplicate.Side * duplicate.Side]uint8 // nil: it is in spill, at an offset
	spill *Spill
	at    int64

	sharpness   float64 // see [sharpness]
	aspect      float32 // width / height
	side        int32   // the shorter one
	dark, light uint8   // see [levels]
}

// Measure decodes an image and summarises it.
func Measure(data []byte) (*Pixels, error) {
	m, err := augment.DecodeAtLeast(data, 1, MeasuredSide)
	if err != nil {
		return nil, err
	}
	return Summarise(m), nil
}

// Summarise is Measure for an image that is decoded in grey.
func Summarise(m *augment.Image) *Pixels {
	p := &Pixels{aspect: float32(m.Width) / float32(m.Height), side: int32(min(m.Width, m.Height))}
	if factor := int(p.side) / MeasuredSide; factor > 1 {
		m = shrink(m, m.Width/factor, m.Height/factor)
	}
	p.thumb = (*[duplicate.Side * duplicate.Side]uint8)(shrink(m, duplicate.Side, duplicate.Side).Pix)
	p.dark, p.light = levels(m.Pix)
	p.sharpness = sharpness(m)
	return p
}

// shrink resizes a grey image, by the mean of the area that each new pixel covers.
func shrink(m *augment.Image, width, height int) *augment.Image {
	// The pass over rows transposes, so that it serves for both directions.
	pass := func(pix []uint8, from, to int) []uint8 {
		rows := len(pix) / from
		out := make([]uint8, rows*to)
		for x := range to {
			start, end := x*from, (x+1)*from // in 1/to of a pixel
			first, last := start/to, (end-1)/to
			before, beyond := start-first*to, (last+1)*to-end // the parts of these two pixels that are not covered
			for y := range rows {
				covered, sum := pix[y*from+first:y*from+last+1], 0
				for _, v := range covered {
					sum += int(v)
				}
				sum = sum*to - before*int(covered[0]) - beyond*int(covered[last-first])
				out[x*rows+y] = uint8((sum + from/2) / from)
			}
		}
		return out
	}
	return &augment.Image{Width: width, Height: height, Channels: 1, Pix: pass(pass(m.Pix, m.Width, width), m.Height, height)}
}

// levels returns the darkest and the lightest level, leaving out a 500th of the pixels at each end.
func levels(pix []uint8) (dark, light uint8) {
	var counts [256]int
	for _, v := range pix {
		counts[v]++
	}
	below, few := 0, len(pix)/500
	for level, n := range counts {
		if below <= few {
			dark = uint8(level)
		}
		if below < len(pix)-few {
			light = uint8(level)
		}
		below += n
	}
	return dark, light
}

// sharpness compares the second differences of pixels 1 and 4 apart, along rows and along columns, and returns the smaller ratio: 1 for noise,
// 0.5 for crisp edges, and under 1/16 for what is smooth. Fourth powers let the strongest edges decide, so that a blurred background does not count.
func sharpness(m *augment.Image) float64 {
	const far = 4
	least := 1.0
	for _, step := range []int{1, m.Width} {
		var fine, coarse int64
		for y := far; y < m.Height-far; y++ {
			at := y*m.Width + far
			fine += bends(m.Pix, at, m.Width-2*far, step, &finePowers)
			coarse += bends(m.Pix, at, m.Width-2*far, far*step, &coarsePowers)
		}
		if coarse > 0 {
			least = min(least, math.Sqrt(math.Sqrt(float64(fine)/float64(coarse))))
		}
	}
	return least
}

// fourthPowers lists those of all second differences, each less the grain. The negative differences come last.
func fourthPowers(grain int64) (powers [1024]int64) {
	for i := range powers {
		d := max(int64(min(i, len(powers)-i))-grain, 0)
		powers[i] = d * d * d * d
	}
	return powers
}

var finePowers, coarsePowers = fourthPowers(3), fourthPowers(0) // differences up to 3 come from rounding and compression

// bends sums the powers of the second differences around n pixels.
func bends(pix []uint8, first, n, distance int, powers *[1024]int64) (sum int64) {
	if n <= 0 {
		return 0
	}
	before, after := pix[first-distance:][:n], pix[first+distance:][:n]
	for i, v := range pix[first:][:n] {
		sum += powers[uint(int(before[i])+int(after[i])-2*int(v))%uint(len(powers))]
	}
	return sum
}

// Blank reports whether the image has one shade all over.
func (p *Pixels) Blank() bool { return p.light-p.dark <= 8 }

// poorQuality finds blank, dark, faint, tiny and blurred images. The limits adapt to the collection, since night skies are dark and icons are small.
func poorQuality(images []Picture) (found []Finding) {
	usual := func(measure func(*Pixels) float64) float64 {
		values := make([]float64, 0, len(images))
		for _, image := range images {
			if image.Pixels != nil {
				values = append(values, measure(image.Pixels))
			}
		}
		return vector.Median(values)
	}
	dark := min(40, usual(func(p *Pixels) float64 { return float64(p.light) })/4)
	faint := min(24, usual(func(p *Pixels) float64 { return float64(p.light - p.dark) })/5)
	blurred := min(blurredBelow, 0.6*usual(func(p *Pixels) float64 { return p.sharpness }))
	tiny := min(48, usual(func(p *Pixels) float64 { return float64(p.side) })/3)
	for i, image := range images {
		report := func(reason string, value, limit float64) {
			found = append(found, Finding{Kind: Quality, Images: []int{i}, Suggested: -1, Score: 1 - value/limit/2, Reason: reason})
		}
		switch p := image.Pixels; {
		case p == nil:
		case p.Blank() && p.light <= 16:
			report("black", 0, 1)
		case p.Blank():
			report("blank", 0, 1)
		case float64(p.light) < dark:
			report("very dark", float64(p.light), dark)
		case float64(p.light-p.dark) < faint:
			report("hardly any contrast", float64(p.light-p.dark), faint)
		case float64(p.side) < tiny:
			report(fmt.Sprintf("only %d pixels a side", p.side), float64(p.side), tiny)
		case p.sharpness < blurred && p.side > 48: // smaller images have too few edges to judge
			report("blurred", p.sharpness, blurred)
		}
	}
	return found
}

// Signature returns that of the thumbnail.
func (p *Pixels) Signature() duplicate.Signature {
	t := p.thumbnail()
	v, _ := duplicate.Sign(&augment.Image{Width: duplicate.Side, Height: duplicate.Side, Channels: 1, Pix: t.Pix[:]})
	return v
}
