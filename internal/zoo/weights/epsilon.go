package weights

import (
	"math"
	"slices"
	"strings"

	"pupil/storage/safetensors"
)

// TensorsFor are the weights for a network whose batch norms have an epsilon: with another one than they were trained with their
// scales are multiplied by sqrt(variance + epsilon) / sqrt(variance + theirs), so that the norms compute the same.
func (m *Model) TensorsFor(epsilon float32) []safetensors.Tensor {
	if m.Epsilon == 0 || epsilon == 0 || m.Epsilon == epsilon {
		return m.Tensors
	}
	tensors := slices.Clone(m.Tensors)
	at := make(map[string]int, len(tensors))
	for i, t := range tensors {
		at[t.Name] = i
	}
	for name, i := range at {
		norm, ok := strings.CutSuffix(name, ".running_var")
		scale, found := at[norm+".weight"]
		if !ok || !found {
			continue
		}
		variance, err := tensors[i].Float32()
		values, err2 := tensors[scale].Float32()
		if err != nil || err2 != nil || len(values) != len(variance) {
			continue // the network says what is wrong with them
		}
		for c, v := range variance {
			values[c] = float32(float64(values[c]) * math.Sqrt((float64(v)+float64(epsilon))/(float64(v)+float64(m.Epsilon))))
		}
		tensors[scale] = safetensors.FromFloat32(norm+".weight", tensors[scale].Shape, values)
	}
	return tensors
}
