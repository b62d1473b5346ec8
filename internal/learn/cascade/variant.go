package cascade

import (
	"fmt"

	"pupil/internal/base/schema"
)

// The models that differ from a run's own only in how they run.
const (
	Quicker = "quicker" // Its quick student passes fewer images on than is safe for every class.
	Int8    = "int8"    // It computes in integers.
)

// VariantFile marks the folder of such a model.
const VariantFile = "variant.json"

// Variant is the content of the VariantFile.
type Variant struct {
	Version int    `json:"version"`
	Model   string `json:"model"`
	Rough   bool   `json:"rough,omitempty"` // An Int8 model computes as a quick student does, and not as any model does with --int8.
}

// DecodeVariant reads a VariantFile.
func DecodeVariant(data []byte) (v Variant, err error) {
	if err = schema.Decode(data, Version, &v); err == nil && v.Model != Quicker && v.Model != Int8 {
		err = fmt.Errorf("its model is %.40q, and must be %s or %s", v.Model, Quicker, Int8)
	}
	return v, err
}
