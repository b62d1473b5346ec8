package weights

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"pupil/internal/zoo/torchfile"
	"pupil/storage/safetensors"
)

// decode reads the weights, which may be cut in several files: then data is the index that transformers writes, with the file of
// each tensor.
func (m *Model) decode(ctx context.Context, data []byte, b *sidecars) (*safetensors.File, error) {
	var index struct {
		Files map[string]string `json:"weight_map"`
	}
	text := unmarked(data)
	if !bytes.HasPrefix(bytes.TrimLeft(text[:min(len(text), 512)], " \t\r\n"), []byte("{")) || json.Unmarshal(text, &index) != nil || len(index.Files) == 0 {
		m.Torch = torchfile.Is(data)
		return Decode(data)
	}
	whole, left := &safetensors.File{}, int64(maxWeights)
	for _, name := range slices.Compact(slices.Sorted(maps.Values(index.Files))) {
		if !fs.ValidPath(name) {
			return nil, fmt.Errorf("%w: it refers to tensors in %.80q, which is not in the same folder", ErrFormat, name)
		}
		part, err := m.readWeights(ctx, name, left)
		if err != nil {
			return nil, fmt.Errorf("the tensors in %s: %w", name, err)
		}
		left -= int64(len(part.data))
		f, err := Decode(part.data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		b.parts += part.sum + "  " + name + "\n"
		whole.Tensors = append(whole.Tensors, f.Tensors...)
	}
	return whole, nil
}
