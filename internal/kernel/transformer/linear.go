package transformer

import (
	"math"
	"slices"
)

// matrix is the left side of a product, in rows.
type matrix struct {
	values []float32
	stride int
	bias   []float32 // one for each row; may be nil
}

// from returns the part of a matrix that starts at a row and a column.
func (a matrix) from(row, column int) matrix {
	a.values = a.values[row*a.stride+column:]
	if a.bias != nil {
		a.bias = a.bias[row:]
	}
	return a
}

// linear is a prepared [Linear].
type linear struct {
	Linear
	bands []integers // its quantized columns, band at a time; nil: it computes in float32
	band  int
}

// project computes the layer's outputs from row on into y, from its inputs from column on in x. Past the first column, it adds to y. If the layer is
// quantized, x is what its quantizer returned.
func (l *linear) project(y, x strips, row, column int, s *scratch) {
	if l.bands != nil {
		multiplyIntegers(y, &l.bands[column/l.band], row, x, column > 0)
		return
	}
	multiply(y, matrix{l.Weight, l.In, l.Bias}.from(row, column), x, column > 0, s)
}

// input describes what quantized layers read: their quantizer is given x, and they should compute with x * scale + shift.
type input struct {
	scale, shift []float32
	mean         float32   // a guess of the mean of x
	sizes        []float32 // a guess of the mean square of each channel of x, up to a factor
	band         int       // how many channels are given at a time
}

// plainInput is an input of which nothing is known.
func plainInput(channels int) input {
	return input{scale: ones(channels), shift: make([]float32, channels), sizes: ones(channels), band: channels}
}

// reader is a layer that reads an input.
type reader struct {
	*linear
	weight float32   // how much its errors matter, compared with those of the other readers
	gain   []float32 // what its outputs are multiplied by
}

// quantize converts the layers that read an input to int8, and returns the input's quantizer.
func (in input) quantize(p Precision, readers ...reader) *quantizer {
	channels := len(in.scale)
	newQuantizer := func() *quantizer {
		return &quantizer{make([]float32, padded(channels)), make([]float32, padded(channels)), p == CoarseInt8 && in.band <= mostCoarse}
	}
	ofInputs, ofWeights, centre := newQuantizer(), newQuantizer(), make([]float32, channels)
	for c, f := range in.balance(readers) {
		ofInputs.factors[c], ofInputs.offsets[c] = f, -in.mean*f
		ofWeights.factors[c] = in.scale[c] / f / mixed
		centre[c] = float32(in.mean*in.scale[c]) + in.shift[c]
	}
	var s scratch
	for _, r := range readers {
		bias := r.at(centre, &s)
		r.band = in.band
		for from := 0; from < channels; from += in.band {
			r.bands = append(r.bands, ofWeights.quantize(&r.Linear, bias, from, min(from+in.band, channels), &s))
		}
	}
	return ofInputs
}

// at computes the layer's output for one token, in float32.
func (l *Linear) at(x []float32, s *scratch) []float32 {
	in, out := newStrips(&s.input, 1, l.In), newStrips(&s.output, 1, l.Out)
	in.load(x)
	multiply(out, matrix{l.Weight, l.In, l.Bias}, in, false, s)
	y := make([]float32, l.Out)
	for i := range y {
		y[i] = out.values[i*lanes]
	}
	return y
}

// balance returns the factor for each input channel that minimizes the product of the norms of inputs and weights, and with it the rounding error.
func (in input) balance(readers []reader) []float32 {
	squares := make([]float32, len(in.scale))
	for _, r := range readers {
		columns := r.columnSquares(r.gain)
		for c, scale := range in.scale {
			columns[c] *= scale * scale
		}
		for c, v := range relative(columns, 1e-6) {
			squares[c] += float32(r.weight * v)
		}
	}
	for c, size := range relative(slices.Clone(in.sizes), 0.0025) {
		squares[c] = float32(math.Sqrt(math.Sqrt(float64(squares[c] / size))))
	}
	return squares
}

// relative divides values by their mean, in place, and raises them to a floor.
func relative(v []float32, floor float32) []float32 {
	mean := float32(math.SmallestNonzeroFloat32)
	for _, x := range v {
		mean += x / float32(len(v))
	}
	for i, x := range v {
		v[i] = max(x/mean, floor)
	}
	return v
}

// columnSquares is the sum of squares of each column, with the rows multiplied by gain.
func (l *Linear) columnSquares(gain []float32) []float32 {
	sums := make([]float32, l.In)
	for row, g := range gain {
		for c, w := range l.Weight[row*l.In:][:len(sums)] {
			w *= g
			sums[c] += float32(w * w)
		}
	}
	return sums
}

// rowSquares is the sum of squares of each row, with the columns multiplied by scale.
func (l *Linear) rowSquares(scale []float32) []float32 {
	sums := make([]float32, l.Out)
	for row := range sums {
		var sum float32
		for c, w := range l.Weight[row*l.In:][:len(scale)] {
			w *= scale[c]
			sum += float32(w * w)
		}
		sums[row] = sum
	}
	return sums
}

func ones(n int) []float32 { return slices.Repeat([]float32{1}, n) }
