package source

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/zoo/pickle"
)

// pickled reports whether a file begins as one of Python's pickles, of protocol 2 or later.
func pickled(head []byte) bool {
	return len(head) > 2 && head[0] == 0x80 && head[1] >= 2 && head[1] <= 5
}

// unpickle reads a dict.
func unpickle(data []byte) (*pickle.Dict, error) {
	v, err := (&pickle.Machine{Data: data}).Read()
	if err != nil {
		return nil, fmt.Errorf("%w; download it again", err)
	}
	d, ok := v.(*pickle.Dict)
	if !ok {
		return nil, errors.New("it is a Python pickle, but not a dict like CIFAR's files")
	}
	return d, nil
}

// pickledBatch reads a file of the version for Python: a dict with an array or a string of pixels, and a list of classes.
func pickledBatch(data []byte) (*batch, error) {
	d, err := unpickle(data)
	if err != nil {
		return nil, err
	}
	b := &batch{}
	labels := d.Get("labels")
	if fine := d.Get("fine_labels"); fine != nil {
		labels, b.fine = fine, true
	}
	if d.Get("data") == nil || labels == nil {
		return nil, errors.New(`it is a Python pickle, but lacks CIFAR's "data" and "labels"`)
	}
	if b.labels, err = integers(labels); err != nil {
		return nil, fmt.Errorf("labels: %w", err)
	}
	if err := b.lay(d.Get("data")); err != nil {
		return nil, fmt.Errorf("data: %w", err)
	}
	return b, nil
}

// lay detects an array's layout, given one image per label: flat rows, channels first or channels last.
func (b *batch) lay(v any) error {
	a, err := arrayOf(v)
	if err != nil {
		return err
	}
	n := len(b.labels)
	if a.kind != "u1" || n == 0 || len(a.data)%n != 0 || len(a.shape) > 1 && a.shape[0] != n {
		return fmt.Errorf("%d bytes of type %s and shape %v for %s; each image must have the same number of uint8 values",
			len(a.data), a.kind, a.shape, plural.Count(n, "label"))
	}
	for b.side = 1; 3*b.side*b.side < len(a.data)/n; {
		b.side++
	}
	side := b.side
	if 3*side*side*n != len(a.data) {
		return fmt.Errorf("%d values per image do not form a square with three channels", len(a.data)/n)
	}
	step := a.steps()
	b.image, b.plane, b.row, b.column = 3*side*side, side*side, side, 1
	switch {
	case len(a.shape) <= 1:
	case len(a.shape) == 2:
		b.image, b.plane, b.row, b.column = step[0], side*side*step[1], side*step[1], step[1]
	case len(a.shape) == 4 && a.shape[1] == 3 && a.shape[2] == side:
		b.image, b.plane, b.row, b.column = step[0], step[1], step[2], step[3]
	case len(a.shape) == 4 && a.shape[3] == 3 && a.shape[1] == side:
		b.image, b.plane, b.row, b.column = step[0], step[3], step[1], step[2]
	default:
		return fmt.Errorf("an array of shape %v does not contain three-channel images", a.shape)
	}
	b.pixels = a.data
	return nil
}

// pickledNames reads the names of the classes.
func pickledNames(data []byte, fine bool) ([]string, error) {
	d, err := unpickle(data)
	if err != nil {
		return nil, err
	}
	key := "label_names"
	if fine {
		key = "fine_label_names"
	}
	list, ok := d.Get(key).(*pickle.List)
	if !ok {
		return nil, fmt.Errorf("it has no list %q", key)
	}
	var names []string
	for _, v := range list.Items {
		name, ok := v.(string)
		if !ok {
			return nil, fmt.Errorf("%q has an element that is not a string", key)
		}
		names = append(names, name)
	}
	return names, nil
}

// array is a contiguous numpy array.
type array struct {
	kind    string // "u1": bytes; "i8": integers of 8 bytes, and so on
	shape   []int  // nil: the bytes come without one
	fortran bool   // the first index changes fastest
	data    string
}

var errArray = errors.New("it is neither bytes nor a numpy array")

// arrayOf takes an array as numpy leaves it in a pickle: a constructor, and its state (version, shape, type, order, bytes); since
// protocol 5 a function of (bytes, type, shape, order).
func arrayOf(v any) (array, error) {
	if s, ok := v.(string); ok {
		return array{kind: "u1", data: s}, nil
	}
	o, ok := v.(*pickle.Object)
	if !ok {
		return array{}, errArray
	}
	var data, kind, shape any
	a := array{}
	state, _ := o.State.(pickle.Tuple)
	switch {
	case o.Class.Name == "_reconstruct" && len(state) == 5:
		shape, kind, data = state[1], state[2], state[4]
		a.fortran = state[3] == any(true)
	case o.Class.Name == "_frombuffer" && len(o.Args) == 4:
		data, kind, shape = o.Args[0], o.Args[1], o.Args[2]
		a.fortran = o.Args[3] == any("F")
	default:
		return a, errArray
	}
	sizes, ok := shape.(pickle.Tuple)
	a.data, _ = data.(string)
	count := 1
	for _, v := range sizes {
		n, whole := v.(int64)
		if !whole || n < 1 || n > int64(len(a.data)/count) {
			return a, errors.New("the array is empty, or has fewer elements than its shape says")
		}
		a.shape, count = append(a.shape, int(n)), count*int(n)
	}
	dtype, also := kind.(*pickle.Object)
	if !ok || !also || len(dtype.Args) == 0 {
		return a, errArray
	}
	a.kind, _ = dtype.Args[0].(string)
	if order, ok := dtype.State.(pickle.Tuple); ok && len(order) > 1 && order[1] == any(">") {
		return a, errors.New("the array is big-endian; save it as little-endian")
	}
	if size := strings.TrimLeft(a.kind, "iub"); size != fmt.Sprint(len(a.data)/count) || len(a.data)%count != 0 {
		return a, fmt.Errorf("an array of type %q and shape %v has %d bytes", a.kind, a.shape, len(a.data))
	}
	return a, nil
}

// steps returns each dimension's stride, in elements.
func (a array) steps() []int {
	steps := make([]int, len(a.shape))
	step := 1
	for i := range a.shape {
		if !a.fortran {
			i = len(a.shape) - 1 - i
		}
		steps[i], step = step, step*a.shape[i]
	}
	return steps
}

// maxClasses limits class numbers.
const maxClasses = 1 << 20

// integers reads non-negative class numbers from a list or a one-dimensional array.
func integers(v any) ([]int, error) {
	var out []int
	if l, ok := v.(*pickle.List); ok {
		for i, v := range l.Items {
			n, ok := v.(int64)
			if !ok { // do not print it: a tiny pickle can expand to any size
				return nil, fmt.Errorf("element %d is not a class index", i)
			}
			if n < 0 || n >= maxClasses {
				return nil, fmt.Errorf("%d, which is not a class index", n)
			}
			out = append(out, int(n))
		}
		return out, nil
	}
	a, err := arrayOf(v)
	if err != nil || len(a.shape) != 1 {
		return nil, errors.New("neither a list nor a one-dimensional array")
	}
	size := len(a.data) / a.shape[0]
	for i := 0; i < len(a.data); i += size {
		n := uint64(0)
		for k := range size {
			n |= uint64(a.data[i+k]) << (8 * k)
		}
		if n >= maxClasses || a.kind == "i1" && n > math.MaxInt8 || a.kind == "i2" && n > math.MaxInt16 {
			return nil, fmt.Errorf("element %d is not a class index", i/size)
		}
		out = append(out, int(n))
	}
	return out, nil
}
