package number

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"slices"
)

// Plot draws predicted against true values as an SVG. A dot's area counts its images, and it is red if most of them are outside their range.
// The axes leave out the outermost 1% of the values on either side, which are drawn at the edge.
func (s *scorer) Plot(w io.Writer) error {
	const left, top, side, cell = 70, 50, 440, 4
	all := slices.Clone(s.truths)
	for _, p := range s.predictions {
		all = append(all, p.Value)
	}
	slices.Sort(all)
	low, high := all[len(all)/100], all[len(all)-1-len(all)/100]
	pad := max(high-low, 1e-9*math.Abs(high), 1e-300) / 16
	low, high = low-pad, high+pad
	at := func(v float64) int { return int(math.Round(side * min(1, max(0, (v-low)/(high-low))))) }

	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 540 550" font-family="sans-serif" font-size="12" text-anchor="middle">
<rect width="540" height="550" fill="#fff"/><text x="270" y="20">%s</text><text x="270" y="38" fill="#c33">red: outside the predicted range</text>
<text x="290" y="535" font-size="14">true</text><text transform="translate(18 270) rotate(-90)" font-size="14">predicted</text>
<g transform="translate(%d %d)"><path d="M0 0V-%[4]dH%[4]dV0ZL%[4]d -%[4]d" fill="none" stroke="#888"/>
`, s.Score().Text, left, top+side, side)
	step := tick(high - low)
	for i := range int((high-low)/step) + 1 {
		if v := (math.Ceil(low/step) + float64(i)) * step; v <= high {
			fmt.Fprintf(&b, `<path d="M%[1]d 0V-%[2]dM0 -%[1]dH%[2]d" stroke="#eee"/><text x="%[1]d" y="18">%[3]s</text><text x="-6" y="%[4]d" text-anchor="end">%[3]s</text>`+"\n",
				at(v), side, rounded(v, step), 4-at(v))
		}
	}
	type dot struct{ images, outside int }
	const cells = side/cell + 1
	dots, most := make([]dot, cells*cells), 0
	for i, p := range s.predictions {
		d := &dots[(at(p.Value)+cell/2)/cell*cells+(at(s.truths[i])+cell/2)/cell]
		if d.images++; s.truths[i] < p.Range[0] || s.truths[i] > p.Range[1] {
			d.outside++
		}
		most = max(most, d.images)
	}
	for i, d := range dots {
		colour := "#27a"
		if 2*d.outside > d.images {
			colour = "#c33"
		}
		if d.images > 0 {
			radius := max(1.5, math.Sqrt(float64(d.images))*min(3, 24/math.Sqrt(float64(most))))
			fmt.Fprintf(&b, `<circle cx="%d" cy="-%d" r="%.1f" fill="%s" opacity=".6"><title>%d</title></circle>`+"\n", i%cells*cell, i/cells*cell, radius, colour, d.images)
		}
	}
	b.WriteString("</g></svg>\n")
	_, err := b.WriteTo(w)
	return err
}

// tick returns a round step that divides a length into about five.
func tick(length float64) float64 {
	step := math.Pow(10, math.Floor(math.Log10(length/3)))
	for _, factor := range []float64{5, 2} {
		if factor*step <= length/3 {
			return factor * step
		}
	}
	return step
}
