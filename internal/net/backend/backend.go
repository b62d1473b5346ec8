// Package backend has what inference and training share: the kernels' view of an operation, the plan of memory, and the division of work among
// threads.
package backend

import (
	"cmp"
	"errors"
	"fmt"

	"pupil/internal/kernel"
	"pupil/internal/net/graph"
)

// ErrClosed says that a run came after Close.
var ErrClosed = errors.New("nn: the graph is closed")

// CheckImages returns an error unless there are the values of a batch of images.
func CheckImages(images []float32, batch int, s graph.Shape) error {
	if len(images) != batch*s.Len() {
		return fmt.Errorf("nn: %d values of images; a batch of %d images of %dx%dx%d has %d", len(images), batch, s.H, s.W, s.C, batch*s.Len())
	}
	return nil
}

// Geometry is that of an operation with a window, for some images. A linear layer has one of 1 x 1.
func Geometry(g *graph.Graph, o *graph.Op, images int) kernel.Conv {
	in := g.Values[o.In[0]]
	if o.Type == graph.Linear {
		return kernel.Conv{N: images, H: in.H, W: in.W, C: in.C, K: g.Values[o.Out].C, R: 1, S: 1, Stride: 1}
	}
	return kernel.Conv{N: images, H: in.H, W: in.W, C: in.C, K: g.Values[o.Out].C, R: o.Size, S: cmp.Or(o.Columns, o.Size), Stride: o.Stride, Pad: o.Pad, PadEnd: o.PadEnd}
}

// Activations are the kernels' by the graph's.
var Activations = map[graph.Activation]kernel.Activation{
	"": kernel.Identity, graph.ReLU: kernel.ReLU, graph.ReLU6: kernel.ReLU6, graph.HardSwish: kernel.HardSwish, graph.HardSigmoid: kernel.HardSigmoid,
}

// Part does the items from..to of an operation, whose inputs are in.
type Part func(in [][]float32, from, to int)

// A pass over values is limited by memory: one takes about as long as some multiplications. Values are divided in blocks.
const (
	valueWork  = 32
	valueBlock = 2048
)

// OverRows returns a function that does all rows of a tensor [rows, width], each by itself. Threads that are free divide them.
func OverRows(ws *kernel.Workspace, rows, width int, do Part) func(in [][]float32) error {
	var in [][]float32
	part := func(from, to int) { do(in, from, to) }
	return func(now [][]float32) error {
		in = now
		ws.Divide(rows, width*valueWork, part)
		return nil
	}
}

// OverValues is OverRows for n values. A call has no more than a block of them, which stay in the cache meanwhile.
func OverValues(ws *kernel.Workspace, n int, do Part) func(in [][]float32) error {
	return OverRows(ws, (n+valueBlock-1)/valueBlock, valueBlock, func(in [][]float32, from, to int) {
		for b := from; b < to; b++ {
			do(in, b*valueBlock, min((b+1)*valueBlock, n))
		}
	})
}

// CropRow computes row i of the part of an image x from an offset on, with zeros where that is outside of x.
func CropRow(offset, in, out graph.Shape, i int, x, y []float32) {
	overlap := func(offset, in, out int) (first, count int) { // of the output
		first = max(0, -offset)
		return first, min(out, in-offset) - first
	}
	j, pixels := overlap(offset.W, in.W, out.W)
	c, channels := overlap(offset.C, in.C, out.C)
	i += offset.H
	outside := i < 0 || i >= in.H || pixels < 1 || channels < 1
	if outside || pixels*channels < len(y) {
		clear(y)
	}
	if !outside {
		kernel.CopyRows(pixels, channels, x[(i*in.W+j+offset.W)*in.C+c+offset.C:], in.C, y[j*out.C+c:], out.C)
	}
}
