package exporter

import (
	"cmp"
	"fmt"
	"image"
	"math"

	"pupil/augment"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/net/yolo"
	"pupil/internal/task/detector"
	"pupil/worker/export"
)

// This file holds the input of a file for the programs that fit an image into it, and pad the rest. They resize without antialiasing, which turns fine
// patterns of a large image into noise. So a file may take twice the student's pixels, and halve them properly itself.

// halved is the scale, relative to the student's own, from which a file does that.
const halved = 1.75

// noticed is the factor between the sizes of objects from which export warns.
const noticed = 1.25

// ownShape is that of a usual image as a student sees it.
func ownShape(c nn.ModelConfig) image.Point {
	return image.Pt(arch.Frame(cmp.Or(c.Resize, c.Size), c.Aspect))
}

// exceeds reports whether no file can take a shape.
func exceeds(shape image.Point) bool { return max(shape.X, shape.Y) > arch.MaxSize }

// scaleIn returns how large the objects of a usual image are in some input, relative to the size that a student has learned.
func scaleIn(input image.Point, c nn.ModelConfig) float64 {
	own := ownShape(c)
	return min(float64(input.X)/float64(own.X), float64(input.Y)/float64(own.Y))
}

// noteTiles says if the shape at which a student sees some images is too large for a file's input, and how to keep their objects' size.
func (e *Exporter) noteTiles(input, own image.Point) {
	const shrunk = 0.9
	across, down := min(1, float64(input.X)/float64(own.X)), min(1, float64(input.Y)/float64(own.Y))
	if scale := min(across, down); exceeds(own) && scale < shrunk {
		e.console.Note(fmt.Sprintf("the student sees images at %d x %d pixels, but a file computes at most %d on a side, so objects in whole images will be %.1f times "+
			"as large as it has learned them, which costs accuracy; give the file tiles of %.0f%% of an image's width and %.0f%% of its height, or use pupil predict or serve",
			own.X, own.Y, arch.MaxSize, scale, 100*across, 100*down))
	}
}

// square returns the input that a student's Letterbox asks for.
func square(c nn.ModelConfig) image.Point {
	wanted := c.Letterbox * float64(cmp.Or(c.Resize, c.Size))
	nearest := func(pixels float64) image.Point {
		side := min(max(1, int(math.Round(pixels/arch.Multiple)))*arch.Multiple, arch.MaxSize)
		return image.Pt(side, side)
	}
	if scaleIn(image.Pt(int(wanted), int(wanted)), c) < halved {
		return nearest(wanted)
	}
	if half := nearest(wanted / 2); 2*half.X > arch.MaxSize {
		return half
	}
	return nearest(wanted / 2).Mul(2)
}

// padTo gives the file some input, and says if that does not suit the student.
func (e *Exporter) padTo(input image.Point, c *export.Config) {
	if half := input.Div(2); scaleIn(input, c.Model) >= halved && half.X%arch.Multiple == 0 && half.Y%arch.Multiple == 0 {
		c.Frame, input = input, half
	}
	if scale := scaleIn(input, c.Model); max(scale, 1/scale) > noticed && e.Shape != "" && !exceeds(ownShape(c.Model)) {
		own := ownShape(c.Model)
		e.console.Note(fmt.Sprintf("objects in whole images will be %.1f times as large as the student has learned them, which costs accuracy; its own shape is %dx%d",
			scale, own.X, own.Y))
	}
	c.Width, c.Height, e.frame = input.X, input.Y, c.Frame
}

// letterbox is where those programs put an image.
func (e *Exporter) letterbox(width, height int) yolo.Letterbox {
	return yolo.Exported.Fit(image.Pt(width, height), cmp.Or(e.frame, e.input))
}

// letterboxed returns the network's input for an image.
func (e *Exporter) letterboxed(view *augment.Pipeline, img *augment.Image) []float32 {
	values := detector.Letterboxed(yolo.Exported, e.letterbox(img.Width, img.Height), view, img)
	if e.frame == (image.Point{}) {
		return values
	}
	channels := view.Config().Channels
	half := make([]float32, len(values)/4)
	for i, v := range values {
		y, x := i/channels/e.frame.X/2, i/channels%e.frame.X/2
		half[(y*e.input.X+x)*channels+i%channels] += v / 4
	}
	return half
}
