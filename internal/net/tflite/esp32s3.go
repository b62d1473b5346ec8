package tflite

import (
	"cmp"

	"pupil/internal/net/graph"
)

// On an ESP32-S3, Espressif's TensorFlow Lite Micro computes convolutions with ESP-NN. Its kernels copy their input and filters into a scratch buffer in
// the arena, padded for the chip's vectors of 16 bytes. This file has the sizes that ESP-NN 1.2.3 asks for.

// convolution is a layer as a kernel sees it.
type convolution struct {
	In, Out                    graph.Shape
	Rows, Columns, Stride, Pad int // of the filter; Pad is the padding before the first pixel
	Depthwise                  bool
}

// ESP32S3Scratch returns the bytes of the scratch buffer for an operation with filters, if its kernel pads the input itself.
func ESP32S3Scratch(o *graph.Op, in, out graph.Shape) int {
	side := max(1, o.Size) // a linear layer is a convolution of 1 x 1
	return convolution{in, out, side, cmp.Or(o.Columns, side), max(1, o.Stride), o.Pad, o.Type == graph.Depthwise}.scratch()
}

// writtenScratch is ESP32S3Scratch for an operation as the file has it, where a PAD may come first.
func writtenScratch(g *graph.Graph, o graph.Op) int {
	in := g.Values[o.In[0]]
	if before, behind, native := margins(g, o); !native {
		in.H, in.W, o.Pad = in.H+before+behind, in.W+before+behind, 0
	}
	return ESP32S3Scratch(&o, in, g.Values[o.Out])
}

func (c convolution) scratch() int {
	const margin = 64
	row, filters := c.Columns*c.In.C, c.Out.C
	switch {
	case c.Depthwise:
		return c.depthwiseScratch()
	case c.Rows*c.Columns*c.Stride == 1 && c.Pad == 0:
		vectors, pixels := filters, c.In.H*c.In.W
		if pixels >= 8 {
			vectors += 16 // eight pixels are transposed, in 16 bits
		}
		if c.In.C%8 != 0 {
			vectors += pixels
		}
		return vectors*eights(c.In.C) + margin
	case row < 16 && c.Rows*row >= 16: // one window at a time, as for an RGB image
		return (filters+1)*aligned(c.Rows*row) + 4*filters + 32 + margin
	}
	bytes := filters*(c.Rows*(c.Columns*aligned(c.In.C)+aligned(row))+4) + margin
	if c.Pad > 0 {
		bytes += (c.In.H + 2*c.Pad) * (c.In.W + 2*c.Pad) * c.In.C
	}
	if height, width := c.reach(); height*width > c.In.H*c.In.W {
		bytes += height * width * c.In.C
	}
	return bytes
}

// reach is the size of the input with the rows and columns that ESP-NN adds at its end.
func (c convolution) reach() (height, width int) {
	return max(c.In.H, c.Out.H*c.Stride+c.Rows-1), max(c.In.W, c.Out.W*c.Stride+c.Columns-1)
}

func (c convolution) depthwiseScratch() int {
	channels, taps, in, out := c.In.C, c.Rows*c.Columns, c.In.H*c.In.W, c.Out.H*c.Out.W
	height, width := c.reach()
	switch small := c.Rows == 3 && c.Columns == 3; {
	case channels < 4:
		return 32
	case channels%8 != 0: // everything is copied with more channels
		return eights(channels)*(2*(taps+in)+12) + aligned(eights(channels)*out) + 16
	case !small || channels == 8: // in 16 bits, and a few rows at a time if the map is large
		if !small && 2*channels*(taps+in) > 48<<10 {
			in = c.Rows * c.In.W
		}
		return 2*channels*(taps+in) + 32
	case channels%16 != 0:
		return aligned(channels)*(taps+(height+2*c.Pad)*(width+2*c.Pad)+out) + 64
	case c.Pad > 0:
		height, width = c.In.H+2*c.Pad, c.In.W+2*c.Pad
	case height*width == in:
		height = 0
	}
	if height*width*channels > 40<<10 {
		height = c.Rows
	}
	return channels*(taps+height*width) + 16
}

func eights(channels int) int { return (channels + 7) / 8 * 8 }
