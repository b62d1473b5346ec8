package student

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"pupil/coordinator/wire"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/location"
	"pupil/storage/safetensors"
)

// Known is the set of images that a student or a head has learned from, by the first digits of their checksums (dataset.Sum). A set of a million
// images falsely contains one new image in 4,000.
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
func (k Known) Has(sum string) bool { return len(sum) >= knownDigits && k[sum[:knownDigits]] }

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
	Images  Known
	Classes []string         // of the images
	Train   *dataset.Dataset // the images themselves
	Test    *dataset.Dataset // the held-out images of its job; nil: there are none, or it has learned them too
}

// ErrNoTraining says that it is not known which images a student was trained on. Test for it with errors.Is.
var ErrNoTraining = errors.New("the student's training images are unknown")

// Training finds out which images a student was trained on. It returns ErrNoTraining if the student has left its run's folder, or the
// training images have moved.
func (m *Model) Training(ctx context.Context) (*Training, error) {
	unknown := func(format string, args ...any) (*Training, error) {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		return nil, fmt.Errorf("%w: %w", ErrNoTraining, fmt.Errorf(format, args...))
	}
	if m.Folder == nil || m.Config.Provenance == nil {
		return unknown("its config.json does not name them")
	}
	run, err := m.run(ctx)
	if err != nil {
		return unknown("%w", err)
	}
	data, err := storage.ReadAll(ctx, run, wire.RecordName, 16<<20)
	if err != nil {
		return unknown("it is not in its run's folder")
	}
	record, err := wire.DecodeRecord(data)
	if err != nil || record.Digest != m.Config.Provenance.Job {
		return unknown("it is in the folder of another run")
	}
	training, err := openData(ctx, record.Spec.Dataset.Train)
	if err != nil || training.Digest() != m.Config.Provenance.Dataset {
		return unknown("they are no longer in %s", location.Redact(record.Spec.Dataset.Train))
	}
	sums, err := training.Known(ctx)
	if err != nil {
		return unknown("%w", err)
	}
	t := &Training{Images: NewKnown(sums), Classes: training.Manifest().Classes, Train: training}
	if len(t.Images) == 0 {
		return unknown("their dataset was packed by an older version and has no image hashes")
	}
	if place := record.Spec.Dataset.Test; place != "" {
		if t.Test, err = openData(ctx, place); err != nil {
			t.Test = nil // what is not there any more measures nothing
		}
	}
	if m.refitted() {
		if t.Test == nil {
			return unknown("they are no longer in %s", location.Redact(record.Spec.Dataset.Test))
		}
		if sums, err = t.Test.Known(ctx); err != nil {
			return unknown("%w", err)
		}
		maps.Copy(t.Images, NewKnown(sums))
		t.Test = nil
	}
	return t, nil
}

func openData(ctx context.Context, url string) (*dataset.Dataset, error) {
	b, err := location.Open(ctx, url)
	if err != nil {
		return nil, err
	}
	return dataset.Open(ctx, b)
}
