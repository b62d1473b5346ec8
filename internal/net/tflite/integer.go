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
	Data      []byte
	MostBytes int      // of the file with any metadata, and with the filters if the graph lacks their values
	Arena     int      // in bytes
	Operators []string // as MicroMutableOpResolver names them after "Add"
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
	for _, o := range w.net.Ops {
		w.tensors[o.Out] = w.operation(widened(g, o))
	}
	var out []int
	for _, o := range outputs {
		tensor := w.tensors[o.Value]
		if s := g.Values[o.Value]; s.Len() == s.C {
			tensor = w.value(o.Name, []int{1, s.C}, o.Value)
			w.operator(opReshape, 1, []int{w.tensors[o.Value], w.indices(o.Name+"/shape", []int{1, s.C}, 2)}, tensor, options{17, []any{w.integers(1, s.C)}})
		}
		out = append(out, tensor)
	}
	f := &Integer{Data: w.model(w.tensors[0], out, "pupil", shortest(metadata), nil), Arena: w.memory.arena(out)}
	f.MostBytes = len(f.Data) + metadataBytes + w.memory.absent
	for _, n := range w.memory.nodes {
		f.Operators = append(f.Operators, microKernels[n.kind].name)
	}
	slices.Sort(f.Operators)
	f.Operators = slices.Compact(f.Operators)
	return f, nil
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
