package student

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/job/learned"
	"pupil/storage/safetensors"
)

// Known is the set of images that a student or a head has learned from, by the first digits of their checksums (dataset.Sum). A head's set of a
// million images falsely contains one new image in 4,000. A student's keeps more digits.
type Known map[string]bool

// knownDigits are those of a sum that a Known keeps.
const knownDigits = 8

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
	return len(sum) >= knownDigits && k[sum[:knownDigits]] || len(sum) >= learned.Digits && k[sum[:learned.Digits]]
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

// Training is what a student learned from.
type Training struct {
	Images  Known            // with those of the students that it started from or was taught by
	Classes []string         // of its own images
	Train   *dataset.Dataset // these images themselves; nil: they are gone, or the student has left its run's folder
	Test    *dataset.Dataset // the held-out images of its job; nil: likewise, or there are none, or it has learned them too

	Incomplete bool // it has also learned images of which there is no record
}

// ErrNoTraining says that it is not known which images a student was trained on. Test for it with errors.Is.
var ErrNoTraining = errors.New("the student's training images are unknown")

// Training finds out which images a student was trained on. It returns ErrNoTraining if the student has no record of them, and they cannot be found
// from its run's folder either.
func (m *Model) Training(ctx context.Context) (*Training, error) {
	if m.Folder == nil || m.Config.Provenance == nil {
		return nil, fmt.Errorf("%w: its config.json does not name them", ErrNoTraining)
	}
	h, err := m.history(ctx)
	if err != nil {
		return nil, err
	}
	if len(h.Images) == 0 {
		return nil, fmt.Errorf("%w: it has no record of them, and is not in a run's folder that leads to them", ErrNoTraining)
	}
	t := &Training{Images: make(Known, len(h.Images)), Classes: h.Classes, Incomplete: h.Incomplete}
	for _, key := range h.Images {
		t.Images[fmt.Sprintf("%0*x", learned.Digits, key)] = true
	}
	p := learned.Provenance{Dataset: m.Config.Provenance.Dataset}
	_, record, err := learned.RunOf(ctx, m.Folder)
	if record == nil {
		return t, err
	}
	if t.Train, t.Test = learned.Datasets(ctx, record.Spec, p); m.refitted() || t.Train == nil {
		t.Test = nil
	}
	return t, nil
}

// history returns what the model's folder says it has learned.
func (m *Model) history(ctx context.Context) (learned.History, error) {
	if m.Folder == nil {
		return learned.History{}, nil
	}
	return learned.Read(ctx, m.Folder)
}
