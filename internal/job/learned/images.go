package learned

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"pupil/internal/data/dataset"
	"pupil/internal/model"
)

// Digits is how much of an image's checksum (dataset.Sum) a set keeps. A set of a million images falsely contains one new image in 280 million.
const Digits = model.HistoryDigits

const keyBytes = Digits / 2

// Images is a set of images: the first Digits of their checksums, in rising order.
type Images []uint64

func key(sum string) (uint64, bool) {
	if len(sum) < Digits {
		return 0, false
	}
	k, err := strconv.ParseUint(sum[:Digits], 16, 64)
	return k, err == nil
}

// NewImages returns the set of some checksums. It leaves out empty ones, which unreadable images have.
func NewImages(sums []string) Images {
	var s Images
	for _, sum := range sums {
		if k, ok := key(sum); ok {
			s = append(s, k)
		}
	}
	return s.With(nil)
}

// With returns the union of two sets.
func (s Images) With(other Images) Images {
	all := slices.Concat(s, other)
	slices.Sort(all)
	return slices.Compact(all)
}

// Without returns the images that another set lacks.
func (s Images) Without(other Images) Images { return slices.DeleteFunc(slices.Clone(s), other.has) }

func (s Images) has(k uint64) bool {
	_, found := slices.BinarySearch(s, k)
	return found
}

// Has reports whether the image with a checksum is in the set.
func (s Images) Has(sum string) bool {
	k, ok := key(sum)
	return ok && s.has(k)
}

// Among returns the checksums of those images of a dataset, which may be nil, that are in the set or were reduced from a file that is.
func (s Images) Among(ctx context.Context, d *dataset.Dataset) (map[string]bool, error) {
	found := map[string]bool{}
	if d == nil || len(s) == 0 {
		return found, nil
	}
	sums, err := d.Sums(ctx)
	if err != nil {
		return nil, err
	}
	originals, err := d.Originals(ctx)
	reduced := map[string]bool{}
	for original, sum := range originals {
		reduced[sum] = reduced[sum] || s.Has(original)
	}
	for _, sum := range sums {
		if reduced[sum] || s.Has(sum) {
			found[sum] = true
		}
	}
	return found, err
}

// MarshalText returns the checksums as big-endian bytes in base64, which is 8 characters for each image.
func (s Images) MarshalText() ([]byte, error) {
	data := make([]byte, 0, keyBytes*len(s))
	for _, k := range s {
		data = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint16(data, uint16(k>>32)), uint32(k))
	}
	return base64.StdEncoding.AppendEncode(nil, data), nil
}

// UnmarshalText reads what MarshalText returns.
func (s *Images) UnmarshalText(text []byte) error {
	data, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil {
		return fmt.Errorf("images: %w", err)
	}
	if len(data)%keyBytes != 0 {
		return errors.New("images ends in the middle of a checksum")
	}
	all := make(Images, 0, len(data)/keyBytes)
	for b := range slices.Chunk(data, keyBytes) {
		k := uint64(binary.BigEndian.Uint16(b))<<32 | uint64(binary.BigEndian.Uint32(b[2:]))
		if len(all) > 0 && k <= all[len(all)-1] {
			return errors.New("the checksums in images are out of order")
		}
		all = append(all, k)
	}
	*s = all
	return nil
}
