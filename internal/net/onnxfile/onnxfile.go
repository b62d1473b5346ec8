// Package onnxfile decodes an ONNX file into plain data, which package onnxgraph translates. The numbers of fields are those of onnx.proto3.
package onnxfile

import (
	"errors"
	"fmt"
	"slices"

	"pupil/storage/safetensors"
)

// ErrFormat says that a file is damaged, or is not ONNX. Test for it with errors.Is.
var ErrFormat = errors.New("not a valid ONNX file")

// File is a ModelProto.
type File struct {
	Graph
	Opset    int // the version of ONNX's own operators
	Metadata map[string]string
	Bytes    int64 // of the file and its external data
}

// Graph is a GraphProto.
type Graph struct {
	Nodes           []Node
	Tensors         map[string]*safetensors.Tensor // its initializers
	Inputs, Outputs []Port                         // an initializer is not listed as an input
}

// Port is an input or an output.
type Port struct {
	Name    string
	Type    safetensors.DType // "": not a tensor of numbers
	Dims    []int             // 0 where any size will do
	encoded []byte
}

// Node is a NodeProto. The Operator of another domain than ONNX's own begins with that domain.
type Node struct {
	Name, Operator string
	In, Out        []string // "" for an optional one that is left out
	Attributes     map[string]Attribute
	encoded        []byte
}

// Attribute is an AttributeProto.
type Attribute struct {
	Numbers []float64 // one or more, whole or not
	Text    string
	Tensor  *safetensors.Tensor
	Graph   *Graph
}

// Limits of a file, with its subgraphs. The largest convolutional networks have about 3,000 nodes.
const (
	MaxNodes  = 20_000
	MaxRank   = 8
	maxFields = 1 << 20 // besides the elements of tensors
	maxDepth  = 4       // of subgraphs
)

// Is reports whether data begins like an ONNX file: with its version, and then its producer, domain, model version, description or graph.
func Is(data []byte) bool {
	return len(data) > 3 && data[0] == 8 && data[1] < 32 && slices.Contains([]byte{0x12, 0x1a, 0x22, 0x28, 0x32, 0x3a}, data[2])
}

// Decode decodes a file. The tensors alias data. external reads a file of external data, by a path that stays inside the model's folder; it is
// called once for each file. With nil, external data is refused.
func Decode(data []byte, external func(name string) ([]byte, error)) (*File, error) {
	d := &decoder{external: external, files: map[string][]byte{}}
	f := &File{Metadata: map[string]string{}, Bytes: int64(len(data))}
	for v := range d.fields(data) {
		switch v.number {
		case 7:
			f.Graph = d.graph(v.bytes, 0)
		case 8:
			if domain, version := d.opset(v.bytes); own(domain) {
				f.Opset = version
			}
		case 14:
			key, value := d.entry(v.bytes)
			f.Metadata[key] = value
		}
	}
	if len(f.Outputs) == 0 || f.Opset == 0 {
		d.damaged("it lacks a graph with outputs, or the version of its operators")
	}
	if d.err != nil {
		return nil, d.err
	}
	for _, data := range d.files {
		f.Bytes += int64(len(data))
	}
	return f, nil
}

func own(domain string) bool { return domain == "" || domain == "ai.onnx" }

// decoder keeps the first error, after which every message is empty.
type decoder struct {
	external     func(name string) ([]byte, error)
	files        map[string][]byte
	nodes, count int // so far: nodes, and fields
	err          error
}

func (d *decoder) fail(err error) {
	if d.err == nil {
		d.err = err
	}
}

func (d *decoder) damaged(format string, args ...any) {
	d.fail(fmt.Errorf("%w: %s", ErrFormat, fmt.Sprintf(format, args...)))
}

func (d *decoder) opset(data []byte) (domain string, version int) {
	for v := range d.fields(data) {
		switch v.number {
		case 1:
			domain = string(v.bytes)
		case 2:
			version = bounded(v.bits)
		}
	}
	return domain, version
}

// entry decodes a StringStringEntryProto.
func (d *decoder) entry(data []byte) (key, value string) {
	for v := range d.fields(data) {
		switch v.number {
		case 1:
			key = string(v.bytes)
		case 2:
			value = string(v.bytes)
		}
	}
	return key, value
}

func (d *decoder) graph(data []byte, depth int) Graph {
	g := Graph{Tensors: map[string]*safetensors.Tensor{}}
	if depth > maxDepth {
		d.fail(fmt.Errorf("its graphs are nested more than %d deep", maxDepth))
	}
	for v := range d.fields(data) {
		switch v.number {
		case 1:
			g.Nodes = append(g.Nodes, d.node(v.bytes, depth))
		case 5:
			t := d.tensor(v.bytes)
			g.Tensors[t.Name] = t
		case 11:
			g.Inputs = append(g.Inputs, d.port(v.bytes))
		case 12:
			g.Outputs = append(g.Outputs, d.port(v.bytes))
		}
	}
	g.Inputs = slices.DeleteFunc(g.Inputs, func(p Port) bool { return g.Tensors[p.Name] != nil })
	return g
}

func (d *decoder) node(data []byte, depth int) Node {
	if d.nodes++; d.nodes > MaxNodes {
		d.fail(fmt.Errorf("it has more than %d nodes, which is the limit", MaxNodes))
	}
	n, domain := Node{Attributes: map[string]Attribute{}, encoded: data}, ""
	for v := range d.fields(data) {
		switch v.number {
		case 1:
			n.In = append(n.In, string(v.bytes))
		case 2:
			n.Out = append(n.Out, string(v.bytes))
		case 3:
			n.Name = string(v.bytes)
		case 4:
			n.Operator = string(v.bytes)
		case 5:
			name, a := d.attribute(v.bytes, depth)
			n.Attributes[name] = a
		case 7:
			domain = string(v.bytes)
		}
	}
	if !own(domain) {
		n.Operator = domain + "." + n.Operator
	}
	return n
}

func (d *decoder) attribute(data []byte, depth int) (name string, a Attribute) {
	kind := 0
	for v := range d.fields(data) {
		switch v.number {
		case 1:
			name = string(v.bytes)
		case 2, 7:
			for bits := range d.counted(d.repeated(v, 4)) {
				a.Numbers = append(a.Numbers, float64(fromBits(bits)))
			}
		case 3, 8:
			for bits := range d.counted(d.repeated(v, 0)) {
				a.Numbers = append(a.Numbers, float64(int64(bits)))
			}
		case 4:
			a.Text = string(v.bytes)
		case 5:
			a.Tensor = d.tensor(v.bytes)
		case 6:
			a.Graph = new(d.graph(v.bytes, depth+1))
		case 20:
			kind = bounded(v.bits)
		}
	}
	if single := kind == 1 || kind == 2; single && a.Numbers == nil { // proto3 leaves zeros out
		a.Numbers = []float64{0}
	}
	return name, a
}

// port decodes a ValueInfoProto.
func (d *decoder) port(data []byte) Port {
	p := Port{Name: string(d.last(data, 1).bytes), encoded: data}
	tensor := d.last(d.last(data, 2).bytes, 1).bytes
	p.Type = types[d.last(tensor, 1).bits]
	for v := range d.fields(d.last(tensor, 2).bytes) {
		if v.number == 1 {
			p.Dims = append(p.Dims, max(0, bounded(d.last(v.bytes, 1).bits)))
		}
	}
	return p
}
