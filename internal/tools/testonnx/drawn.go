package testonnx

import (
	"fmt"
	"slices"
)

// Drawn is a chain of operators with random shapes and attributes, which no exporter has chosen.
func Drawn(seed uint64) Network {
	d := &drawing{Builder: New(seed, 19), x: Input}
	d.dims = []int{0, 1 + 2*d.between(0, 1), d.between(5, 14), d.between(5, 14)}
	d.shape = slices.Clone(d.dims)
	steps := []func(){d.convolve, d.convolve, d.convolve, d.pool, d.pad, d.slice, d.turn, d.regroup, d.combine, d.combine, d.join, d.normalise, d.resize}
	d.convolve()
	for range d.between(1, 4) {
		steps[d.between(0, len(steps)-1)]()
	}
	return Network{fmt.Sprint("seed ", seed), d.File(d.x), 0, d.dims[2], d.dims[3], d.dims[1]}
}

// drawing has the last tensor and its shape, [N, C, H, W].
type drawing struct {
	*Builder
	x     string
	shape []int
}

func (d *drawing) between(least, most int) int {
	return min(most, least+int(d.random.Uniform(0, float64(most-least+1))))
}

func (d *drawing) convolve() {
	groups := d.between(1, d.shape[1])
	for d.shape[1]%groups != 0 {
		groups--
	}
	inputs, stride := d.shape[1]/groups, d.between(1, 3)
	d.shape[1] = groups * d.between(1, max(1, 40/groups))
	if d.between(0, 1) == 0 {
		d.shape[1] = groups * inputs
	}
	taps, pads, dilations, square := make([]int, 2), make([]int, 4), make([]int, 2), d.between(0, 2) > 0
	for i := range taps {
		taps[i], dilations[i], pads[i], pads[i+2] = d.between(1, 5), max(1, d.between(-3, 2)), d.between(0, 3), d.between(0, 3)
		if square {
			taps[i], dilations[i], pads[i], pads[i+2] = taps[0], dilations[0], pads[0], pads[2]
		}
		reach := (taps[i]-1)*dilations[i] + 1
		pads[i+2] = max(pads[i+2], reach-d.shape[i+2]-pads[i])
		d.shape[i+2] = (d.shape[i+2]+pads[i]+pads[i+2]-reach)/stride + 1
	}
	a := A{"strides": []int{stride, stride}, "pads": pads, "dilations": dilations, "group": groups}
	d.x = d.With("Conv", a, d.x, d.Weights(inputs*taps[0]*taps[1], d.shape[1], inputs, taps[0], taps[1]), d.Uniform(0.1, 0.5, d.shape[1]))
}

func (d *drawing) pool() {
	size := d.between(1, min(4, d.shape[2], d.shape[3]))
	stride, pad, ceil := d.between(1, min(2, size)), d.between(0, (size-1)/2), d.between(0, 1)
	a, operator := A{"kernel_shape": []int{size, size}, "strides": []int{stride, stride}, "pads": []int{pad, pad, pad, pad}, "ceil_mode": ceil}, "MaxPool"
	if d.between(0, 1) == 0 {
		a["count_include_pad"], operator = d.between(0, 1), "AveragePool"
	}
	for i := 2; i < 4; i++ {
		d.shape[i] = (d.shape[i]+2*pad-size+ceil*(stride-1))/stride + 1
	}
	d.x = d.With(operator, a, d.x)
}

func (d *drawing) pad() {
	pads, mode := make([]int, 8), []string{"constant", "reflect"}[d.between(0, 1)]
	for i := range pads {
		if axis := i % 4; axis > 1 || axis == 1 && mode == "constant" {
			pads[i] = d.between(0, min(2, d.shape[axis]-1))
		}
	}
	for axis := range d.shape {
		d.shape[axis] += pads[axis] + pads[axis+4]
	}
	d.x = d.With("Pad", A{"mode": mode}, d.x, d.Ints(pads...))
}

// slice goes through a fifth dimension half of the time.
func (d *drawing) slice() {
	axis, more := d.between(1, 3), d.between(0, 1) == 0
	first := d.between(0, d.shape[axis]-1)
	end := d.between(first+1, d.shape[axis]+1)
	if more {
		d.x = d.Op("Unsqueeze", d.x, d.Ints(-1))
	}
	d.x = d.Op("Slice", d.x, d.Ints(first-d.shape[axis]), d.Ints(end), d.Ints(axis))
	if d.shape[axis] = min(end, d.shape[axis]) - first; more {
		d.x = d.Op("Squeeze", d.x, d.Ints(4))
	}
}

func (d *drawing) turn() {
	order, i, j := []int{0, 1, 2, 3}, d.between(1, 3), d.between(1, 3)
	order[i], order[j], d.shape[i], d.shape[j] = j, i, d.shape[j], d.shape[i]
	d.x = d.transpose(d.x, order...)
}

// regroup moves a factor from one dimension to another.
func (d *drawing) regroup() {
	from, factor := d.between(1, 3), d.between(2, 3)
	if d.shape[from]%factor == 0 {
		d.shape[from] /= factor
		d.shape[d.between(1, 3)] *= factor
	}
	d.x = d.Op("Reshape", d.x, d.Ints(d.shape...))
}

// combine broadcasts a constant, or a mean of the tensor itself.
func (d *drawing) combine() {
	dims, axes := slices.Clone(d.shape[1:]), []int(nil)
	for i := range dims {
		if d.between(0, 1) == 0 {
			dims[i], axes = 1, append(axes, i+1)
		}
	}
	in, operator := []string{d.x, d.Uniform(0.5, 2, dims...)}, []string{"Add", "Sub", "Mul", "Div", "PRelu"}[d.between(0, 4)]
	if operator != "PRelu" && axes != nil && d.between(0, 1) == 0 {
		in[1] = d.sigmoid(d.reduce("ReduceMean", d.x, 1, axes...))
	}
	if operator != "PRelu" && operator != "Div" && d.between(0, 1) == 0 {
		slices.Reverse(in)
	}
	d.x = d.Op(operator, in...)
}

func (d *drawing) join() {
	axis, other := d.between(1, 3), []string{"Relu", "Neg", "HardSigmoid"}[d.between(0, 2)]
	d.x = d.With("Concat", A{"axis": axis - 4}, d.Op(other, d.x), d.x)
	d.shape[axis] *= 2
}

func (d *drawing) normalise() {
	switch axis := d.between(1, 3); d.between(0, 2) {
	case 0:
		d.x = d.With("Softmax", A{"axis": axis}, d.x)
	case 1:
		d.x = d.With("LayerNormalization", A{"axis": axis, "epsilon": 0.1}, d.x, d.Uniform(0.5, 2, d.shape[axis:]...), d.Uniform(0.5, 2, d.shape[axis:]...))
	default:
		d.x = d.batchNorm(d.x, d.shape[1])
	}
}

func (d *drawing) resize() {
	if kind := d.between(0, 2); kind > 0 {
		d.x = d.With("Resize", A{"mode": []string{"nearest", "linear"}[kind-1]}, d.x, "", d.Floats([]int{4}, 1, 1, 2, 2))
		d.shape[2], d.shape[3] = 2*d.shape[2], 2*d.shape[3]
		return
	}
	d.shape[2], d.shape[3] = d.between(1, 20), d.between(1, 20)
	d.x = d.With("Resize", nearest, d.x, "", "", d.With("Concat", A{"axis": 0}, d.With("Shape", A{"end": 2}, d.x), d.Ints(d.shape[2:]...)))
}
