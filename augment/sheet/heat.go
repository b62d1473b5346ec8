package sheet

import (
	"image"
	"image/draw"
	"image/jpeg"
	"io"
	"math"

	"pupil/augment"
)

// heatSide is the longer side of an image with a heat map, in pixels.
const heatSide = 480

// WriteHeat writes an image with a heat map over it, as JPEG. heat is a grid of values from 0 to 1, row by row, that covers the box of the image: left, top,
// right and bottom, as fractions. What is outside the box is drawn dark.
func WriteHeat(w io.Writer, img *augment.Image, heat []float64, columns int, box [4]float64) error {
	longer := max(img.Width, img.Height)
	small := img.Drawn(max(1, img.Width*heatSide/longer), max(1, img.Height*heatSide/longer))
	out := image.NewRGBA(small.Bounds())
	draw.Draw(out, out.Rect, small, out.Rect.Min, draw.Src)
	width, height := out.Rect.Dx(), out.Rect.Dy()
	for y := range height {
		down := ((float64(y)+0.5)/float64(height) - box[1]) / (box[3] - box[1])
		for x := range width {
			across := ((float64(x)+0.5)/float64(width) - box[0]) / (box[2] - box[0])
			colour, opacity := [3]float64{}, 0.7
			if min(across, down) >= 0 && max(across, down) <= 1 {
				colour, opacity = heatColour(between(heat, columns, across, down))
			}
			pixel := out.Pix[out.PixOffset(x, y):][:3]
			grey := 0.3*float64(pixel[0]) + 0.59*float64(pixel[1]) + 0.11*float64(pixel[2])
			for c, v := range pixel { // faded, so that the image's own reds do not look like heat
				pixel[c] = uint8(mix(mix(float64(v), grey, 0.75), colour[c], opacity))
			}
		}
	}
	return jpeg.Encode(w, out, &jpeg.Options{Quality: 85})
}

// heatColour goes from nothing through red to yellow.
func heatColour(heat float64) (colour [3]float64, opacity float64) {
	return [3]float64{255, 230 * max(0, 2.5*heat-1.5), 0}, 0.55 * min(1, 2*heat*heat)
}

// between interpolates a grid at a place from 0 to 1 in each direction. Its values belong to the centres of its cells.
func between(grid []float64, columns int, across, down float64) float64 {
	neighbours := func(at float64, n int) (first, second int, share float64) {
		whole, share := math.Modf(max(0, at*float64(n)-0.5))
		return int(whole), min(int(whole)+1, n-1), share
	}
	left, right, x := neighbours(across, columns)
	top, bottom, y := neighbours(down, len(grid)/columns)
	return mix(mix(grid[top*columns+left], grid[top*columns+right], x), mix(grid[bottom*columns+left], grid[bottom*columns+right], x), y)
}

func mix(a, b, share float64) float64 { return a + share*(b-a) }
