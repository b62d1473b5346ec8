package transformer

import "sync"

// Convolutional networks such as EfficientNet and ConvNeXt have a transformer's activations and norms.

// Activate computes y = act(x). y may be x.
func Activate(act Activation, x, y []float32) {
	checkLen("y", y, len(x))
	copy(y, x)
	whole := len(x) / lanes * lanes
	if whole > 0 {
		activate(y[:whole], act)
	}
	if whole < len(x) {
		memory := spares.Get().(*[]float32)
		defer spares.Put(memory)
		last := grow(memory, lanes)
		clear(last[copy(last, y[whole:len(x)]):])
		activate(last, act)
		copy(y[whole:len(x)], last)
	}
}

var spares = sync.Pool{New: func() any { return new([]float32) }}

// ForwardPixels is Forward for many rows of few channels, whose sums it takes in float32. y may be x.
func (n Norm) ForwardPixels(x, y []float32) {
	width := len(n.Scale)
	n.check(width)
	checkLen("y", y, len(x))
	memory := spares.Get().(*[]float32)
	defer spares.Put(memory)
	m := newStrips(memory, 2, width)
	strip, last := m.some(0, 1), m.strip(1)
	for at := 0; at < len(x); at += lanes * width {
		n.load(strip, x[at:])
		if len(x)-at >= lanes*width {
			fromStrip(y[at:], strip.strip(0), width)
		} else {
			fromStrip(last, strip.strip(0), width)
			copy(y[at:len(x)], last)
		}
	}
}
