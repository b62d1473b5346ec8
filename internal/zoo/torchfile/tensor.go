package torchfile

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/internal/zoo/pickle"
	"pupil/storage/safetensors"
)

// dtypes are the element types by the storages' classes.
var dtypes = map[string]safetensors.DType{
	"FloatStorage": safetensors.F32, "HalfStorage": safetensors.F16, "BFloat16Storage": safetensors.BF16,
	"DoubleStorage": safetensors.F64, "LongStorage": safetensors.I64, "IntStorage": safetensors.I32,
	"ShortStorage": safetensors.I16, "CharStorage": safetensors.I8, "ByteStorage": safetensors.U8, "BoolStorage": safetensors.Bool,
}

// area is a torch storage, or a part of it: elements that tensors share. Its bytes may be found after the pickle that
// names it.
type area struct {
	class string // such as FloatStorage
	key   string
	count int
	whole *area // of which it is a part, from element offset; nil: it is whole
	from  int
	bytes []byte
}

// array is a tensor as a pickle describes it.
type array struct {
	area          *area
	offset        int
	shape, stride []int
}

// unusable stands for a tensor that cannot be read; it matters only if it is among the weights.
type unusable struct{ why string }

// call knows the functions that make tensors, and dicts.
func call(f pickle.Global, args pickle.Tuple) (any, error) {
	switch f.String() {
	case "collections.OrderedDict", "builtins.dict", "__builtin__.dict":
		d := &pickle.Dict{}
		return d, fill(d, args)
	case "torch._utils._rebuild_tensor", "torch._utils._rebuild_tensor_v2":
		return rebuild(args), nil
	case "torch._utils._rebuild_parameter", "torch._utils._rebuild_parameter_with_state", "torch.nn.parameter.Parameter":
		if len(args) > 0 {
			return args[0], nil
		}
	case "torch._tensor._rebuild_from_type_v2", "torch._tensor._rebuild_from_type":
		if len(args) >= 3 {
			inner, ok := args[0].(pickle.Global)
			values, also := args[2].(pickle.Tuple)
			if ok && also && strings.HasPrefix(inner.Name, "_rebuild_tensor") {
				return call(inner, values)
			}
		}
	}
	if f.Module == "torch._utils" && strings.HasPrefix(f.Name, "_rebuild_") {
		return &unusable{"is of a kind that only PyTorch reads (" + f.Name + ")"}, nil
	}
	return &pickle.Object{Class: f}, nil
}

// fill takes the pairs that older versions of Python give to the constructor.
func fill(d *pickle.Dict, args pickle.Tuple) error {
	if len(args) == 0 {
		return nil
	}
	pairs, ok := args[0].(*pickle.List)
	if !ok {
		return nil
	}
	for _, p := range pairs.Items {
		var pair []any
		switch p := p.(type) {
		case *pickle.List:
			pair = p.Items
		case pickle.Tuple:
			pair = p
		}
		if len(pair) != 2 {
			return fmt.Errorf("the pickle makes a dict of something that is not a pair")
		}
		d.Keys, d.Values = append(d.Keys, pair[0]), append(d.Values, pair[1])
	}
	return nil
}

// rebuild is _rebuild_tensor_v2(storage, offset, shape, stride, ...).
func rebuild(args pickle.Tuple) any {
	if len(args) < 4 {
		return &unusable{"is described by too few values"}
	}
	a, ok := args[0].(*area)
	offset, also := args[1].(int64)
	shape, stride := lengths(args[2]), lengths(args[3])
	if !ok || !also || offset < 0 || offset > math.MaxInt/2 || shape == nil || stride == nil || len(shape) != len(stride) {
		return &unusable{"has no storage, shape and strides that fit together"}
	}
	return &array{area: a, offset: int(offset), shape: shape, stride: stride}
}

