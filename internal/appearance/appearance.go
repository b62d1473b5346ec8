package appearance

import (
	"context"
	"math"
	"slices"

	"pupil/augment"
)

// Findings are what a sample shows.
type Findings struct {
	Tones augment.Tones // that keep the most of the pictures

	// Faint is the range of the values if the pictures have 8 bits and use little of them; else it is zero.
	Faint augment.Span

	// Mean and Std are those of all values from 0 to 1, with these Tones.
	Mean, Std float64

	Length   int   // median of the longer sides, in pixels
	Mirrored []int // the labels of two classes that mirroring turns into each other; nil: there are none
}

// picture is what is kept of one.
type picture struct {
	span    augment.Span
	length  int       // 0: it cannot be decoded
	hidden  []float64 // for each of the backgrounds, the share of what is drawn that has its colour; nil: it is opaque
	moments [2]float64
	shape   shape
}

// Survey looks at each picture.
func (s Sample) Survey(ctx context.Context) (f Findings, err error) {
	pictures := make([]picture, len(s.numbers))
	if err := s.each(ctx, func(i int, data []byte) { pictures[i] = measure(data) }); err != nil {
		return f, err
	}
	f.Tones = augment.Tones{Background: background(pictures), Levels: levels(pictures)}
	if f.Tones != (augment.Tones{}) {
		view := decoder(f.Tones)
		err := s.each(ctx, func(i int, data []byte) {
			if m, _, err := view.Decode(augment.Interpolated, data, 1, 0); err == nil {
				pictures[i].look(m)
			}
		})
		if err != nil {
			return f, err
		}
	}
	var lengths []int
	var spans []augment.Span
	shapes := map[int][]*shape{}
	for i := range pictures {
		if p, label := &pictures[i], s.labels[s.numbers[i]]; p.length > 0 {
			lengths, spans = append(lengths, p.length), append(spans, p.span)
			shapes[label] = append(shapes[label], &p.shape)
			f.Mean, f.Std = f.Mean+p.moments[0], f.Std+p.moments[1]
		}
	}
	if len(lengths) == 0 {
		return Findings{}, nil
	}
	slices.Sort(lengths)
	n := float64(len(lengths))
	f.Mean, f.Std = f.Mean/n, math.Sqrt(max(f.Std/n-f.Mean*f.Mean/n/n, 1.0/255/255))
	f.Length, f.Mirrored = lengths[len(lengths)/2], mirrored(shapes)
	if all := union(spans); f.Tones == (augment.Tones{}) && !slices.ContainsFunc(spans, augment.Span.Deep) && all.Faint() && all.Low < all.High {
		f.Faint = all
	}
	return f, nil
}

// decoder is a pipeline that only decodes, with valid tones.
func decoder(t augment.Tones) *augment.Pipeline {
	p, _ := augment.New(augment.Config{Size: 1, Channels: 3, Tones: t})
	return p
}

var onWhite, onBlack = decoder(augment.Tones{Background: augment.White}), decoder(augment.Tones{Background: augment.Black})

func measure(data []byte) (p picture) {
	format, width, height, err := augment.Describe(data)
	if err != nil {
		return p
	}
	m, _, err := onWhite.Decode(augment.Interpolated, data, 3, 0)
	if err != nil {
		return p
	}
	p.length = max(width, height)
	p.look(m.Convert(1))
	var deep bool
	if p.span, deep = augment.DeepSpan(data); !deep {
		p.span = m.Span()
	}
	if format != "JPEG" {
		if dark, _, err := onBlack.Decode(augment.Interpolated, data, 3, 0); err == nil {
			p.hidden = hidden(m, dark)
		}
	}
	return p
}

// look takes the moments and the shape of a grey image.
func (p *picture) look(m *augment.Image) {
	var sum, squares int64
	for _, v := range m.Pix {
		sum, squares = sum+int64(v), squares+int64(v)*int64(v)
	}
	n := float64(len(m.Pix))
	p.moments, p.shape = [2]float64{float64(sum) / n / 255, float64(squares) / n / 255 / 255}, shapeOf(m)
}
