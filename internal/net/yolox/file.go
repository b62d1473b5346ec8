package yolox

import (
	"slices"

	"pupil/internal/net/onnxfile"
	"pupil/storage/safetensors"
)

// file is an ONNX file that can be read from its outputs backwards. What it lacks is a zero value.
type file struct {
	*onnxfile.File
	makers map[string]onnxfile.Node // by tensor
}

func newFile(f *onnxfile.File) file {
	makers := map[string]onnxfile.Node{}
	for _, n := range f.Nodes {
		for _, tensor := range n.Out {
			makers[tensor] = n
		}
	}
	delete(makers, "")
	return file{f, makers}
}

func input(n onnxfile.Node, i int) string {
	if i < len(n.In) {
		return n.In[i]
	}
	return ""
}

// has reports whether all numbers of an attribute have some value, given the one that they have if it is left out.
func has(n onnxfile.Node, attribute string, value, otherwise int) bool {
	numbers := n.Attributes[attribute].Numbers
	if len(numbers) == 0 {
		return value == otherwise
	}
	return slices.Min(numbers) == float64(value) && slices.Max(numbers) == float64(value)
}

// constant returns an input of a node. PyTorch writes equal weights once, and refers to them by an Identity.
func (f file) constant(n onnxfile.Node, i int) safetensors.Tensor {
	t := f.Tensors[input(n, i)]
	switch maker := f.makers[input(n, i)]; maker.Operator {
	case "Constant":
		t = maker.Attributes["value"].Tensor
	case "Identity":
		t = f.Tensors[input(maker, 0)]
	}
	if t == nil {
		return safetensors.Tensor{}
	}
	return *t
}

// head is the last convolutions of a level.
type head struct{ boxes, objectness, classes onnxfile.Node }

// heads finds the places where a convolution is joined with the sigmoids of two others.
func (f file) heads() (heads []head) {
	gated := func(tensor string) onnxfile.Node {
		if n := f.makers[tensor]; n.Operator == "Sigmoid" {
			return f.makers[input(n, 0)]
		}
		return onnxfile.Node{}
	}
	for _, n := range f.Nodes {
		h := head{f.makers[input(n, 0)], gated(input(n, 1)), gated(input(n, 2))}
		if n.Operator == "Concat" && len(n.In) == 3 && h.boxes.Operator == "Conv" && h.objectness.Operator == "Conv" && h.classes.Operator == "Conv" {
			heads = append(heads, h)
		}
	}
	return heads
}

// everySecond returns the first row and column of a tensor that one or two slices make of every second pixel of the image.
func (f file) everySecond(tensor string) (top, left int, ok bool) {
	first := map[int64]int64{2: -1, 3: -1} // by axis
	for range 2 {
		n := f.makers[tensor]
		list := func(i int) []int64 { values, _ := f.constant(n, i).Int64(); return values }
		starts, axes, steps := list(1), list(3), list(4)
		if n.Operator != "Slice" || len(axes) != len(starts) || !slices.Equal(steps, slices.Repeat([]int64{2}, len(axes))) {
			break
		}
		for i, axis := range axes {
			first[axis] = starts[i]
		}
		tensor = input(n, 0)
	}
	return int(first[2]), int(first[3]), tensor == f.Inputs[0].Name && len(first) == 2 && min(first[2], first[3]) >= 0 && max(first[2], first[3]) <= 1
}
