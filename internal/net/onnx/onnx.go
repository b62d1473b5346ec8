// Package onnx writes a graph as an ONNX file.
//
// A rounded graph is written as ONNX Runtime's own quantizer does it: each value goes through QuantizeLinear and DequantizeLinear, and the runtime makes
// integer operators of what is between them. Its activations need no node, since QuantizeLinear clamps to its range.
package onnx

import (
	"cmp"
	"fmt"
	"image"
	"slices"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// Opset is the version of ONNX's operators that files use. OpenCV 4.6 knows an older one, where Clip has its bounds as attributes, and there is no
// HardSwish.
const (
	Opset       = 17
	openCVOpset = 10
)

// Options say what a file takes and who reads it.
type Options struct {
	Pixels    bool // 0 to 255 go in, and one output comes out
	Bytes     bool // they are uint8 [N, size, size, channels], not float32 [N, channels, size, size]
	OpenCV    bool
	YOLO      bool                   // with OpenCV: a detector has the input and output of YOLOv8
	Half      bool                   // weights are float16
	Refusal   encode.Refusal         // of a graph with logits
	Readout   *graph.Graph           // required for a graph with logits; see encode.Readout
	Map       encode.Map             // in its place, for a graph with a decoder
	AnyShape  bool                   // of such a graph: the file takes any height and width that are multiples of 32
	Frame     image.Point            // or it takes this size, and resizes it for the graph; zero: the graph's own size
	Interface *graph.Interface       // gives the file another's input and outputs, in place of all the above; nil: none
	Integer   []encode.IntegerOutput // of a graph that is IntegerOnly, likewise
	Version   string
	Metadata  map[string]string
}

// writer writes operations as nodes.
type writer struct {
	Options
	file
	opset int
	net   *graph.Graph
	names map[int]string // of values
	flat  map[int]bool   // values [N, C]; others are [N, C, H, W]
}

// operations write the nodes of an operation, without its activation, from some tensors to another.
var operations = graph.Table[func(w *writer, o graph.Op, in []string, out string)]{
	graph.Conv: (*writer).convolution, graph.Depthwise: (*writer).convolution, graph.Linear: (*writer).linear,
	graph.Add: plain("Add"), graph.Mean: plain("GlobalAveragePool"), graph.Swish: plain("HardSwish"), graph.Product: plain("Mul"),
	graph.Scale: func(w *writer, _ graph.Op, in []string, out string) {
		if w.OpenCV {
			slices.Reverse(in) // it stretches the first one only
		}
		w.node("Mul", in, out)
	},
	graph.MaxPool:  (*writer).maxPool,
	graph.Upsample: func(w *writer, _ graph.Op, in []string, out string) { w.resize(in[0], out, 2) },
	graph.Repeat:   (*writer).repeat,
	graph.SpaceToDepth: func(w *writer, o graph.Op, in []string, out string) {
		w.node("SpaceToDepth", in, out, integer("blocksize", o.Stride))
	},
	graph.Shortcut: func(w *writer, o graph.Op, in []string, out string) {
		w.convolution(o.AsConv(w.net.Values[o.In[0]].C, w.net.Values[o.Out].C), in, out)
	},
	graph.Sixth: func(w *writer, _ graph.Op, in []string, out string) { // only rounded graphs have it
		if w.raw("sixth/quantized", elementUint8, nil, []byte{255}) {
			w.dequantize("sixth", graph.Rounding{Scale: 1.0 / 6 / 255, Zero: -128})
		}
		w.node("Mul", append(in, "sixth"), out)
	},
	graph.Tokens: (*writer).tokens, graph.LayerNorm: (*writer).layerNorm, graph.Attention: (*writer).attention, graph.MLP: (*writer).mlp,
	graph.AttentionPool: (*writer).attentionPool, graph.Take: (*writer).take, graph.Concat: (*writer).concat,

	graph.Grouped: (*writer).convolution, graph.Rescale: (*writer).rescale, graph.PReLU: (*writer).prelu, graph.Activate: (*writer).activate,
	graph.Sigmoid: plain("Sigmoid"), graph.Normalize: (*writer).normalize, graph.Crop: (*writer).crop, graph.Rearrange: (*writer).flattenMap,
	graph.Softmax:     func(w *writer, _ graph.Op, in []string, out string) { w.pixelSoftmax(in[0], out) },
	graph.AveragePool: func(w *writer, o graph.Op, in []string, out string) { w.node("AveragePool", in, out, window(o)...) },
}

func plain(operator string) func(*writer, graph.Op, []string, string) {
	return func(w *writer, _ graph.Op, in []string, out string) { w.node(operator, in, out) }
}

// Check returns an error if a graph is too large, or the writer lacks one of its operations.
func Check(g *graph.Graph) error {
	return cmp.Or(checkSize(g.Title(), g), operations.Check(g, "be exported to ONNX"))
}

// checkSize returns an error if the graphs of one file are too large.
func checkSize(title string, graphs ...*graph.Graph) error {
	var bytes int64
	for _, g := range graphs {
		bytes += weightBytes(g)
	}
	if bytes > maxBytes {
		return fmt.Errorf("%s cannot be exported to ONNX: its weights have %.1f GB, but the format's limit is 2", title, float64(bytes)/1e9)
	}
	return nil
}

func weightBytes(g *graph.Graph) int64 { return 4 * int64(graph.Len(g.Params)+graph.Len(g.Fixed)) }

// maxBytes leaves some room below the limit of a protocol buffer.
const maxBytes = 2040 << 20

// Write returns the file of a bound graph, with its pooled features and logits as far as it has them.
func Write(g *graph.Graph, options Options) ([]byte, error) {
	w, err := write(g, options, file{half: options.Half})
	if err != nil {
		return nil, err
	}
	return w.model(w.opset, w.Version, w.Metadata), nil
}

// write adds a graph to the start of a file.
func write(g *graph.Graph, options Options, start file) (*writer, error) {
	if err := Check(g); err != nil {
		return nil, err
	}
	start.tensors = slices.Grow(start.tensors, int(weightBytes(g))+1<<20) // with room for names and constants
	w := &writer{Options: options, file: start, net: g, names: map[int]string{}, flat: map[int]bool{}}
	begin, end := w.images, w.outputs
	switch w.opset = Opset; {
	case w.Interface != nil:
		if err := w.adapt(); err != nil {
			return nil, err
		}
		g, begin, end = w.net, w.keptInput, w.keptOutputs
	case g.IntegerOnly:
		g, begin, end = integerGraph(g, w.Integer), w.integerInput, w.integerOutputs
	case w.YOLO:
		g, begin, end, w.opset = g.Prune(levels(g, w.Map.Detector)...), w.yoloInput, w.yoloOutput, openCVOpset
	case w.OpenCV:
		w.opset = openCVOpset
	}
	w.names[0] = begin()
	for _, o := range g.Ops {
		var in []string
		for _, v := range o.In {
			in = append(in, w.names[v])
		}
		out := fmt.Sprintf("%s/%d", o.Name, o.Out)
		operations[o.Type](w, o, in, out)
		if !clamps(g, o) && o.Type != graph.MLP { // whose activation is in its middle
			out = w.activation(o.Act, out)
		}
		w.names[o.Out] = out
		if g.Rounded(o.Out) {
			w.names[o.Out] = w.quantize(out, g.Roundings[o.Out])
		}
	}
	return w, end()
}

// clamps reports whether rounding an operation's output does the work of its activation. A range that is shared with other values can be too wide.
func clamps(g *graph.Graph, o graph.Op) bool {
	if !g.IntegerOnly {
		return g.Integer(o)
	}
	r := g.Roundings[o.Out]
	return r.Zero == -128 && (o.Act != graph.ReLU6 || 254.5*r.Scale < 6)
}

// declare adds an input for images of a shape.
func (w *writer) declare(name string, s graph.Shape) {
	if w.Bytes {
		w.input(name, elementUint8, batch, w.either(s.H, rows), w.either(s.W, columns), s.C)
	} else {
		w.input(name, elementFloat, w.planes(s.C, s, rows, columns)...)
	}
}

// images declares the input, and returns the tensor that is value 0.
func (w *writer) images() string {
	scaling := encode.Scale(w.Frame, w.net)
	s, in := scaling.From, encode.Images
	if w.declare(in, s); w.Bytes {
		if w.net.Rounded(0) && scaling.Block == 0 {
			w.node("Transpose", []string{in}, "planes/quantized", integers("perm", 0, 3, 1, 2))
			return w.dequantize("planes", w.net.Roundings[0])
		}
		in = w.node("Transpose", []string{w.node("Cast", []string{in}, "numbers", integer("to", elementFloat))}, "planes", integers("perm", 0, 3, 1, 2))
	}
	if in = w.scale(in, scaling); w.net.Rounded(0) {
		return w.quantize(in, w.net.Roundings[0])
	}
	if !w.Pixels || w.net.Roundings != nil { // a rounded graph is lowered, and normalises them itself
		return in
	}
	// A batch norm takes the pixels from 0 to 255. The first convolution's factors and bias would do, but for its padding.
	mean, variance := make([]float32, s.C), make([]float32, s.C)
	for i, std := range w.net.Input.Std {
		mean[i], variance[i] = float32(255*w.net.Input.Mean[i]), float32(255*255*std*std)
	}
	return w.node("BatchNormalization", []string{
		in, w.vector("pixels.scale", slices.Repeat([]float32{1}, s.C)), w.vector("pixels.shift", make([]float32, s.C)),
		w.vector("pixels.mean", mean), w.vector("pixels.variance", variance),
	}, "normalised", real("epsilon", 1e-9))
}

func (w *writer) outputs() error {
	g := w.net
	all, logits := !w.Pixels && g.Roundings == nil, g.Value(graph.Logits)
	if w.Map != (encode.Map{}) {
		w.mapOutputs(all)
		return nil
	}
	if all || logits < 0 {
		w.output(w.flatten(w.names[g.Value(graph.Pooled)], encode.Features), batch, g.Shape(graph.Pooled).C)
	}
	if logits < 0 {
		return nil
	}
	if w.flat[logits] {
		w.node("Identity", []string{w.names[logits]}, encode.Logits)
	} else {
		w.flatten(w.names[logits], encode.Logits)
	}
	if all {
		w.output(encode.Logits, batch, g.Values[logits].C)
	}
	in := encode.Logits
	if w.Refusal.Class {
		in = w.node("Concat", []string{in, encode.Logit(arithmetic{w}, w.score())}, "novelty/logits", integer("axis", 1))
	}
	outputs, err := encode.Readout(readout{w}, w.Readout, in)
	if err != nil {
		return err
	}
	for _, o := range outputs {
		w.output(o.Tensor, batch, o.Width)
	}
	if w.Refusal.Detector != nil && !w.Refusal.Class {
		w.output(w.score(), batch, 1)
	}
	return nil
}

func (w *writer) flatten(in, out string) string {
	return w.node("Flatten", []string{in}, out, integer("axis", 1))
}

func (w *writer) maxPool(o graph.Op, in []string, out string) {
	if x := w.net.Values[o.In[0]]; o.Window == (graph.Window{Size: x.H, Stride: 1}) && x.H == x.W {
		w.node("GlobalMaxPool", in, out) // which also suits an Interface that takes any size
	} else {
		w.node("MaxPool", in, out, window(o)...)
	}
}

// window are the attributes of what moves over an image.
func window(o graph.Op) []attribute {
	end := o.Pad + o.PadEnd
	return []attribute{integers("kernel_shape", o.Size, cmp.Or(o.Columns, o.Size)), integers("strides", o.Stride, o.Stride), integers("pads", o.Pad, o.Pad, end, end)}
}

// params writes the tensors that are not nil, and returns their names. Rounded ones are integers with a step for each output channel.
func (w *writer) params(list ...*graph.Param) (names []string) {
	for _, p := range list {
		if p == nil {
			continue
		}
		names = append(names, p.Name)
		if p.Steps == nil {
			w.tensor(p.Name, p.Shape, p.Outward(p.Data))
			continue
		}
		element, data := elementInt8, encode.Int8
		if len(p.Shape) == 1 {
			element, data = elementInt32, func(v []float32) []byte { return encode.Int32(v...) }
		} else if w.net.IntegerOnly {
			element, data = elementUint8, unsigned
		}
		w.raw(p.Name+"/quantized", element, p.Shape, data(p.Outward(p.Multiples())))
		w.raw(p.Name+"/zero", element, p.Shape[:1], data(make([]float32, len(p.Steps))))
		w.node("DequantizeLinear", []string{p.Name + "/quantized", w.vector(p.Name+"/scale", p.Steps), p.Name + "/zero"}, p.Name, integer("axis", 0))
	}
	return names
}

// widened writes the rounded weights and the bias of a convolution that computes in float32. Unlike DequantizeLinear, Cast and Mul run only once.
func (w *writer) widened(o graph.Op) []string {
	p := o.Weight
	w.raw(p.Name+"/quantized", elementInt8, p.Shape, encode.Int8(p.Outward(p.Multiples())))
	multiples := w.node("Cast", []string{p.Name + "/quantized"}, p.Name+"/multiples", integer("to", elementFloat))
	return []string{w.node("Mul", []string{multiples, w.tensor(p.Name+"/scale", []int{len(p.Steps), 1, 1, 1}, p.Steps)}, p.Name), w.vector(o.Bias.Name, o.Bias.Data)}
}

func (w *writer) convolution(o graph.Op, in []string, out string) {
	groups, raw := w.net.Values[o.In[0]].C/o.Weight.Shape[1], out
	if o.Norm != nil {
		raw += "/raw"
	}
	if o.Weight.Steps != nil && !w.net.Integer(o) {
		in = append(in, w.widened(o)...)
	} else {
		in = append(in, w.params(o.Weight, o.Bias)...)
	}
	w.node("Conv", in, raw, append(window(o), integer("group", groups))...)
	if n := o.Norm; n != nil {
		w.node("BatchNormalization", append([]string{raw}, w.params(n.Scale, n.Shift, n.Mean, n.Variance)...), out, real("epsilon", n.Epsilon))
	}
}

// linear is a convolution of 1 x 1 where the weight has four dimensions, as in squeeze-and-excite; else a matrix product.
func (w *writer) linear(o graph.Op, in []string, out string) {
	if len(o.Weight.Shape) == 4 {
		w.node("Conv", append(in, w.params(o.Weight, o.Bias)...), out, integers("kernel_shape", 1, 1))
		return
	}
	if !w.flat[o.In[0]] {
		in[0] = w.flatten(in[0], out+"/flat")
	}
	w.node("Gemm", append(in, w.params(o.Weight, o.Bias)...), out, integer("transB", 1))
	w.flat[o.Out] = true
}

// activation returns the tensor that it makes of another.
func (w *writer) activation(act graph.Activation, tensor string) string {
	in, out := []string{tensor}, tensor+"/"+string(act)
	switch {
	case act == graph.ReLU:
		return w.node("Relu", in, out)
	case act == graph.ReLU6 && w.opset < 11:
		return w.node("Clip", in, out, real("min", 0), real("max", 6))
	case act == graph.ReLU6 && w.Interface != nil: // whose ending may have any plain name
		return w.node("Clip", append(in, w.scalar("layers.zero", 0), w.scalar("layers.six", 6)), out)
	case act == graph.ReLU6:
		return w.node("Clip", append(in, w.scalar("zero", 0), w.scalar("six", 6)), out)
	case act == graph.HardSwish && w.opset < 14:
		return w.node("Mul", append(in, w.node("HardSigmoid", in, out+"/gate", real("alpha", 1.0/6), real("beta", 0.5))), out)
	case act == graph.HardSwish:
		return w.node("HardSwish", in, out)
	case act == graph.HardSigmoid && w.OpenCV: // OpenCV 5 computes another function where HardSigmoid follows a convolution
		more := w.node("Add", append(in, w.scalar("three", 3)), out+"/more")
		return w.node("Mul", []string{w.activation(graph.ReLU6, more), w.scalar("sixth", 1.0/6)}, out)
	case act == graph.HardSigmoid:
		return w.node("HardSigmoid", in, out, real("alpha", 1.0/6), real("beta", 0.5))
	}
	return tensor
}

// quantize returns a tensor that has the values of another, rounded.
func (w *writer) quantize(tensor string, r graph.Rounding) string {
	name := tensor + "/rounded"
	w.node("QuantizeLinear", append([]string{tensor}, w.rounding(name, r)...), name+"/quantized")
	return w.dequantize(name, r)
}

func (w *writer) dequantize(name string, r graph.Rounding) string {
	return w.node("DequantizeLinear", append([]string{name + "/quantized"}, w.rounding(name, r)...), name)
}

// rounding writes what the integers of a value mean. They are uint8, which each version of the runtime has operators for.
func (w *writer) rounding(name string, r graph.Rounding) []string {
	w.raw(name+"/zero", elementUint8, nil, []byte{byte(r.Zero + 128)})
	return []string{w.scalar(name+"/scale", r.Scale), name + "/zero"}
}
