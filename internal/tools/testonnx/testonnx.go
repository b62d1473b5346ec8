// Package testonnx writes small ONNX files with random weights, with the nodes that PyTorch and MXNet export.
package testonnx

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"pupil/internal/base/random"
	"pupil/internal/net/encode"
)

// Input is the name of a file's input.
const Input = "images"

// A is a node's attributes: int, []int, float64, string or Body.
type A map[string]any

// Body is a subgraph.
type Body []byte

// Types of ONNX's tensors.
const (
	Float = 1
	Int64 = 7
	Bool  = 9
)

// Builder makes a file node by node. Its methods return the names of new tensors.
type Builder struct {
	// External is the file that weights go to, and Data its content; "": they stay in the model.
	External string
	Data     []byte

	opset  int
	dims   []int
	graph  []byte
	names  int
	random *random.Stream
}

// New begins a file whose input has some dimensions; 0 is a free one.
func New(seed uint64, opset int, dims ...int) *Builder {
	return &Builder{opset: opset, dims: dims, random: random.New(random.PurposeInit, seed)}
}

func number(m []byte, field protowire.Number, v int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), uint64(int64(v)))
}

func nested[T ~string | ~[]byte](m []byte, field protowire.Number, v T) []byte {
	return protowire.AppendBytes(protowire.AppendTag(m, field, protowire.BytesType), []byte(v))
}

func (b *Builder) name() string {
	b.names++
	return fmt.Sprint("t", b.names)
}

// Op adds a node without attributes.
func (b *Builder) Op(operator string, in ...string) string { return b.With(operator, nil, in...) }

// With adds a node.
func (b *Builder) With(operator string, a A, in ...string) string {
	return b.Node(operator, a, in, b.name())[0]
}

// Node adds a node whose outputs have some names.
func (b *Builder) Node(operator string, a A, in []string, out ...string) []string {
	m := nested(nil, 4, operator)
	for _, name := range in {
		m = nested(m, 1, name)
	}
	for _, name := range out {
		m = nested(m, 2, name)
	}
	for _, name := range slices.Sorted(maps.Keys(a)) {
		m = nested(m, 5, attribute(nested(nil, 1, name), a[name]))
	}
	b.graph = nested(b.graph, 1, m)
	return out
}

func attribute(m []byte, value any) []byte {
	switch v := value.(type) {
	case float64:
		return number(protowire.AppendFixed32(protowire.AppendTag(m, 2, protowire.Fixed32Type), math.Float32bits(float32(v))), 20, 1)
	case int:
		return number(number(m, 3, v), 20, 2)
	case string:
		return number(nested(m, 4, v), 20, 3)
	case Body:
		return number(nested(m, 6, v), 20, 5)
	}
	for _, v := range value.([]int) {
		m = number(m, 8, v)
	}
	return number(m, 20, 7)
}

// tensor adds an initializer, whose data is in the fields m.
func (b *Builder) tensor(m []byte, element int, dims []int) string {
	name := b.name()
	for _, d := range dims {
		m = number(m, 1, d)
	}
	b.graph = nested(b.graph, 5, nested(number(m, 2, element), 8, name))
	return name
}

// Floats adds a constant, as a list of numbers.
func (b *Builder) Floats(dims []int, values ...float32) string {
	return b.tensor(nested(nil, 4, encode.Float32(values)), Float, dims)
}

// Number adds a scalar.
func (b *Builder) Number(v float32) string { return b.Floats(nil, v) }

// Ints adds a vector of int64.
func (b *Builder) Ints(values ...int) string { return b.wholes([]int{len(values)}, values) }

// Int adds a scalar of int64.
func (b *Builder) Int(v int) string { return b.wholes(nil, []int{v}) }

func (b *Builder) wholes(dims, values []int) string {
	var m []byte
	for _, v := range values {
		m = number(m, 7, v)
	}
	return b.tensor(m, Int64, dims)
}

// Uniform adds weights between two bounds, as raw data.
func (b *Builder) Uniform(low, high float64, dims ...int) string {
	n := 1
	for _, d := range dims {
		n *= d
	}
	values := make([]float32, n)
	for i := range values {
		values[i] = float32(b.random.Uniform(low, high))
	}
	data := encode.Float32(values)
	if b.External == "" {
		return b.tensor(nested(nil, 9, data), Float, dims)
	}
	m := number(nil, 14, 1)
	for _, entry := range [][2]string{{"location", b.External}, {"offset", fmt.Sprint(len(b.Data))}, {"length", fmt.Sprint(len(data))}} {
		m = nested(m, 13, nested(nested(nil, 1, entry[0]), 2, entry[1]))
	}
	b.Data = append(b.Data, data...)
	return b.tensor(m, Float, dims)
}

// Weights adds weights that keep the variance of a sum over so many inputs.
func (b *Builder) Weights(inputs int, dims ...int) string {
	bound := math.Sqrt(4 / float64(inputs))
	return b.Uniform(-bound, bound, dims...)
}

// port is a ValueInfoProto; without a type, only a name.
func port(name string, element int, dims []int) []byte {
	m := nested(nil, 1, name)
	if element == 0 {
		return m
	}
	var shape []byte
	for i, d := range dims {
		if d == 0 {
			shape = nested(shape, 1, nested(nil, 2, fmt.Sprint("free", i)))
		} else {
			shape = nested(shape, 1, number(nil, 1, d))
		}
	}
	return nested(m, 2, nested(nil, 1, nested(number(nil, 1, element), 2, shape)))
}

func finished(graph []byte, outputs []string) []byte {
	graph = nested(slices.Clone(graph), 2, "test")
	for _, name := range outputs {
		graph = nested(graph, 12, port(name, 0, nil))
	}
	return graph
}

// Subgraph returns the nodes that build adds, between inputs of some types (0: any) and the outputs that build returns.
func (b *Builder) Subgraph(types []int, build func(in []string) []string) Body {
	outer, in := b.graph, []string(nil)
	b.graph = nil
	for _, element := range types {
		in = append(in, b.name())
		b.graph = nested(b.graph, 11, port(in[len(in)-1], element, nil))
	}
	outputs := build(in)
	body := finished(b.graph, outputs)
	b.graph = outer
	return body
}

// File is the model with some outputs.
func (b *Builder) File(outputs ...string) []byte {
	graph := nested(finished(b.graph, outputs), 11, port(Input, Float, b.dims))
	return nested(nested(number(nil, 1, 9), 7, graph), 8, number(nil, 2, b.opset))
}
