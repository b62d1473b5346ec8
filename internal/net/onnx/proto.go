package onnx

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"pupil/internal/net/encode"
)

// The numbers of fields and values are those of onnx.proto3, IR version 8, which opset 17 belongs to.
const (
	irVersion      = 8
	elementFloat   = 1
	elementUint8   = 2
	elementInt8    = 3
	elementInt32   = 6
	elementInt64   = 7
	elementBool    = 9
	elementHalf    = 10
	attributeReal  = 1
	attributeInt   = 2
	attributeWord  = 3
	attributeGraph = 5
	attributeInts  = 7
)

// message is a protobuf message that grows.
type message []byte

func (m *message) number(field protowire.Number, v int) {
	*m = protowire.AppendVarint(protowire.AppendTag(*m, field, protowire.VarintType), uint64(int64(v)))
}

func (m *message) real(field protowire.Number, v float32) {
	*m = protowire.AppendFixed32(protowire.AppendTag(*m, field, protowire.Fixed32Type), math.Float32bits(v))
}

func (m *message) bytes(field protowire.Number, v []byte) {
	*m = protowire.AppendBytes(protowire.AppendTag(*m, field, protowire.BytesType), v)
}

func (m *message) text(field protowire.Number, v string) { m.bytes(field, []byte(v)) }

// attribute is an AttributeProto.
type attribute message

func attributeOf(name string, kind int, value func(*message)) attribute {
	var m message
	m.text(1, name)
	value(&m)
	m.number(20, kind)
	return attribute(m)
}

func integer(name string, v int) attribute {
	return attributeOf(name, attributeInt, func(m *message) { m.number(3, v) })
}

func real(name string, v float32) attribute {
	return attributeOf(name, attributeReal, func(m *message) { m.real(2, v) })
}

func word(name, v string) attribute {
	return attributeOf(name, attributeWord, func(m *message) { m.text(4, v) })
}

func integers(name string, values ...int) attribute {
	return attributeOf(name, attributeInts, func(m *message) {
		for _, v := range values {
			m.number(8, v)
		}
	})
}

// file is a GraphProto that grows. Tensors and scalars of a name that is there already are not added again.
type file struct {
	nodes, tensors, inputs, outputs message
	known                           map[string]bool
	half                            bool   // filters are float16, which the file itself makes float32
	scope                           string // the prefix of all tensors' names, which keeps two networks apart

	stored  weightsBySum      // nil unless two networks share their weights
	aliases map[string]string // the full names of this scope's tensors that were stored before
}

// weightsBySum has the full names of a file's tensors, by the checksums of their contents.
type weightsBySum map[[sha256.Size]byte]string

// node returns its output, whose name it has, too.
func (g *file) node(operator string, in []string, out string, attributes ...attribute) string {
	g.nodeOf(operator, in, []string{out}, attributes...)
	return out
}

// nodeOf is node for several outputs.
func (g *file) nodeOf(operator string, in, out []string, attributes ...attribute) {
	var m message
	for _, i := range in {
		m.text(1, g.scoped(i))
	}
	for _, o := range out {
		m.text(2, g.scoped(o))
	}
	m.text(3, g.scoped(out[0]))
	m.text(4, operator)
	for _, a := range attributes {
		m.bytes(5, a)
	}
	g.nodes.bytes(1, m)
}

// scoped is a tensor's name in the file. An optional input that is left out keeps its empty name.
func (g *file) scoped(name string) string {
	if name == "" {
		return ""
	}
	return cmp.Or(g.aliases[name], g.scope+name)
}

// branch removes all nodes, and returns them as an attribute of If with one output. The weights stay in the main graph, where a branch can read them.
func (g *file) branch(name, out string, shape ...int) attribute {
	body := g.nodes
	g.nodes = nil
	body.text(2, name)
	body.bytes(12, valueInfo(out, elementFloat, shape))
	return attributeOf(name, attributeGraph, func(m *message) { m.bytes(6, body) })
}

// tensor returns its name.
func (g *file) tensor(name string, shape []int, values []float32) string {
	if !g.half || len(shape) < 2 {
		g.raw(name, elementFloat, shape, encode.Float32(values))
	} else if g.raw(name+"/float16", elementHalf, shape, encode.Float16(values)) {
		g.node("Cast", []string{name + "/float16"}, name, integer("to", elementFloat))
	}
	return name
}

// raw says whether the tensor is new.
func (g *file) raw(name string, element int, shape []int, data []byte) bool {
	if g.known[name] {
		return false
	}
	if g.known == nil {
		g.known = map[string]bool{}
	}
	g.known[name] = true
	var m message
	for _, d := range shape {
		m.number(1, d)
	}
	m.number(2, element)
	if g.stored != nil && g.shares(name, sha256.Sum256(append(fmt.Append(nil, element, shape), data...))) {
		return true
	}
	m.text(8, g.scoped(name))
	m.bytes(9, data)
	g.tensors.bytes(5, m)
	return true
}

// shares reports whether the file has a tensor with some contents already. The name then stands for that one.
func (g *file) shares(name string, contents [sha256.Size]byte) bool {
	first, found := g.stored[contents]
	if found {
		g.aliases[name] = first
	} else {
		g.stored[contents] = g.scoped(name)
	}
	return found
}

func (g *file) scalar(name string, v float32) string { return g.tensor(name, nil, []float32{v}) }

func (g *file) vector(name string, v []float32) string { return g.tensor(name, []int{len(v)}, v) }

func (g *file) input(name string, element int, shape ...int) {
	g.inputs.bytes(11, valueInfo(name, element, shape))
}

func (g *file) output(name string, shape ...int) { g.outputOf(name, elementFloat, shape...) }

func (g *file) outputOf(name string, element int, shape ...int) {
	g.outputs.bytes(12, valueInfo(name, element, shape))
}

// The dimensions that have any size.
const (
	batch      = -1
	found      = -2 // boxes
	rows       = -3 // of an image
	columns    = -4
	mapRows    = -5 // of its logits
	mapColumns = -6
)

var dimensions = map[int]string{batch: "N", found: "K", rows: "H", columns: "W", mapRows: "rows", mapColumns: "columns"}

// valueInfo is a ValueInfoProto.
func valueInfo(name string, element int, shape []int) message {
	var dims, tensor, kind, info message
	for _, d := range shape {
		var dim message
		if d < 0 {
			dim.text(2, dimensions[d])
		} else {
			dim.number(1, d)
		}
		dims.bytes(1, dim)
	}
	tensor.number(1, element)
	tensor.bytes(2, dims)
	kind.bytes(1, tensor)
	info.text(1, name)
	info.bytes(2, kind)
	return info
}

// model is the ModelProto around the graph, the same bytes for the same graph and metadata.
func (g *file) model(operators int, version string, metadata map[string]string) []byte {
	var name, opset, m, end message
	name.text(2, "student")
	opset.text(1, "")
	opset.number(2, operators)
	m.number(1, irVersion)
	m.text(2, "pupil")
	m.text(3, version)
	size := len(g.nodes) + len(name) + len(g.tensors) + len(g.inputs) + len(g.outputs)
	m = protowire.AppendVarint(protowire.AppendTag(m, 7, protowire.BytesType), uint64(size))
	end.bytes(8, opset)
	for _, key := range slices.Sorted(maps.Keys(metadata)) {
		var entry message
		entry.text(1, key)
		entry.text(2, metadata[key])
		end.bytes(14, entry)
	}
	return slices.Concat(m, g.nodes, name, g.tensors, g.inputs, g.outputs, end) // the only copy of the weights, which can be large
}
