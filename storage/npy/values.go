package npy

import (
	"encoding/binary"
	"io"
	"math"
	"slices"
)

// Reader reads rows of a matrix as float32. It is for one goroutine.
type Reader struct {
	Header
	File io.ReaderAt

	bytes  []byte
	column []float32
}

// Read fills rows, [n, Columns], with those from the first on. A float64 beyond the range of float32 becomes an infinity. In Fortran order it reads
// once for each column, so ask for many rows at a time.
func (r *Reader) Read(rows []float32, first int) error {
	if !r.Fortran {
		return r.values(rows, int64(first)*int64(r.Columns))
	}
	n := len(rows) / r.Columns
	r.column = slices.Grow(r.column[:0], n)[:n]
	for c := range r.Columns {
		if err := r.values(r.column, int64(c)*int64(r.Rows)+int64(first)); err != nil {
			return err
		}
		for i, v := range r.column {
			rows[i*r.Columns+c] = v
		}
	}
	return nil
}

// values reads consecutive ones.
func (r *Reader) values(to []float32, first int64) error {
	r.bytes = slices.Grow(r.bytes[:0], len(to)*r.size)[:len(to)*r.size]
	data := r.bytes
	if n, err := r.File.ReadAt(data, r.offset+first*int64(r.size)); n < len(data) {
		return err
	}
	if r.bigEndian {
		for value := range slices.Chunk(data, r.size) {
			slices.Reverse(value)
		}
	}
	switch r.size {
	case 2:
		for i := range to {
			to[i] = fromHalf(binary.LittleEndian.Uint16(data[2*i:]))
		}
	case 4:
		for i := range to {
			to[i] = math.Float32frombits(binary.LittleEndian.Uint32(data[4*i:]))
		}
	default:
		for i := range to {
			to[i] = float32(math.Float64frombits(binary.LittleEndian.Uint64(data[8*i:])))
		}
	}
	return nil
}

// fromHalf converts IEEE 754 binary16 exactly. Unlike the kernel, it keeps NaNs and infinities.
func fromHalf(h uint16) float32 {
	const exponent = 0x7c00
	bits := uint32(h&0x8000)<<16 | uint32(h&0x7fff)<<13
	if h&exponent == exponent {
		return math.Float32frombits(bits | 0x7f800000)
	}
	return math.Float32frombits(bits) * 0x1p112 // the difference of the exponents' biases
}

// Append appends values as they follow the header that Encode returns.
func Append(to []byte, values []float32) []byte {
	to = slices.Grow(to, 4*len(values))
	for _, v := range values {
		to = binary.LittleEndian.AppendUint32(to, math.Float32bits(v))
	}
	return to
}
