package onnxgraph

import (
	"math"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/onnxfile"
	"pupil/storage/safetensors"
)

func floating(t safetensors.DType) bool {
	return t == safetensors.F32 || t == safetensors.F16 || t == safetensors.BF16 || t == safetensors.F64
}

func (n node) stored(t *safetensors.Tensor) *tensor {
	n.require(t.DType != "", "the tensor %.60q has a type of number that is not supported", t.Name)
	return &tensor{dims: n.checkDims(t.Shape), stored: t, whole: !floating(t.DType)}
}

func integers(dims []int, values ...int) *tensor {
	x := &tensor{dims: dims, whole: true}
	for _, v := range values {
		x.numbers = append(x.numbers, float64(v))
	}
	return x
}

// numbers are the elements of a constant. They must not be changed.
func (n node) numbers(x *tensor) (values []float64) {
	n.spend(size(x.dims))
	var err error
	switch {
	case x.stored == nil:
		return x.numbers
	case floating(x.stored.DType):
		values, err = x.stored.Float64()
	default:
		var list []int64
		list, err = x.stored.Int64()
		for _, v := range list {
			values = append(values, float64(v))
		}
	}
	n.require(err == nil, "%v", err)
	return values
}

// floats is numbers in float32, which may be the file's memory.
func (n node) floats(x *tensor) []float32 {
	if x.stored != nil && floating(x.stored.DType) {
		n.spend(size(x.dims))
		values, err := x.stored.View()
		n.require(err == nil, "%v", err)
		return values
	}
	numbers := n.numbers(x)
	values := make([]float32, len(numbers))
	for i, v := range numbers {
		values[i] = float32(v)
	}
	return values
}

// fresh is a constant that is yet to be filled.
func (n node) fresh(dims []int, whole bool) *tensor {
	n.spend(size(n.checkDims(dims)))
	return &tensor{dims: dims, numbers: make([]float64, size(dims)), whole: whole}
}

// picked is a constant that is read from another with some strides, from an element on.
func (n node) picked(x *tensor, dims, strides []int, first int) *tensor {
	values, out := n.numbers(x), n.fresh(dims, x.whole)
	place := make([]int, len(dims))
	for i := range out.numbers {
		out.numbers[i] = values[first]
		for axis := len(dims) - 1; axis >= 0; axis-- {
			if first, place[axis] = first+strides[axis], place[axis]+1; place[axis] < dims[axis] {
				break
			}
			first, place[axis] = first-dims[axis]*strides[axis], 0
		}
	}
	return out
}

// rounded is a number as a tensor of a type has it.
func rounded(v float64, whole bool) float64 {
	if whole {
		return math.Trunc(v)
	}
	return float64(float32(v))
}

// mapped is a constant whose elements have gone through f.
func (n node) mapped(x *tensor, whole bool, f func(float64) float64) *tensor {
	out := n.fresh(x.dims, whole)
	for i, v := range n.numbers(x) {
		out.numbers[i] = rounded(f(v), whole)
	}
	return out
}

// folded is a constant of two others, element by element.
func (n node) folded(a, b *tensor, f func(a, b float64) float64) *tensor {
	out := n.fresh(n.broadcast(a.dims, b.dims), a.whole)
	second := n.numbers(n.expanded(b, out.dims))
	for i, v := range n.numbers(n.expanded(a, out.dims)) {
		out.numbers[i] = rounded(f(v, second[i]), out.whole)
	}
	return out
}

// foldOne and foldTwo are operators that are supported only for constants.
func foldOne(f func(float64) float64) operator {
	return func(n node) *tensor { return n.mapped(n.constant(0), n.constant(0).whole, f) }
}

func foldTwo(f func(a, b float64) float64) operator {
	return func(n node) *tensor { return n.folded(n.constant(0), n.constant(1), f) }
}

func truth(ok bool) float64 {
	if ok {
		return 1
	}
	return 0
}

