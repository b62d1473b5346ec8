package feature

import (
	"encoding/binary"
	"math"
	"slices"

	"pupil/internal/kernel"
	"pupil/storage/safetensors"
)

// Layout is how the vectors of a Store are encoded.
type Layout struct {
	Width int
	Half  bool // as float16, for patch maps

	// Cells is the length of a map that follows the Width values of each vector. Maps are float16 and have packs of their own, so whoever needs
	// only the first part shares it with stores that have no maps.
	Cells int
}

// Round gives a vector the values that it has after being stored, so that no result depends on whether it was.
func (l Layout) Round(vector []float32) { l.decode(vector[:0], l.encode(nil, vector)) }

func (l Layout) bytes() int {
	if l.Half {
		return 2 * l.Width
	}
	return 4 * l.Width
}

func (l Layout) extension() string {
	if l.Half {
		return ".f16"
	}
	return ".f32"
}

func (l Layout) encode(to []byte, vector []float32) []byte {
	if l.Half {
		return append(to, safetensors.FromFloat32AsHalf("", nil, vector).Data...)
	}
	for _, v := range vector {
		to = binary.LittleEndian.AppendUint32(to, math.Float32bits(v))
	}
	return to
}

// decode appends the vector at the start of data.
func (l Layout) decode(to []float32, data []byte) []float32 {
	to = slices.Grow(to, l.Width)[:len(to)+l.Width]
	vector := to[len(to)-l.Width:]
	if l.Half {
		kernel.FromHalf(vector, data[:l.bytes()])
		return to
	}
	for i := range vector {
		vector[i] = math.Float32frombits(binary.LittleEndian.Uint32(data[4*i:]))
	}
	return to
}
