// Package tflite writes a lowered graph as a file for TensorFlow Lite (LiteRT).
package tflite

import (
	"errors"
	"fmt"
	"image"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// Options say what a file holds besides the graph.
type Options struct {
	Half        bool           // weights are float16
	RGB         bool           // a graph for grey images takes three channels, and converts them
	Refusal     encode.Refusal // of a graph with logits
	Readout     *graph.Graph   // required for a graph with logits; see encode.Readout
	Map         encode.Map     // in its place, for a graph with a decoder
	Frame       image.Point    // the size that such a file takes, and resizes for the graph; zero: the graph's own
	Description string
	Licence     string // for the standard metadata
	Metadata    []byte // under the name pupil
	Labels      []byte // the names of the classes, one a line; nil: there are none
}

// writer writes operations as operators.
type writer struct {
	Options
	*flatFile
	net     *graph.Graph
	tensors []int // by value
}

// call is an operation with its tensors, and its padding and activation as the schema numbers them.
type call struct {
	graph.Op
	in           []int
	out          int
	padding, act int8
	stride       int32
}

var operations = graph.Table[func(w *writer, c call)]{
	graph.Conv: func(w *writer, c call) {
		s := c.Weight.Shape
		w.emit(c, opConv2D, 3, w.weights(c.Op, s[0], s[2], s[3], s[1]), 1, c.padding, c.stride, c.stride, c.act)
	},
	graph.Depthwise: func(w *writer, c call) {
		w.emit(c, opDepthwiseConv2D, 3, w.weights(c.Op, 1, c.Size, c.columns(), c.Bias.Len), 2, c.padding, c.stride, c.stride, int32(1), c.act)
	},
	graph.MaxPool: func(w *writer, c call) {
		w.emit(c, opMaxPool2D, 2, nil, 5, c.padding, c.stride, c.stride, int32(c.columns()), int32(c.Size), c.act)
	},
	graph.Add:     func(w *writer, c call) { w.emit(c, opAdd, 2, nil, 11, c.act) },
	graph.Scale:   func(w *writer, c call) { w.emit(c, opMul, 3, nil, 21, c.act) },
	graph.Product: func(w *writer, c call) { w.emit(c, opMul, 3, nil, 21, c.act) },
	graph.Sixth:   func(w *writer, c call) { w.emit(c, opMul, 3, []int{w.sixth(c.Op)}, 21, c.act) },
	graph.Mean: func(w *writer, c call) {
		w.emit(c, opMean, 2, []int{w.indices(name(c.Out, "/axes"), []int{1, 2}, 2)}, 27, true)
	},
	graph.Swish:    func(w *writer, c call) { w.emit(c, opHardSwish, 1, nil, 0) },
	graph.Upsample: func(w *writer, c call) { w.resize(name(c.Out, "/size"), c.in[0], c.out, w.net.Values[c.Out]) },
	graph.Repeat: func(w *writer, c call) {
		w.emit(c, opResizeNearest, 2, []int{w.indices(name(c.Out, "/size"), w.shape(c.Out)[1:3], 2)}, 74, false)
	},
	graph.SpaceToDepth: func(w *writer, c call) { w.emit(c, opSpaceToDepth, 2, nil, 19, c.stride) },

	graph.Grouped: (*writer).grouped, graph.PReLU: (*writer).prelu, graph.AveragePool: (*writer).averagePool, graph.Crop: (*writer).crop,
	graph.Rearrange: (*writer).flatten,
	graph.Sigmoid:   func(w *writer, c call) { w.emit(c, opLogistic, 2, nil, 0) },
	graph.Softmax:   func(w *writer, c call) { w.emit(c, opSoftmax, 2, nil, 9, float32(1)) },
	graph.Normalize: func(w *writer, c call) { w.emit(c, opL2Normalization, 2, nil, 12, c.act) },
	graph.Concat:    func(w *writer, c call) { w.emit(c, opConcatenation, 2, nil, 10, int32(3)) },
}

// emit writes an operator, with the version that takes int8, more inputs, and the number and fields of its options.
func (w *writer) emit(c call, kind operator, ofInt8 int32, more []int, optionsKind byte, fields ...any) {
	w.operator(kind, w.version(c.Op, ofInt8), append(c.in, more...), c.out, options{optionsKind, fields})
}

func (w *writer) version(o graph.Op, ofInt8 int32) int32 {
	if w.net.Integer(o) {
		return ofInt8
	}
	return 1
}

// Check returns an error if the writer lacks an operation of a lowered graph.
func Check(g *graph.Graph) error {
	for _, o := range g.Ops {
		if o.Pad+o.PadEnd == 0 {
			continue
		}
		_, _, native := margins(g, o)
		if o.Type == graph.MaxPool && !native && g.Signed(o.In[0]) { // else zeros around it change nothing
			return fmt.Errorf("%s cannot be exported to TensorFlow Lite: %s takes values below 0", g.Title(), o.Name)
		}
		if o.Type == graph.AveragePool && !native || o.Columns > 0 {
			return fmt.Errorf("%s cannot be exported to TensorFlow Lite: that lacks the padding of the %s in %s", g.Title(), o.Type, o.Name)
		}
	}
	return operations.Check(g, "be exported to TensorFlow Lite")
}

// Write returns the file. It takes images, uint8 [1, height, width, channels] with pixels of 0 to 255, and gives probabilities [1, classes], or without
// a classifier features [1, width], both float32. For a decoder see masks and boxes.
func Write(g *graph.Graph, with Options) ([]byte, error) {
	size := 0
	for _, o := range g.Ops {
		size += 4 * g.Outline(o).Parameters
	}
	if size > maxFlat/2 {
		return nil, errors.New("the network exceeds TensorFlow Lite's limit of 2 GB")
	}
	if err := Check(g); err != nil {
		return nil, err
	}
	w := &writer{Options: with, flatFile: newFlatFile(), net: g}
	images := w.input()
	for _, o := range g.Ops {
		w.tensors = append(w.tensors, w.operation(o))
	}
	outputs, names, err := w.finish()
	if err != nil {
		return nil, err
	}
	model := w.model(images, outputs, w.Description, w.Metadata, w.modelMetadata(names))
	if w.Labels == nil {
		return model, nil
	}
	return withLabels(model, w.Labels)
}

// input writes the file's input and the graph's first value, and returns the input.
func (w *writer) input() int {
	scaling := encode.Scale(w.Frame, w.net)
	s := scaling.From
	converts := w.RGB && s.C == 1
	if converts {
		s.C = 3
	}
	images := w.tensor(encode.Images, []int{1, s.H, s.W, s.C}, typeUint8, nil, &rounding{scales: []float32{1}})
	first, pixels := w.value(name(0, ""), w.shape(0), 0), images
	w.tensors = []int{first}
	// then adds an operator in float32 whose output has the shape s. The last one writes the first value itself, unless that is rounded.
	then := func(name string, write func(out int)) {
		out := first
		if s != w.net.Values[0] || w.net.Rounded(0) {
			out = w.tensor(name, []int{1, s.H, s.W, s.C}, typeFloat32, nil, nil)
		}
		write(out)
		pixels = out
	}
	if s != w.net.Values[0] || !w.net.Rounded(0) {
		then("colours", func(out int) {
			w.operator(opCast, 1, []int{pixels}, out, options{37, []any{int8(typeUint8), int8(typeFloat32)}})
		})
	}
	const valid = int8(1) // no padding
	if scaling.Block > 0 && scaling.Via != scaling.From {
		s.H, s.W = scaling.Via.H, scaling.Via.W
		then("frame/stretched", func(out int) { w.resize("frame/size", pixels, out, s) })
	}
	if side := int32(scaling.Block); side > 1 {
		s.H, s.W = s.H/scaling.Block, s.W/scaling.Block
		then("frame/scaled", func(out int) {
			w.operator(opAveragePool2D, 1, []int{pixels}, out, options{5, []any{valid, side, side, side, side}})
		})
	}
	if converts {
		s.C = 1
		then("grey", func(out int) {
			luma := w.floats("grey/filters", []int{1, 1, 1, 3}, []float32{0.299, 0.587, 0.114}, false) // ITU-R BT.601, as in package augment
			w.operator(opConv2D, 1, []int{pixels, luma, w.floats("grey/shifts", []int{1}, []float32{0}, false)}, out, options{1, []any{valid, int32(1), int32(1)}})
		})
	}
	if w.net.Rounded(0) {
		w.operator(opQuantize, 1, []int{pixels}, first, options{})
	}
	return images
}

// operation writes one, and returns the tensor of its value.
func (w *writer) operation(o graph.Op) int {
	c := call{Op: o, act: map[graph.Activation]int8{graph.ReLU: 1, graph.ReLU6: 3}[o.Act], stride: int32(o.Stride)}
	for _, v := range o.In {
		if w.net.Integer(o) {
			c.in = append(c.in, w.tensors[v])
		} else {
			c.in = append(c.in, w.exact(v, name(o.Out, "/"+name(v, ""))))
		}
	}
	if o.Size > 0 {
		c.in[0], c.padding = w.pad(o, c.in[0])
	}
	out := w.value(name(o.Out, ""), w.shape(o.Out), o.Out)
	c.out = out
	if w.net.Rounded(o.Out) && !w.net.Integer(o) {
		c.out = w.tensor(name(o.Out, "/exact"), w.shape(o.Out), typeFloat32, nil, nil)
	}
	operations[o.Type](w, c)
	if c.out != out {
		w.operator(opQuantize, 1, []int{c.out}, out, options{})
	}
	return out
}

func name(value int, ending string) string { return fmt.Sprint("v", value, ending) }

func (w *writer) shape(value int) []int {
	s := w.net.Values[value]
	return []int{1, s.H, s.W, s.C}
}

// value writes a tensor that is computed, with the numbers of a value.
func (w *writer) value(name string, shape []int, v int) int {
	if r := w.net.Roundings; w.net.Rounded(v) {
		return w.tensor(name, shape, typeInt8, nil, &rounding{scales: []float32{r[v].Scale}, zero: int64(r[v].Zero)})
	}
	return w.tensor(name, shape, typeFloat32, nil, nil)
}

// weights writes the filters and bias of a convolution.
func (w *writer) weights(o graph.Op, shape ...int) []int {
	filters, bias := name(o.Out, "/filters"), name(o.Out, "/shifts")
	if w.net.Roundings == nil {
		return []int{w.floats(filters, shape, encode.OutputsFirst(o, o.Weight.Data), w.Half), w.floats(bias, o.Bias.Shape, o.Bias.Data, false)}
	}
	steps := &rounding{scales: o.Weight.Steps, channel: map[graph.Type]int32{graph.Depthwise: 3}[o.Type]}
	rounded := w.tensor(filters, shape, typeInt8, encode.Int8(encode.OutputsFirst(o, o.Weight.Multiples())), steps)
	if w.net.Integer(o) {
		return []int{rounded, w.tensor(bias, o.Bias.Shape, typeInt32, encode.Int32(o.Bias.Multiples()...), &rounding{scales: o.Bias.Steps})}
	}
	const ofChannels = 5 // the version that takes a step for each
	widened := w.tensor(filters+"/float32", shape, typeFloat32, nil, nil)
	w.operator(opDequantize, ofChannels, []int{rounded}, widened, options{})
	return []int{widened, w.floats(bias, o.Bias.Shape, o.Bias.Data, false)}
}

// floats writes a constant of float32. With half it is stored as float16, which the file itself makes float32.
func (w *writer) floats(name string, shape []int, values []float32, half bool) int {
	if !half {
		return w.tensor(name, shape, typeFloat32, encode.Float32(values), nil)
	}
	tensor := w.tensor(name, shape, typeFloat32, nil, nil)
	w.operator(opDequantize, 3, []int{w.tensor(name+"/float16", shape, typeFloat16, encode.Float16(values), nil)}, tensor, options{})
	return tensor
}

func (w *writer) indices(name string, values []int, shape ...int) int {
	return w.tensor(name, shape, typeInt32, encode.Int32(values...), nil)
}

// sixth is the number 1/6.
func (w *writer) sixth(o graph.Op) int {
	name := name(o.Out, "/sixth")
	if w.net.Integer(o) {
		return w.tensor(name, []int{1}, typeInt8, []byte{127}, &rounding{scales: []float32{1.0 / 6 / 127}})
	}
	return w.tensor(name, []int{1}, typeFloat32, encode.Float32([]float32{1.0 / 6}), nil)
}

// margins returns the padding that a window reads, and whether TensorFlow has a name for it.
func margins(g *graph.Graph, o graph.Op) (before, behind int, native bool) {
	size, out := g.Values[o.In[0]].H, g.Values[o.Out].H
	before, behind = o.Pad, max((out-1)*o.Stride+o.Size-size-o.Pad, 0)
	return before, behind, before+behind == 0 || out == (size+o.Stride-1)/o.Stride && before == (before+behind)/2
}

// pad makes room for a window as Padding says it, or with a PAD before it: with a stride, TensorFlow pads other sides than PyTorch.
// Both sides of a map that is not square are even before a stride, so they get the same padding.
func (w *writer) pad(o graph.Op, in int) (tensor int, padding int8) {
	const same, valid = 0, 1
	before, behind, native := margins(w.net, o)
	if before+behind == 0 {
		return in, valid
	}
	if native {
		return in, same
	}
	shape := w.shape(o.In[0])
	shape[1], shape[2] = shape[1]+before+behind, shape[2]+before+behind
	like := o.In[0]
	if !w.net.Rounded(o.Out) { // then the input has been converted to float32
		like = o.Out
	}
	padded := w.value(name(o.Out, "/padded"), shape, like)
	amounts := w.indices(name(o.Out, "/padding"), []int{0, 0, before, behind, before, behind, 0, 0}, 4, 2)
	w.operator(opPad, w.version(o, 2), []int{in, amounts}, padded, options{22, nil})
	return padded, valid
}

// exact is a value's tensor in float32, which gets a name if it is a new one.
func (w *writer) exact(value int, name string) int {
	if !w.net.Rounded(value) {
		return w.tensors[value]
	}
	tensor := w.tensor(name, w.shape(value), typeFloat32, nil, nil)
	w.operator(opDequantize, 2, []int{w.tensors[value]}, tensor, options{})
	return tensor
}

// row makes a row of float32 of a value that has one pixel.
func (w *writer) row(value int, name string) row {
	image, width := w.exact(value, name+"/image"), w.net.Values[value].C
	return w.apply(name, width, opReshape, options{17, []any{w.integers(-1, width)}}, image, w.indices(name+"/shape", []int{-1, width}, 2))
}

// finish returns the file's outputs and their names: the last value, or the readout's if it is the logits, and then the novelty.
func (w *writer) finish() (out []int, names []string, err error) {
	last := len(w.tensors) - 1
	if w.net.Value(graph.Logits) < 0 {
		return []int{w.row(last, encode.Features).tensor}, []string{encode.Features}, nil
	}
	if w.Map != (encode.Map{}) {
		decode := w.boxes
		if w.Map.Masks {
			decode = w.masks
		}
		out, names = decode(w.exact(last, encode.Logits), w.net.Values[last])
		return out, names, nil
	}
	logits := w.row(last, encode.Logits)
	if w.Refusal.Class {
		none := encode.Logit(arithmetic{w}, w.score())
		logits = w.apply("novelty/logits", logits.width+1, opConcatenation, options{10, []any{int32(1)}}, logits.tensor, none.tensor)
	}
	outputs, err := encode.Readout(readout{arithmetic{w}}, w.Readout, logits)
	if err != nil {
		return nil, nil, err
	}
	for _, o := range outputs {
		out, names = append(out, o.Tensor.tensor), append(names, o.Name)
	}
	if w.Refusal.Detector != nil && !w.Refusal.Class {
		out, names = append(out, w.score().tensor), append(names, encode.Novelty)
	}
	return out, names, nil
}
