package export

import (
	"cmp"
	"errors"
	"image"
	"strconv"

	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
)

// dense says whether the network has a decoder, as a student for masks or boxes does.
func (c *Config) dense() bool { return c.Model.Decoder > 0 }

// Input is the shape of the images that a file takes, unless it has a Frame. For masks and boxes it is by default what pupil predict makes of an image with the usual
// proportions. For yolo it is the square that holds such an image, since those programs pad theirs.
func (c *Config) Input() (width, height int) {
	if !c.dense() {
		return c.Model.Size, c.Model.Size
	}
	width, height = arch.Frame(cmp.Or(c.Model.Resize, c.Model.Size), c.Model.Aspect)
	if c.Shorter() > 0 { // it is only measured at this shape
		return min(width, arch.MaxSize), min(height, arch.MaxSize)
	}
	if c.form.yolo {
		width = min(max(width, height), arch.MaxSize)
		height = width
	}
	return cmp.Or(c.Width, width), cmp.Or(c.Height, height)
}

// taken is the Frame, or else the Input.
func (c *Config) taken() (width, height int) {
	size := cmp.Or(c.Frame, image.Pt(c.Input()))
	return size.X, size.Y
}

// Shorter is the side to which images are resized, in their own proportions as in pupil predict, for a file of AnyShape, or for a page for masks or boxes
// without a Width and a Height. For other files it is 0, and all images are resized to the Input.
func (c *Config) Shorter() int {
	if !c.form.page && !c.AnyShape || !c.dense() || c.Width != 0 || c.Height != 0 {
		return 0
	}
	return cmp.Or(c.Model.Resize, c.Model.Size)
}

// shaped returns the network for the file's input.
func (c *Config) shaped(n *nn.Network) (*nn.Network, error) {
	if !c.dense() {
		return n, nil
	}
	width, height := c.Input()
	return n.At(height, width)
}

var errOneShape = errors.New("export: this file takes one shape; for any, export for onnxruntime or browser")

// checkMap refuses what does not go with a decoder, or needs one.
func (c *Config) checkMap() error {
	switch {
	case c.form.yolo && c.exported().Map.Detector == nil:
		return errNoYOLO
	case c.Frame != image.Point{} && (min(c.Frame.X, c.Frame.Y) < 1 || !c.dense() || c.AnyShape || c.form.page || c.Precision == Integer):
		return errors.New("export: a frame needs a width and a height, and an ONNX or TFLite file for masks or boxes that has one shape and floating point")
	case c.form.yolo && c.Frame != image.Point{} && c.Frame != image.Pt(c.Input()).Mul(2):
		return errors.New("export: a file for yolo can only halve its frame")
	case !c.dense():
		if c.Width != 0 || c.Height != 0 || c.AnyShape {
			return errors.New("export: only students for masks and boxes take another shape than a square")
		}
	case !c.Own || c.Detector != nil || !c.task().Traits().Dense:
		return errors.New("export: a network with a decoder gives its own masks or boxes, and no features or novelty")
	case c.AnyShape && (c.OpenCV || c.Width != 0 || c.Height != 0):
		return errOneShape
	case c.OpenCV && !c.form.yolo && c.exported().NoOpenCV != "":
		return errors.New("export: " + c.exported().NoOpenCV)
	}
	return nil
}

// describeMap replaces what the metadata say of a square.
func (c *Config) describeMap(m map[string]string) {
	width, height := c.taken()
	delete(m, "image.size")
	if c.Shorter() > 0 {
		m["image.resize"] = strconv.Itoa(c.Shorter())
	} else {
		delete(m, "image.resize")
		m["image.width"], m["image.height"] = strconv.Itoa(width), strconv.Itoa(height)
	}
}
