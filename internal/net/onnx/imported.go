package onnx

import (
	"slices"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// These are the operations that only students from ONNX files have.

func (w *writer) rescale(o graph.Op, in []string, out string) {
	mean, variance := w.vector(out+"/mean", make([]float32, o.Bias.Len)), w.vector(out+"/variance", slices.Repeat([]float32{1}, o.Bias.Len))
	w.node("BatchNormalization", slices.Concat(in, w.params(o.Weight, o.Bias), []string{mean, variance}), out, real("epsilon", 1e-9))
}

func (w *writer) prelu(o graph.Op, in []string, out string) {
	w.node("PRelu", append(in, w.tensor(o.Weight.Name, []int{o.Weight.Len, 1, 1}, o.Weight.Data)), out)
}

// activate writes a SiLU. Write adds any other activation.
func (w *writer) activate(o graph.Op, in []string, out string) {
	if o.Act == graph.SiLU {
		w.node("Mul", append(in, w.node("Sigmoid", in, out+"/gate")), out)
	} else {
		w.node("Identity", in, out)
	}
}

func (w *writer) normalize(_ graph.Op, in []string, out string) {
	if w.OpenCV { // which lacks LpNormalization
		w.node("Div", append(in, w.node("ReduceL2", in, out+"/length", integers("axes", 1))), out)
	} else {
		w.node("LpNormalization", in, out, integer("axis", 1), integer("p", 2))
	}
}

func (w *writer) flattenMap(o graph.Op, in []string, out string) {
	if !o.Planar() {
		in[0] = w.node("Transpose", in, out+"/pixels", integers("perm", 0, 2, 3, 1))
	}
	w.node("Reshape", append(in, w.wholes(out+"/shape", -1, w.net.Values[o.Out].C, 1, 1)), out)
}

// crop writes a Slice for what is cut off, and a Pad for what is added.
func (w *writer) crop(o graph.Op, in []string, out string) {
	x, y, at := w.net.Values[o.In[0]], w.net.Values[o.Out], o.Offset
	pads := []int{0, -at.C, -at.H, -at.W, 0, at.C + y.C - x.C, at.H + y.H - x.H, at.W + y.W - x.W}
	for axis, side := range []int{0, x.C, x.H, x.W} {
		if first, cut := max(0, -pads[axis]), max(0, -pads[axis+4]); first+cut > 0 && w.opset >= 10 { // older files keep a negative padding
			name := out + "/" + "NCHW"[axis:axis+1]
			in = []string{w.node("Slice", append(in, w.wholes(name+"/starts", first), w.wholes(name+"/ends", side-cut), w.wholes(name+"/axes", axis)), name)}
			pads[axis], pads[axis+4] = pads[axis]+first, pads[axis+4]+cut
		}
	}
	switch {
	case slices.Min(pads) == slices.Max(pads):
		w.node("Identity", in, out)
	case w.opset < 11:
		w.node("Pad", in, out, integers("pads", pads...))
	default:
		w.node("Pad", append(in, w.wholes(out+"/pads", pads...)), out)
	}
}

// wholes writes a vector of int64.
func (w *writer) wholes(name string, values ...int) string {
	w.raw(name, elementInt64, []int{len(values)}, encode.Int64(values...))
	return name
}
