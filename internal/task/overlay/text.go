package overlay

import (
	"fmt"
	"image"
	"image/color"
	"sync"

	"golang.org/x/image/font"
	"golang.org/x/image/font/gofont/gomedium"
	"golang.org/x/image/font/opentype"
	"golang.org/x/image/math/fixed"
)

var ink = color.Gray{32}

var typeface = sync.OnceValue(func() *opentype.Font {
	f, _ := opentype.Parse(gomedium.TTF) // it is part of the program
	return f
})

// pen writes lines of one size. It is not safe for concurrent use.
type pen struct {
	face           font.Face
	height, ascent int
}

func newPen(pixels int) pen {
	face, _ := opentype.NewFace(typeface(), &opentype.FaceOptions{Size: float64(pixels), DPI: 72, Hinting: font.HintingFull}) // never fails
	return pen{face, pixels * 4 / 3, pixels}
}

func (p pen) width(text string) int { return font.MeasureString(p.face, text).Ceil() }

// write takes the top left corner of the line.
func (p pen) write(dst *image.RGBA, text string, at image.Point, c color.Color) {
	d := font.Drawer{Dst: dst, Src: image.NewUniform(c), Face: p.face, Dot: fixed.P(at.X, at.Y+p.ascent)}
	d.DrawString(text)
}

// ending is as much of the end of a text as fits into a width.
func (p pen) ending(text string, width int) string {
	letters := []rune(text)
	for letters = letters[max(0, len(letters)-width/2):]; len(letters) > 0 && p.width(text) > width; letters = letters[1:] {
		text = "…" + string(letters[1:])
	}
	return text
}

func legibleOn(c color.RGBA) color.Color {
	if color.GrayModel.Convert(c).(color.Gray).Y > 150 {
		return ink
	}
	return color.White
}

func percent(share float64) string { return fmt.Sprintf("%.1f%%", 100*share) }

func times(n int) string { return fmt.Sprint("× ", n) }

// drawLegend sets keys in as many lines of some width as they need.
func drawLegend(keys []Key, width, pixels int) *image.RGBA {
	pen, margin := newPen(pixels), pixels/2
	if len(keys) == 0 {
		out := page(width, pen.height+2*margin)
		pen.write(out, "nothing found", image.Pt(margin, margin), ink)
		return out
	}
	texts, places, at := make([]string, len(keys)), make([]image.Point, len(keys)), image.Pt(margin, margin)
	for i, k := range keys {
		texts[i] = pen.ending(k.Name+" "+k.Amount, width-2*margin-pen.height)
		length := pen.height + pen.width(texts[i])
		if at.X > margin && at.X+length > width-margin {
			at = image.Pt(margin, at.Y+pen.height+margin/2)
		}
		places[i], at.X = at, at.X+length+pixels
	}
	out := page(width, at.Y+pen.height+margin)
	for i, at := range places {
		fill(out, image.Rect(0, 0, pixels, pixels).Add(at).Add(image.Pt(0, pixels/6)), Colour(keys[i].Class))
		pen.write(out, texts[i], at.Add(image.Pt(pen.height, 0)), ink)
	}
	return out
}
