package testface

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"pupil/internal/net/encode"
)

// finder measures how red and how blue each pixel is, averages that over cells, and at each stride looks for a red row six cells above a blue one.
func finder() []byte {
	var n network
	n.value(11, "input", 1, 3, 640, 640)
	const full = 1.0 / 255
	x := n.node("Relu", "colours", n.conv("input", 3, 1, 1, []float32{-full, -full, full, full, -full, -full}, 0, 0)) // the input has blue first
	bands := make([]float32, 2*Cells*Cells)
	for i := range Cells {
		bands[i], bands[len(bands)-1-i] = 80/(2.0*Cells), 80/(2.0*Cells)
	}
	var points []float32
	for _, p := range Points {
		points = append(points, float32(p[0]-Cells/2), float32(p[1]-Cells/2))
	}
	side := float32(math.Log(Cells))
	for stride := 2; stride <= 32; stride *= 2 {
		x = n.conv(x, 2, 2, 2, []float32{.25, .25, .25, .25, 0, 0, 0, 0, 0, 0, 0, 0, .25, .25, .25, .25}, 0, 0)
		if stride < 8 {
			continue
		}
		n.head("cls", stride, n.conv(x, 2, Cells, 1, bands, -75), 1)
		n.head("obj", stride, n.conv(x, 2, 1, 1, make([]float32, 2), 4), 1)
		n.head("bbox", stride, n.conv(x, 2, 1, 1, make([]float32, 2*4), 0.5, 0.5, side, side), 4)
		n.head("kps", stride, n.conv(x, 2, 1, 1, make([]float32, 2*10), points...), 10)
	}
	return n.file()
}

// head makes an output of a map as YuNet does: [1, cells, channels], and a sigmoid for a score.
func (n *network) head(name string, stride int, x string, channels int) {
	name = fmt.Sprintf("%s_%d", name, stride)
	var shape []byte
	for _, d := range []int{1, -1, channels} {
		shape = binary.LittleEndian.AppendUint64(shape, uint64(d))
	}
	x = n.nodeWith("Transpose", name+".cells", []string{x}, integers("perm", 0, 2, 3, 1))
	if to := n.tensor(7, shape, 3); channels == 1 {
		n.node("Sigmoid", name, n.node("Reshape", name+".logits", x, to))
	} else {
		n.node("Reshape", name, x, to)
	}
	n.value(12, name, 1, 640/stride*640/stride, channels)
}

const modelSide = 4 * Cells

// model has a feature for each cell between the bands: the mean of its four pixels in the middle. With spare channels, it computes that mean
// so many times, and averages them.
func model(spare int) []byte {
	const features = Cells * (Cells - 2)
	var n network
	n.value(11, "image", 1, 3, modelSide, modelSide)
	middle := slices.Repeat([]float32{0, 0, 0, 0, 0, .1, .1, 0, 0, .1, .1, 0, 0, 0, 0, 0}, 3)
	pick := make([]float32, Cells*Cells*features)
	for i := range features {
		pick[(Cells+i)*features+i] = 1
	}
	var means string
	if spare == 0 {
		means = n.conv("image", 3, 4, 4, middle, 0)
	} else {
		const lift = 2 // which keeps them above 0
		copies := n.node("Relu", "copies", n.conv("image", 3, 4, 4, slices.Repeat(middle, spare), slices.Repeat([]float32{lift}, spare)...))
		means = n.conv(copies, spare, 1, 1, slices.Repeat([]float32{1 / float32(spare)}, spare), -lift)
	}
	cells := n.node("Flatten", "cells", means)
	n.node("MatMul", "features", cells, n.tensor(1, encode.Float32(pick), Cells*Cells, features))
	n.value(12, "features", 1, features)
	return n.file()
}

// network is an ONNX GraphProto that grows. The numbers of fields are those of onnx.proto3.
type network struct {
	body  []byte
	names int
}

func number(field, v int) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(nil, uint64(field<<3)), uint64(v))
}

func nested(field int, parts ...[]byte) []byte {
	data := slices.Concat(parts...)
	return append(binary.AppendUvarint(binary.AppendUvarint(nil, uint64(field<<3|2)), uint64(len(data))), data...)
}

func text(field int, s string) []byte { return nested(field, []byte(s)) }

func numbers(field int, values []int) (out []byte) {
	for _, v := range values {
		out = append(out, number(field, v)...)
	}
	return out
}

func integers(name string, values ...int) []byte {
	return nested(5, text(1, name), numbers(8, values), number(20, 7))
}

func (n *network) name() string {
	n.names++
	return fmt.Sprint("v", n.names)
}

func (n *network) tensor(element int, data []byte, shape ...int) string {
	name := n.name()
	n.body = append(n.body, nested(5, numbers(1, shape), number(2, element), text(8, name), nested(9, data))...)
	return name
}

func (n *network) node(operator, out string, in ...string) string {
	return n.nodeWith(operator, out, in)
}

func (n *network) nodeWith(operator, out string, in []string, attributes ...[]byte) string {
	var inputs []byte
	for _, name := range in {
		inputs = append(inputs, text(1, name)...)
	}
	n.body = append(n.body, nested(1, inputs, text(2, out), text(3, out), text(4, operator), slices.Concat(attributes...))...)
	return out
}

// conv has a filter [channels, size, size] for each bias. One of stride 1 keeps the map's size.
func (n *network) conv(x string, channels, size, stride int, filters []float32, bias ...float32) string {
	pad := 0
	if stride == 1 {
		pad = size / 2
	}
	in := []string{x, n.tensor(1, encode.Float32(filters), len(bias), channels, size, size), n.tensor(1, encode.Float32(bias), len(bias))}
	return n.nodeWith("Conv", n.name(), in, integers("kernel_shape", size, size), integers("strides", stride, stride), integers("pads", pad, pad, pad, pad))
}

// value declares an input (field 11) or an output (12) of float32.
func (n *network) value(field int, name string, shape ...int) {
	var dims []byte
	for _, d := range shape {
		dims = append(dims, nested(1, number(1, d))...)
	}
	n.body = append(n.body, nested(field, text(1, name), nested(2, nested(1, number(1, 1), nested(2, dims))))...)
}

func (n *network) file() []byte {
	return slices.Concat(number(1, 7), nested(7, n.body, text(2, "test")), nested(8, text(1, ""), number(2, 11)))
}
