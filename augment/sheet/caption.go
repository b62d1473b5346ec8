package sheet

import (
	"image"
	"image/draw"
	"image/jpeg"
	"io"

	"pupil/augment"
)

// WriteCaptioned writes an image with lines of text below it, as a JPEG that is 480 pixels wide.
func WriteCaptioned(w io.Writer, img *augment.Image, lines []string) error {
	const side = 480
	longer := max(img.Width, img.Height)
	width, height := max(1, img.Width*side/longer), max(1, img.Height*side/longer)
	out := image.NewRGBA(image.Rect(0, 0, side, height+2*margin+len(lines)*textHeight))
	draw.Draw(out, out.Rect, paper, image.Point{}, draw.Src)
	scaled := img.Drawn(width, height)
	draw.Draw(out, scaled.Bounds().Add(image.Pt((side-width)/2, 0)), scaled, image.Point{}, draw.Src)
	for i, line := range lines {
		write(out, line, margin, height+margin+i*textHeight, side-2*margin)
	}
	return jpeg.Encode(w, out, &jpeg.Options{Quality: 90})
}
