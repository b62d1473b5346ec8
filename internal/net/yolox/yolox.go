// Package yolox takes the weights of a YOLOX from its ONNX file, for the architectures that arch.Detectors lists.
//
// The file's network takes blue, green and red from 0 to 255, and gives boxes in a form of its own. Its first and last layers are converted, so that the
// result takes red, green and blue from 0 to 1, and follows package anchor.
package yolox

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/internal/net/anchor"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/storage/safetensors"
)

// ErrOther says that a file lacks the heads of a YOLOX.
var ErrOther = errors.New("it is not a YOLOX")

// usualSize is that of a file that takes any.
const usualSize = 416

// Import returns a file's architecture and its tensors. If the file's images are normalised in some other way, as for the legacy weights, the result
// takes the same values as the file.
func Import(f *onnxfile.File, normalised bool) (arch.Config, []safetensors.Tensor, error) {
	file := newFile(f)
	heads := file.heads()
	if len(heads) != len(anchor.Splits) || len(f.Inputs) != 1 || len(f.Inputs[0].Dims) != 4 {
		return arch.Config{}, nil, ErrOther
	}
	c := arch.Config{Width: 1, Size: cmp.Or(slices.Min(f.Inputs[0].Dims[2:]), usualSize), Channels: 3, Decoder: anchor.PyramidStride}
	bias, _ := file.constant(heads[0].classes, 2).Float32() // New refuses a network without classes
	c.Outputs = anchor.Pyramid.Channels(len(bias))
	var nearest *matcher
	for _, c.Architecture = range arch.Detectors() {
		g, err := arch.New(c)
		if err != nil {
			return c, nil, fmt.Errorf("it has the heads of a YOLOX, but %w", err)
		}
		m := &matcher{file: file, net: g, normalised: normalised, matched: map[int]string{}}
		for i, ours := range arch.Heads(g) {
			m.head(ours, heads[i])
		}
		if m.err == nil {
			return c, m.tensors, nil
		}
		if nearest == nil || len(m.matched) > len(nearest.matched) {
			nearest = m
		}
	}
	return c, nil, fmt.Errorf("it has the heads of a YOLOX, but is none of %s: %w", strings.Join(arch.Detectors(), ", "), nearest.err)
}

// head converts the last layers of a level. In the file, a box is x and y from its cell's corner, and the logarithms of its width and height, all in cells.
func (m *matcher) head(ours arch.Head, theirs head) {
	inputs, pointwise := ours.Boxes.Weight.Shape[1], graph.Window{Size: 1, Stride: 1}
	read := func(o graph.Op, n onnxfile.Node, outputs int) (weights, bias []float32) {
		weights, bias = m.filters(o, n, pointwise, outputs, inputs)
		m.match(o.In[0], input(n, 0))
		return weights, bias
	}
	classes, priors := read(ours.Classes, theirs.classes, ours.Classes.Bias.Len)
	boxes, shifts := read(ours.Boxes, theirs.boxes, 4)
	objectness, prior := read(ours.Boxes, theirs.objectness, 1)
	if m.err != nil {
		return
	}
	for k := range priors {
		priors[k] -= anchor.Prior
	}
	m.keep(ours.Classes, classes, priors)

	const logUnit = 2 * math.Ln2
	for i := range boxes[:2*inputs] {
		boxes[i] /= anchor.Unit
	}
	row := func(k int) []float32 { return boxes[k*inputs:][:inputs] }
	m.keep(ours.Boxes, slices.Concat(row(1), row(0), row(3), row(2), objectness),
		[]float32{(shifts[1] - 0.5) / anchor.Unit, (shifts[0] - 0.5) / anchor.Unit, shifts[3] - logUnit, shifts[2] - logUnit, prior[0]})
}

// stem converts the first convolution, whose 3 x 3 filters read four slices of every second pixel.
func (m *matcher) stem(o graph.Op, n onnxfile.Node) {
	sliced, bias := m.filters(o, n, graph.Window{Size: 3, Stride: 1, Pad: 1}, o.Weight.Shape[0], 12)
	slicing := m.makers[input(n, 0)]
	if !m.expect(o, n, slicing.Operator == "Concat" && len(slicing.In) == 4) {
		return
	}
	filters := make([]float32, o.Weight.Len)
	for part, tensor := range slicing.In {
		top, left, ok := m.everySecond(tensor)
		if !m.expect(o, slicing, ok) {
			return
		}
		for i := range o.Weight.Shape[0] * 27 {
			k, colour, row, column := i/27, i/9%3, i/3%3, i%3
			weight := sliced[(k*4+part)*27+i%27]
			if !m.normalised {
				colour, weight = 2-colour, float32(255*weight)
			}
			filters[((k*3+colour)*6+2*row+top)*6+2*column+left] += weight
		}
	}
	m.keep(o, filters, bias)
}
