package tflite

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	flatbuffers "github.com/google/flatbuffers/go"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// Integer is the file of a network that has only integers, and what TensorFlow Lite Micro needs to run it.
type Integer struct {
	Data         []byte
	MostBytes    int      // of the file with any metadata, and with the filters if the graph lacks their values
	Arena        int      // in bytes, with the reference kernels
	ESP32S3Arena int      // with the kernels of ESP-NN for that chip
	Operators    []string // as MicroMutableOpResolver names them after "Add"
}

// metadataBytes bounds the metadata of an integer file, so that its size is known before a student is trained.
const metadataBytes = 1024

// WriteInteger writes a graph that is IntegerOnly. The file takes int8 [1, height, width, channels], the pixels less 128. Of the metadata it keeps the
// shortest entries that fit into a kilobyte.
func WriteInteger(g *graph.Graph, outputs []encode.IntegerOutput, metadata map[string]string) (*Integer, error) {
	if err := Check(g); err != nil {
		return nil, err
	}
	w := &writer{flatFile: newFlatFile(), net: encode.Leading(g, outputs), tensors: make([]int, len(g.Values))}
	w.zeros = map[int]flatbuffers.UOffsetT{}
	w.tensors[0] = w.value(encode.Images, w.shape(0), 0)
	rows := map[int]int{} // the outputs that have the shape [1, width] already, by value
	for _, o := range w.net.Ops {
		output := slices.IndexFunc(outputs, func(out encode.IntegerOutput) bool { return out.Value == o.Out })
		switch s := g.Values[o.Out]; {
		case o.Type != graph.Softmax:
			w.tensors[o.Out] = w.operation(widened(g, o))
		case output >= 0 && s.Len() == s.C && o.Out == w.net.Ops[len(w.net.Ops)-1].Out:
			rows[o.Out] = w.softmaxOfRows(o, outputs[output].Name)
		default:
			w.tensors[o.Out] = w.reshaped(name(o.Out, ""), w.softmaxOfRows(o, name(o.Out, "/rows")), o.Out, w.shape(o.Out)...)
		}
		if o.Filters() {
			w.memory.nodes[len(w.memory.nodes)-1].scratch = writtenScratch(g, widened(g, o))
		}
	}
	var out []int
	for _, o := range outputs {
		tensor := w.tensors[o.Value]
		if row, ok := rows[o.Value]; ok {
			tensor = row
		} else if s := g.Values[o.Value]; s.Len() == s.C {
			tensor = w.reshaped(o.Name, tensor, o.Value, 1, s.C)
		}
		out = append(out, tensor)
	}
	f := &Integer{Data: w.model(w.tensors[0], out, "pupil", shortest(metadata), nil), Arena: w.memory.arena(out, false)}
	f.ESP32S3Arena = max(f.Arena, w.memory.arena(out, true))
	f.MostBytes = len(f.Data) + metadataBytes + w.memory.absent
	for _, n := range w.memory.nodes {
		f.Operators = append(f.Operators, microKernels[n.kind].name)
	}
	slices.Sort(f.Operators)
	f.Operators = slices.Compact(f.Operators)
	return f, nil
}

// reshaped writes a tensor that has the numbers of a value in another shape.
func (w *writer) reshaped(name string, tensor, value int, shape ...int) int {
	out := w.value(name, shape, value)
	w.operator(opReshape, 1, []int{tensor, w.indices(name+"/shape", shape, len(shape))}, out, options{17, []any{w.integers(shape...)}})
	return out
}

// softmaxOfRows writes a softmax of a tensor [pixels, channels]. Espressif's kernel sizes its buffer by the second dimension, and would write beyond it
// for a tensor of four.
func (w *writer) softmaxOfRows(o graph.Op, called string) int {
	s := w.net.Values[o.Out]
	in := w.reshaped(name(o.Out, "/in"), w.tensors[o.In[0]], o.In[0], s.H*s.W, s.C)
	c := call{Op: o, in: []int{in}, out: w.value(called, []int{s.H * s.W, s.C}, o.Out)}
	operations[graph.Softmax](w, c)
	w.memory.nodes[len(w.memory.nodes)-1].scratch = 4 * s.C
	return c.out
}

// shortest is the JSON of as many entries as fit into metadataBytes.
func shortest(metadata map[string]string) (text []byte) {
	kept := map[string]string{}
	byLength := func(a, b string) int { return cmp.Or(len(metadata[a])-len(metadata[b]), cmp.Compare(a, b)) }
	for _, key := range slices.SortedFunc(maps.Keys(metadata), byLength) {
		kept[key] = metadata[key]
		if longer, _ := json.Marshal(kept); len(longer) <= metadataBytes { // strings always have JSON
			text = longer
		}
	}
	return text
}

// widened gives the filters of a strided convolution one more row and column of zeros, with which TensorFlow's own padding is PyTorch's. That saves a
// padded copy of the input, which would often set the size of the arena. A convolution for which this does not pay is returned as it is.
func widened(g *graph.Graph, o graph.Op) graph.Op {
	const gain = 8 // bytes of the copy for each added weight, at least
	if !o.Filters() || o.Columns > 0 {
		return o
	}
	wide, in, tap := o, g.Values[o.In[0]].Len(), o.Weight.Shape[0]*o.Weight.Shape[1]
	wide.Size++
	_, _, before := margins(g, o)
	if _, _, after := margins(g, wide); before || !after || in <= g.Values[o.Out].Len() || in < gain*tap*(2*o.Size+1) {
		return o
	}
	var data []float32
	if o.Weight.Len > 0 {
		data = make([]float32, wide.Size*wide.Size*tap)
		for row := range o.Size {
			copy(data[row*wide.Size*tap:], o.Weight.Data[row*o.Size*tap:][:o.Size*tap])
		}
	}
	wide.Weight = graph.Constant(o.Weight.Name, data, o.Weight.Shape[0], o.Weight.Shape[1], wide.Size, wide.Size)
	wide.Weight.Steps = o.Weight.Steps
	return wide
}
