package onnxfile

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"pupil/storage/safetensors"
)

// Encode writes the fields of a GraphProto whose nodes and ports come from Decode. They can be appended to those of another.
func (g *Graph) Encode() (data []byte) {
	for _, n := range g.Nodes {
		data = appendBytes(data, 1, n.encoded)
	}
	for _, name := range slices.Sorted(maps.Keys(g.Tensors)) {
		t, m := g.Tensors[name], []byte(nil)
		for _, d := range t.Shape {
			m = appendNumber(m, 1, d)
		}
		m = appendNumber(m, 2, Number(t.DType))
		data = appendBytes(data, 5, appendBytes(appendBytes(m, 8, []byte(name)), 9, t.Data))
	}
	for _, p := range g.Inputs {
		data = appendBytes(data, 11, p.encoded)
	}
	for _, p := range g.Outputs {
		data = appendBytes(data, 12, p.encoded)
	}
	return data
}

// Number is the inverse of Type.
func Number(t safetensors.DType) int {
	for number, other := range types {
		if other == t {
			return int(number)
		}
	}
	return 0
}

func appendNumber(m []byte, field protowire.Number, v int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), uint64(v))
}

func appendBytes(m []byte, field protowire.Number, v []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(m, field, protowire.BytesType), v)
}
