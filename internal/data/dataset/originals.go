package dataset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/schema"
	"pupil/internal/data/imagefile"
	"pupil/storage"
)

// originalsKey is the object with the sums of the files from which smaller images were made. A dataset without such images has none, and
// older builds do not look for it.
const originalsKey = "originals.json"

// reducedKey is like it, and says which image each file became.
const reducedKey = "reduced.json"

// writeOriginals stores the sums of the files whose images are packed smaller, and those of a base, which may be nil.
func writeOriginals(ctx context.Context, dst storage.Bucket, images []Image, base *Dataset) error {
	sums, err := originalsOf(ctx, images)
	if err != nil {
		return err
	}
	reduced := map[string]string{}
	if base != nil {
		if reduced, err = base.Originals(ctx); err != nil {
			return err
		}
		sums = append(slices.Sorted(maps.Keys(reduced)), sums...)
	}
	maps.Copy(reduced, reducedOf(images))
	return storeOriginals(ctx, dst, sums, reduced)
}

// reducedOf maps the Sum of each larger file that has been read to that of its image.
func reducedOf(images []Image) map[string]string {
	reduced := map[string]string{}
	for _, m := range images {
		if o := m.reduced(); o != nil {
			reduced[o.sum] = o.small
		}
	}
	return reduced
}

func originalsOf(ctx context.Context, images []Image) (sums []string, err error) {
	for _, m := range images {
		sum, err := m.Original(ctx) // reads an image that an import before this one has packed
		if err != nil && !errors.Is(err, imagefile.ErrImage) {
			return nil, err
		}
		if sum != "" {
			sums = append(sums, sum)
		}
	}
	return sums, nil
}

func storeOriginals(ctx context.Context, dst storage.Bucket, sums []string, reduced map[string]string) error {
	if len(sums) == 0 {
		return nil
	}
	files, _ := json.Marshal(sums) // strings cannot fail
	if err := storage.WriteAll(ctx, dst, originalsKey, files); err != nil {
		return err
	}
	images, _ := json.Marshal(reduced)
	return storage.WriteAll(ctx, dst, reducedKey, images)
}

// Known returns what Sum gives for the images, and for the larger files that some were made from, in no order.
func (d *Dataset) Known(ctx context.Context) ([]string, error) {
	sums, err := d.Sums(ctx)
	if err != nil {
		return nil, err
	}
	var originals []string
	err = d.readRecord(ctx, originalsKey, &originals)
	return append(sums, originals...), err
}

// Originals maps the Sum of each larger file to that of the image that was made from it, or to "" if that was not recorded.
func (d *Dataset) Originals(ctx context.Context) (map[string]string, error) {
	var files []string
	var reduced map[string]string
	err := errors.Join(d.readRecord(ctx, originalsKey, &files), d.readRecord(ctx, reducedKey, &reduced))
	all := make(map[string]string, len(files))
	for _, sum := range files {
		all[sum] = reduced[sum]
	}
	return all, err
}

// readRecord decodes an object that a dataset need not have.
func (d *Dataset) readRecord(ctx context.Context, key string, into any) error {
	data, err := storage.ReadAll(ctx, d.bucket, key, maxIndex)
	if err == nil {
		err = schema.One(data, into)
	}
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return fmt.Errorf("%s in %s: %w", key, d.bucket.URL(), err)
	}
	return nil
}
