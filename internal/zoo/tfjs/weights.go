package tfjs

import (
	"encoding/binary"
	"fmt"

	"pupil/storage/safetensors"
)

// group are tensors that lie one after the other in some files, which are cut anywhere.
type group struct {
	Paths   []string `json:"paths"`
	Weights []entry  `json:"weights"`
}

type entry struct {
	Name         string        `json:"name"`
	Shape        []int         `json:"shape"`
	Type         string        `json:"dtype"`
	Quantization *quantization `json:"quantization"`
}

// quantization says that smaller numbers stand for a tensor's values: scale q + min, or half precision.
type quantization struct {
	Type  string  `json:"dtype"`
	Scale float64 `json:"scale"`
	Min   float64 `json:"min"`
}

// Sizes of elements in bytes, as they are and as numbers that stand for them.
var (
	sizes     = map[string]int{"float32": 4, "int32": 4, "bool": 1}
	quantized = map[string]int{"float16": 2, "uint16": 2, "uint8": 1}
)

// load reads a group's tensors.
func (m *Model) load(g group, read func(name string) ([]byte, error)) error {
	var data []byte
	for _, p := range g.Paths {
		name, err := siblingName(p)
		if err != nil {
			return err
		}
		part, err := read(name)
		if err != nil {
			return fmt.Errorf("the weights in %s: %w", name, err)
		}
		data = append(data, part...)
	}
	for _, e := range g.Weights {
		stored, size := e.Type, sizes[e.Type]
		if q := e.Quantization; q != nil {
			stored, size = q.Type, quantized[q.Type]
		}
		elements, err := safetensors.Tensor{Name: e.Name, Shape: e.Shape}.Len()
		if err != nil || size == 0 || elements == 0 {
			return fmt.Errorf("%w: the tensor %.80s is %v elements of the type %.20s", ErrFormat, e.Name, e.Shape, stored)
		}
		if elements > len(data)/size {
			return fmt.Errorf("%w: its weights end inside the tensor %.80s: a file is truncated, or belongs to another model", ErrFormat, e.Name)
		}
		if e.Type == "float32" {
			m.Weights[e.Name] = Weights{e.Shape, e.values(data[:elements*size])}
		}
		data = data[elements*size:]
	}
	if len(data) > 0 {
		return fmt.Errorf("%w: %d bytes are left over after its weights: a file belongs to another model", ErrFormat, len(data))
	}
	return nil
}

// values are those of a tensor of float32.
func (e entry) values(data []byte) []float32 {
	q := e.Quantization
	t := safetensors.Tensor{Name: e.Name, Shape: e.Shape, Data: data, DType: safetensors.F32}
	if q != nil && q.Type == "float16" {
		t.DType = safetensors.F16
	}
	if q == nil || q.Type == "float16" {
		v, _ := t.Float32() // which fails for a length that is not the shape's
		return v
	}
	v := make([]float32, len(data)/quantized[q.Type])
	for i := range v {
		x := float64(data[i])
		if q.Type == "uint16" {
			x = float64(binary.LittleEndian.Uint16(data[2*i:]))
		}
		v[i] = float32(float64(x*q.Scale) + q.Min)
	}
	return v
}
