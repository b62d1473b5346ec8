package weights

import (
	"context"
	"strconv"

	"pupil/storage"
	"pupil/storage/safetensors"
)

// OriginFile lies beside the old student in the job folder of an update, and holds an Origin.
const OriginFile = "origin.safetensors"

// Origin is the weights that the first run of a student started from, with which an update can train afresh.
type Origin struct {
	Tensors []safetensors.Tensor // by Pupil's names; empty: the weights were random
	Epsilon float32              // as in Model
	Stock   bool                 // the default recipe was tuned for these weights
}

// ReadOrigin reads the OriginFile of a folder.
func ReadOrigin(ctx context.Context, folder storage.Bucket) (*Origin, error) {
	f, err := safetensors.Get(ctx, folder, OriginFile)
	if err != nil {
		return nil, err
	}
	epsilon, _ := strconv.ParseFloat(f.Metadata["epsilon"], 32) // 0 leaves the batch norms as they are
	return &Origin{Tensors: f.Tensors, Epsilon: float32(epsilon), Stock: f.Metadata["stock"] == "true"}, nil
}

// File returns the content of the OriginFile.
func (o *Origin) File() *safetensors.File {
	return &safetensors.File{
		Tensors:  o.Tensors,
		Metadata: map[string]string{"epsilon": strconv.FormatFloat(float64(o.Epsilon), 'g', -1, 32), "stock": strconv.FormatBool(o.Stock)},
	}
}

// TensorsFor is [Model.TensorsFor].
func (o *Origin) TensorsFor(epsilon float32) []safetensors.Tensor {
	return (&Model{Tensors: o.Tensors, Epsilon: o.Epsilon}).TensorsFor(epsilon)
}
