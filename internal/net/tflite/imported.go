package tflite

import (
	"cmp"
	"slices"

	"pupil/internal/net/encode"
)

// These are the operations that only students from ONNX files have.

func (c call) columns() int { return cmp.Or(c.Columns, c.Size) }

func (w *writer) grouped(c call) {
	const withGroups = 6 // the version whose filters may have fewer channels than the input
	s := c.Weight.Shape
	w.operator(opConv2D, withGroups, append(c.in, w.weights(c.Op, s[0], s[2], s[3], s[1])...), c.out, options{1, []any{c.padding, c.stride, c.stride, c.act}})
}

func (w *writer) prelu(c call) {
	slopes, shape := name(c.Out, "/slopes"), []int{1, 1, c.Weight.Len}
	if w.net.Integer(c.Op) {
		w.emit(c, opPReLU, 1, []int{w.tensor(slopes, shape, typeInt8, encode.Int8(c.Weight.Multiples()), &rounding{scales: c.Weight.Steps})}, 0)
	} else {
		w.emit(c, opPReLU, 1, []int{w.floats(slopes, shape, c.Weight.Data, false)}, 0)
	}
}

// between writes a tensor between two operators of one operation.
func (w *writer) between(c call, ending string, shape []int) int {
	if w.net.Integer(c.Op) {
		return w.value(name(c.Out, ending), shape, c.Out)
	}
	return w.tensor(name(c.Out, ending), shape, typeFloat32, nil, nil)
}

func (w *writer) averagePool(c call) {
	w.emit(c, opAveragePool2D, 2, nil, 5, c.padding, c.stride, c.stride, int32(c.columns()), int32(c.Size), c.act)
}

func (w *writer) flatten(c call) {
	if s := w.net.Values[c.In[0]]; c.Planar() {
		planes := w.between(c, "/planes", []int{1, s.C, s.H, s.W})
		w.operator(opTranspose, w.version(c.Op, 2), append(c.in, w.indices(name(c.Out, "/order"), []int{0, 3, 1, 2}, 4)), planes, options{})
		c.in[0] = planes
	}
	w.emit(c, opReshape, 1, []int{w.indices(name(c.Out, "/shape"), w.shape(c.Out), 4)}, 0)
}

// crop writes a PAD for what is added, and a SLICE for what is cut off.
func (w *writer) crop(c call) {
	padded, out, first := w.shape(c.In[0]), w.shape(c.Out), []int{0, c.Offset.H, c.Offset.W, c.Offset.C}
	var pads []int
	for axis, at := range first {
		before, behind := max(0, -at), max(0, at+out[axis]-padded[axis])
		pads, padded[axis], first[axis] = append(pads, before, behind), padded[axis]+before+behind, at+before
	}
	x := c.in[0]
	if slices.Max(pads) > 0 {
		if x = c.out; !slices.Equal(padded, out) {
			x = w.between(c, "/padded", padded)
		}
		w.operator(opPad, w.version(c.Op, 2), append(c.in, w.indices(name(c.Out, "/padding"), pads, 4, 2)), x, options{22, nil})
	}
	if x != c.out {
		w.operator(opSlice, w.version(c.Op, 2), []int{x, w.indices(name(c.Out, "/first"), first, 4), w.indices(name(c.Out, "/size"), out, 4)}, c.out, options{})
	}
}
