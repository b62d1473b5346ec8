package model

import (
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"pupil/storage/safetensors"
)

// Known is the set of images that a student or a head has learned from, by the first digits of their checksums (dataset.Sum). A head's set of a
// million images falsely contains one new image in 4,000. A student's keeps more digits.
type Known map[string]bool

// knownDigits are those of a sum that a head keeps, and HistoryDigits those that a student keeps.
const knownDigits, HistoryDigits = 8, 12

// NewKnown is a set of sums. Empty ones, of datasets that have none, are left out.
func NewKnown(sums []string) Known {
	k := make(Known, len(sums))
	for _, s := range sums {
		if len(s) >= knownDigits {
			k[s[:knownDigits]] = true
		}
	}
	return k
}

// Has says whether an image is in the set.
func (k Known) Has(sum string) bool {
	return len(sum) >= knownDigits && k[sum[:knownDigits]] || len(sum) >= HistoryDigits && k[sum[:HistoryDigits]]
}

// Count is how many of some images are in the set.
func (k Known) Count(sums []string) (n int) {
	for _, s := range sums {
		if k.Has(s) {
			n++
		}
	}
	return n
}

// tensor has 4 bytes of each image.
func (k Known) tensor(name string) (safetensors.Tensor, error) {
	t := safetensors.Tensor{Name: name, DType: safetensors.U32, Shape: []int{len(k)}}
	for _, s := range slices.Sorted(maps.Keys(k)) {
		sum, err := hex.DecodeString(s)
		if err != nil {
			return t, fmt.Errorf("image checksum %q: %w", s, err)
		}
		t.Data = append(t.Data, sum...)
	}
	return t, nil
}

func knownOf(t safetensors.Tensor) (Known, error) {
	if t.DType != safetensors.U32 || len(t.Shape) != 1 {
		return nil, fmt.Errorf("tensor %s is %s with shape %v, not a list of %s", t.Name, t.DType, t.Shape, safetensors.U32)
	}
	k := make(Known, t.Shape[0])
	for sum := range slices.Chunk(t.Data, knownDigits/2) {
		k[hex.EncodeToString(sum)] = true
	}
	return k, nil
}