// lengths is a tuple of numbers of 0 and more, never nil, or nil.
func lengths(v any) []int {
	t, ok := v.(pickle.Tuple)
	if !ok || len(t) > 16 {
		return nil
	}
	out := make([]int, len(t))
	for i, x := range t {
		n, ok := x.(int64)
		if !ok || n < 0 || n > math.MaxInt32 {
			return nil
		}
		out[i] = int(n)
	}
	return out
}

// storage reads a persistent id: "storage", class, key, device, elements and, in the older format, the part of a storage.
func storage(id pickle.Tuple) (*area, error) {
	if len(id) < 5 || id[0] != any("storage") {
		return nil, fmt.Errorf("the pickle refers to something that is not a storage")
	}
	class, ok := id[1].(pickle.Global)
	key, also := id[2].(string)
	count, counted := id[4].(int64)
	if !ok || !also || !counted || count < 0 || count > math.MaxInt/8 {
		return nil, fmt.Errorf("the pickle refers to a storage in an unknown way")
	}
	a := &area{class: class.Name, key: key, count: int(count)}
	if len(id) < 6 || id[5] == nil {
		return a, nil
	}
	part, ok := id[5].(pickle.Tuple)
	if !ok || len(part) != 3 {
		return nil, fmt.Errorf("the pickle refers to a part of storage %s in an unknown way", key)
	}
	from, ok := part[1].(int64)
	size, also := part[2].(int64)
	if !ok || !also || from < 0 || size < 0 || from > count || size > count-from {
		return nil, fmt.Errorf("the pickle refers to a part of storage %s that it does not have", key)
	}
	return &area{class: class.Name, key: key, count: int(size), whole: a, from: int(from)}, nil
}

// tensor is the array's elements in order. Where they lie so in the file, they are not copied; budget is what may still be.
func (a *array) tensor(name string, budget *int) (safetensors.Tensor, error) {
	t := safetensors.Tensor{Name: name, DType: dtypes[a.area.class], Shape: a.shape}
	size := t.DType.Size()
	if size == 0 {
		return t, fmt.Errorf("tensor %s has elements of the unsupported type %s", name, a.area.class)
	}
	n, err := t.Len()
	if err != nil {
		return t, err
	}
	data, end := a.area.bytes, a.offset
	if a.area.whole != nil {
		data = a.area.whole.bytes
		data = data[min(a.area.from*size, len(data)):]
	}
	for i, d := range a.shape {
		if d > 1 && a.stride[i] > (math.MaxInt/2-end)/(d-1) {
			return t, fmt.Errorf("tensor %s is outside its storage", name)
		}
		end += max(d-1, 0) * a.stride[i]
	}
	switch {
	case n == 0:
		t.Data = []byte{}
		return t, nil
	case end >= a.area.count || end >= len(data)/size:
		return t, fmt.Errorf("tensor %s needs %d elements of its storage, which has %d: the file is truncated or damaged", name, end+1,
			min(a.area.count, len(data)/size))
	case a.ordered():
		t.Data = data[a.offset*size : (a.offset+n)*size : (a.offset+n)*size]
		return t, nil
	case n > *budget/size:
		return t, fmt.Errorf("tensor %s repeats elements until it is larger than the file", name)
	}
	*budget -= n * size
	t.Data = a.gather(data, n, size)
	return t, nil
}

// ordered reports whether the elements follow each other row by row.
func (a *array) ordered() bool {
	want := 1
	for i, v := range slices.Backward(a.shape) {
		if v != 1 && a.stride[i] != want {
			return false
		}
		want *= v
	}
	return true
}

// gather copies n elements in the order of the shape.
func (a *array) gather(data []byte, n, size int) []byte {
	out := make([]byte, 0, n*size)
	at, index := a.offset, make([]int, len(a.shape))
	for range n {
		out = append(out, data[at*size:][:size]...)
		for d := range slices.Backward(a.shape) {
			index[d]++
			at += a.stride[d]
			if index[d] < a.shape[d] {
				break
			}
			at -= index[d] * a.stride[d]
			index[d] = 0
		}
	}
	return out
}