func (n node) literal() *tensor {
	if t := n.Attributes["value"].Tensor; t != nil {
		return n.stored(t)
	}
	for _, name := range []string{"value_float", "value_int", "value_floats", "value_ints"} {
		if a, ok := n.Attributes[name]; ok {
			x := &tensor{dims: []int{len(a.Numbers)}, numbers: a.Numbers, whole: name == "value_int" || name == "value_ints"}
			if name == "value_float" || name == "value_int" {
				return n.reshaped(x, nil)
			}
			return x
		}
	}
	n.refuse("it has no numbers")
	return nil
}

func (n node) constantOfShape() *tensor {
	x := &tensor{numbers: []float64{0}}
	if t := n.Attributes["value"].Tensor; t != nil {
		x = n.reshaped(n.stored(t), nil)
	}
	return n.expanded(x, n.checkDims(n.list(0, "")))
}

func (n node) shape() *tensor {
	dims := n.in(0).dims
	start, count := span(n.integer("start", 0), n.integer("end", len(dims)), 1, len(dims))
	return integers([]int{count}, dims[start:start+count]...)
}

func (n node) cast() *tensor {
	to := onnxfile.Type(n.integer("to", 0))
	n.require(to != "", "its type of number is not supported")
	if to == safetensors.Bool {
		return n.mapped(n.constant(0), true, func(v float64) float64 { return truth(v != 0) })
	}
	return n.converted(n.in(0), !floating(to))
}

// converted is a tensor of whole numbers, or of float32, in which Pupil also computes what the file would in float16.
func (n node) converted(x *tensor, whole bool) *tensor {
	if x.whole == whole {
		return x
	}
	n.require(!x.computed, "values that are computed from the image must stay in floating point")
	return n.mapped(x, whole, func(v float64) float64 { return v })
}

func (n node) where() *tensor {
	yes, no := n.constant(1), n.constant(2)
	out := n.fresh(n.broadcast(n.constant(0).dims, n.broadcast(yes.dims, no.dims)), yes.whole)
	copy(out.numbers, n.numbers(n.expanded(no, out.dims)))
	chosen := n.numbers(n.expanded(yes, out.dims))
	for i, v := range n.numbers(n.expanded(n.constant(0), out.dims)) {
		if v != 0 {
			out.numbers[i] = chosen[i]
		}
	}
	return out
}

func (n node) series() *tensor {
	start, step := n.scalar(0, "", 0), n.scalar(2, "", 1)
	out := n.fresh([]int{max(0, whole(math.Ceil((n.scalar(1, "", 0)-start)/step)))}, n.constant(0).whole)
	for i := range out.numbers {
		out.numbers[i] = rounded(start+float64(float64(i)*step), out.whole)
	}
	return out
}

// joined concatenates constants into a shape.
func (n node) joined(parts []*tensor, dims []int, axis int) *tensor {
	out, at := n.fresh(dims, parts[0].whole), 0
	for _, x := range parts {
		if width := size(x.dims[axis:]); width > 0 {
			row := 0
			for values := range slices.Chunk(n.numbers(x), width) {
				copy(out.numbers[row*size(dims[axis:])+at:], values)
				row++
			}
			at += width
		}
	}
	return out
}

// gathered is ONNX's Gather of constants.
func (n node) gathered(x, places *tensor, axis int) *tensor {
	out := n.fresh(slices.Concat(x.dims[:axis], places.dims, x.dims[axis+1:]), x.whole)
	values, list, inner := n.numbers(x), wholes(n.numbers(places)), size(x.dims[axis+1:])
	for i := 0; i*inner < len(out.numbers); i++ {
		place := list[i%len(list)]
		n.require(-x.dims[axis] <= place && place < x.dims[axis], "index %d is not one of %d", place, x.dims[axis])
		copy(out.numbers[i*inner:][:inner], values[(i/len(list)*x.dims[axis]+(place+x.dims[axis])%x.dims[axis])*inner:])
	}
	return out
}

// weight is a tensor of an operation, which is named when the graph is complete.
func weight(values []float32, shape ...int) *graph.Param { return graph.Constant("", values, shape...) }

// vector is a weight that is the same for each channel.
func vector(v float64, channels int) *graph.Param {
	return weight(slices.Repeat([]float32{float32(v)}, channels), channels)
}
