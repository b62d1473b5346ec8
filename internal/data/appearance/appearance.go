package appearance

import (
	"context"
	"math"
	"slices"

	"pupil/augment"
)

// Findings are what a sample shows.
type Findings struct {
	Tones augment.Tones // that keep the most of the images

	// Faint is the range of values in 8-bit images of low contrast, and zero otherwise.
	Faint augment.Span

	// Mean and Std describe the values, on a scale from 0 to 1, after Tones is applied.
	Mean, Std float64

	Length int     // median of the longer sides, in pixels
	Aspect float64 // median of width over height
	Oblong bool    // some images are not square
}

// image holds the measurements of one image.
type image struct {
	span    augment.Span
	deep    bool // it has more than 8 bits
	length  int  // 0: it cannot be decoded
	aspect  float64
	hidden  []float64 // for each of the backgrounds, the share of what is drawn that has its colour; nil: it is opaque
	moments [2]float64
}

// Survey looks at each image. The levels come first, since they decide which background hides what.
func (s Sample) Survey(ctx context.Context) (Findings, error) {
	images := make([]image, len(s.numbers))
	if err := s.each(ctx, func(i int, data []byte) { images[i].span, images[i].deep = augment.DeepSpan(data) }); err != nil {
		return Findings{}, err
	}
	tones := augment.Tones{Levels: levels(images)}
	if err := s.each(ctx, func(i int, data []byte) { images[i].measure(data, tones.Levels) }); err != nil {
		return Findings{}, err
	}
	if tones.Background = background(images); tones.Background != "" && tones.Background != augment.White {
		err := s.each(ctx, func(i int, data []byte) {
			if m := decode(data, tones); m != nil {
				images[i].analyse(m)
			}
		})
		if err != nil {
			return Findings{}, err
		}
	}
	return sumUp(images, tones), nil
}

func sumUp(images []image, tones augment.Tones) Findings {
	f := Findings{Tones: tones}
	var lengths []int
	var aspects []float64
	var spans []augment.Span
	for i := range images {
		if p := &images[i]; p.length > 0 {
			lengths, aspects, spans = append(lengths, p.length), append(aspects, p.aspect), append(spans, p.span)
			f.Mean, f.Std = f.Mean+p.moments[0], f.Std+p.moments[1]
		}
	}
	if len(lengths) == 0 {
		return Findings{}
	}
	slices.Sort(lengths)
	slices.Sort(aspects)
	f.Aspect, f.Oblong = aspects[len(aspects)/2], aspects[0] != 1 || aspects[len(aspects)-1] != 1
	n := float64(len(lengths))
	f.Mean, f.Std = f.Mean/n, math.Sqrt(max(f.Std/n-f.Mean*f.Mean/n/n, 1.0/255/255))
	f.Length = lengths[len(lengths)/2]
	if all := union(spans); f.Tones == (augment.Tones{}) && !slices.ContainsFunc(spans, augment.Span.Deep) && all.Faint() && all.Low < all.High {
		f.Faint = all
	}
	return f
}

// decode returns an image in RGB, or nil if it is broken.
func decode(data []byte, t augment.Tones) *augment.Image {
	p, err := augment.New(augment.Config{Size: 1, Channels: 3, Tones: t})
	if err != nil {
		return nil
	}
	m, _, _ := p.Decode(augment.Interpolated, data, 3, 0)
	return m
}

// measure looks at an image on white, and finds what other backgrounds would hide.
func (p *image) measure(data []byte, levels [2]float64) {
	m := decode(data, augment.Tones{Background: augment.White, Levels: levels})
	if m == nil {
		return
	}
	p.analyse(m)
	if !p.deep {
		p.span = m.Span()
	}
	if format, _, _, _ := augment.Describe(data); format != "JPEG" {
		if dark := decode(data, augment.Tones{Background: augment.Black, Levels: levels}); dark != nil {
			p.hidden = hidden(m, dark)
		}
	}
}

// analyse records the size and the moments.
func (p *image) analyse(m *augment.Image) {
	m, p.length, p.aspect = m.Convert(1), max(m.Width, m.Height), float64(m.Width)/float64(m.Height)
	var sum, squares int64
	for _, v := range m.Pix {
		sum, squares = sum+int64(v), squares+int64(v)*int64(v)
	}
	n := float64(len(m.Pix))
	p.moments = [2]float64{float64(sum) / n / 255, float64(squares) / n / 255 / 255}
}
