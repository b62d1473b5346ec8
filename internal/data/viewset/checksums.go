package viewset

import (
	"context"
	"fmt"
	"strconv"

	"pupil/internal/data/dataset"
)

// Checksums returns those of a dataset's images, which are also the keys of their plain views.
func Checksums(ctx context.Context, d *dataset.Dataset) ([]uint64, error) {
	sums, err := d.Sums(ctx)
	if err != nil {
		return nil, err
	}
	keys := make([]uint64, len(sums))
	for image, sum := range sums {
		if sum == "" { // the index is of an early build
			_, data, err := d.Sample(ctx, image)
			if err != nil {
				return nil, err
			}
			sum = dataset.Sum(data)
		}
		if keys[image], err = strconv.ParseUint(sum, 16, 64); err != nil {
			return nil, fmt.Errorf("%w: the checksum of image %d: %w", dataset.ErrDamaged, image, err)
		}
	}
	return keys, nil
}
