// Package encode writes a graph's tensors as the bytes of other programs' files, little-endian.
package encode

import (
	"encoding/binary"

	"pupil/internal/net/graph"
	"pupil/storage/safetensors"
)

// Names of a file's input and outputs.
const (
	Images        = "images"
	Features      = "features"
	Logits        = "logits"
	Probabilities = "probabilities"
	Scores        = "scores" // of tags

	// Of a cascade:
	TeacherImages = "teacher_images"
	AnsweredBy    = "answered_by"
)

// CascadeKey is in the metadata of a cascade's file, with the teacher's digest and the threshold as JSON.
const CascadeKey = "pupil.cascade"

// Float32 writes values as they are.
func Float32(values []float32) []byte { return safetensors.FromFloat32("", nil, values).Data }

// Float16 rounds values to the nearest; those that are too large become the largest.
func Float16(values []float32) []byte { return half(values).Data }

// AsFloat16 are the values that Float16 writes.
func AsFloat16(values []float32) []float32 {
	rounded, _ := half(values).Float32() // its type and shape are right
	return rounded
}

func half(values []float32) safetensors.Tensor {
	const largest = 65504
	finite := make([]float32, len(values))
	for i, v := range values {
		finite[i] = max(-largest, min(largest, v))
	}
	return safetensors.FromFloat32AsHalf("", []int{len(values)}, finite)
}

// Int8 writes integers of that range.
func Int8(values []float32) []byte {
	data := make([]byte, len(values))
	for i, v := range values {
		data[i] = byte(int8(v))
	}
	return data
}

// Int32 likewise.
func Int32[T float32 | int](values ...T) (data []byte) {
	for _, v := range values {
		data = binary.LittleEndian.AppendUint32(data, uint32(int32(v)))
	}
	return data
}

// Int64 is the bytes of indices and dimensions.
func Int64(values ...int) (data []byte) {
	for _, v := range values {
		data = binary.LittleEndian.AppendUint64(data, uint64(v))
	}
	return data
}

// OutputsFirst are an operation's filters, or numbers in their layout, as [K, R, S, C]. Depthwise ones stay [R, S, C].
func OutputsFirst(o graph.Op, values []float32) []float32 {
	if o.Type == graph.Depthwise {
		return values
	}
	out, k := make([]float32, len(values)), o.Weight.Shape[0]
	for i, v := range values {
		out[i%k*(len(values)/k)+i/k] = v
	}
	return out
}
