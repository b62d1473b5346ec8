// Package blockwise stores a transformer's large matrices in int8, at under a third of their size.
//
// Each run of 32 weights in a row shares a scale, which is its largest magnitude over 127. A matrix NAME of [rows, columns] becomes the tensor NAME in I8, and
// NAME.scales of [rows, columns / 32] in F32. Inference rounds in another basis, and so needs the weights as floats again. Short runs keep the error
// of storing them well below that of inference.
package blockwise

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"pupil/storage/safetensors"
)

const (
	// Metadata marks a file in this format, and its value is the version. Such a network also runs in int8.
	Metadata = "pupil.int8"
	version  = "1"

	ending = ".scales"
	run    = 32      // weights that share a scale
	least  = 1 << 12 // weights of a matrix that is worth rounding
)

// Share is about the size of a transformer's file in this format, over its size in float32.
const Share = 0.3

// rounds reports whether a tensor is stored in int8. Embeddings of positions, whose rounding would save little, are not.
func rounds(name string, shape []int) bool {
	return len(shape) == 2 && shape[0]*shape[1] >= least && shape[1]%run == 0 && strings.HasSuffix(name, "weight") && !strings.Contains(name, "pos")
}

// Saved returns the bytes that this format saves of a tensor in float32.
func Saved(name string, shape []int) int {
	if !rounds(name, shape) {
		return 0
	}
	return shape[0] * shape[1] / run * (3*run - 4)
}

// Pack rounds a file's large matrices, which must be finite.
func Pack(f *safetensors.File) error {
	for i, t := range f.Tensors {
		if !rounds(t.Name, t.Shape) {
			continue
		}
		values, err := t.View()
		if err != nil {
			return err
		}
		data, scales := make([]byte, 0, len(values)), make([]float32, 0, len(values)/run)
		for some := range slices.Chunk(values, run) {
			scale := max(slices.Max(some), -slices.Min(some), 1e-30) / math.MaxInt8
			for _, v := range some {
				data = append(data, byte(int8(math.Round(float64(v/scale)))))
			}
			scales = append(scales, scale)
		}
		f.Tensors[i].DType, f.Tensors[i].Data = safetensors.I8, data
		f.Tensors = append(f.Tensors, safetensors.FromFloat32(t.Name+ending, []int{t.Shape[0], t.Shape[1] / run}, scales))
	}
	metadata := map[string]string{Metadata: version}
	maps.Copy(metadata, f.Metadata)
	f.Metadata = metadata
	return nil
}

// Unpack turns a file's rounded matrices into float32. It reports whether the file was in this format, and leaves any other as it is.
func Unpack(f *safetensors.File) (packed bool, err error) {
	if v, marked := f.Metadata[Metadata]; !marked {
		return false, nil
	} else if v != version {
		return true, fmt.Errorf("its weights are in version %.20q of Pupil's int8, which is from a newer build; upgrade Pupil", v)
	}
	scales := map[string]safetensors.Tensor{}
	f.Tensors = slices.DeleteFunc(f.Tensors, func(t safetensors.Tensor) bool {
		name, is := strings.CutSuffix(t.Name, ending)
		if is {
			scales[name] = t
		}
		return is
	})
	for i, t := range f.Tensors {
		if t.DType != safetensors.I8 {
			continue
		}
		factors, err := scales[t.Name].View()
		if err != nil || len(factors)*run != len(t.Data) {
			return true, fmt.Errorf("tensor %.80q lacks a scale for each %d of its weights; copy the model again", t.Name, run)
		}
		values := make([]float32, len(t.Data))
		for k, b := range t.Data {
			values[k] = float32(int8(b)) * factors[k/run]
		}
		f.Tensors[i] = safetensors.FromFloat32(t.Name, t.Shape, values)
	}
	return true, nil
}
