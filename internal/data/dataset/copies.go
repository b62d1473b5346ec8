package dataset

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/data/duplicate"
	"pupil/storage"
)

// This file holds the records by which copies of a dataset's images are recognised. Older builds do not look for them.

const (
	// signaturesKey is the object with the signatures of the images that were surveyed before they were packed, one after the other.
	signaturesKey = "signatures.bin"

	// copiesKey is the object with the sums of held-out images that are copies of images which the dataset's student learns.
	copiesKey = "copies.json"
)

// records are the objects that a dataset may have besides its images.
var records = []string{originalsKey, reducedKey, reviewKey, signaturesKey, copiesKey}

// Signature returns what a survey has found, or nil.
func (m Image) Signature() (*duplicate.Signature, error) {
	if m.surveyed == nil {
		return nil, nil
	}
	r, err := m.surveyed.get(m.record)
	return &r.Signature, err
}

// writeSignatures stores those of some images, and those of a base, which may be nil.
func writeSignatures(ctx context.Context, dst storage.Bucket, images []Image, base *Dataset) (err error) {
	var all []duplicate.Signature
	if base != nil {
		if all, err = base.Signatures(ctx); err != nil {
			return err
		}
	}
	old := make(map[duplicate.Signature]bool, len(all))
	for _, v := range all {
		old[v] = true
	}
	data, _ := binary.Append(make([]byte, 0, (len(all)+len(images))*len(duplicate.Signature{})), binary.LittleEndian, all) // arrays cannot fail
	for _, m := range images {
		v, err := m.Signature()
		if err != nil {
			return err
		}
		if v != nil && !old[*v] {
			data, _ = binary.Append(data, binary.LittleEndian, v[:])
		}
	}
	if len(data) == 0 {
		return nil
	}
	return storage.WriteAll(ctx, dst, signaturesKey, data)
}

// Signatures returns those of the images, as far as they were recorded, in no order.
func (d *Dataset) Signatures(ctx context.Context) ([]duplicate.Signature, error) {
	data, err := storage.ReadAll(ctx, d.bucket, signaturesKey, maxIndex)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("%s in %s: %w", signaturesKey, d.bucket.URL(), err)
	}
	all := make([]duplicate.Signature, len(data)/len(duplicate.Signature{}))
	for i := range all {
		for k := range all[i] {
			all[i][k], data = int8(data[0]), data[1:]
		}
	}
	return all, nil
}

// WriteCopies stores what Dataset.Copies returns in a dataset's bucket.
func WriteCopies(ctx context.Context, b storage.Bucket, sums []string) error {
	if len(sums) == 0 {
		return nil
	}
	data, _ := json.Marshal(slices.Sorted(slices.Values(sums))) // strings cannot fail
	return storage.WriteAll(ctx, b, copiesKey, data)
}

// Copies returns the sums of other images that are known to be copies of what the dataset's student learns.
func (d *Dataset) Copies(ctx context.Context) (sums []string, err error) {
	err = d.readRecord(ctx, copiesKey, &sums)
	return sums, err
}
