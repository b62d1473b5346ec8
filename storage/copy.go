package storage

import (
	"context"
	"fmt"
)

// Copy copies the objects whose keys begin with prefix from one bucket into another, under the same keys. One that is there already in the same size
// stays as it is, so that an interrupted copy continues. progress is given the bytes that are there, of how many.
func Copy(ctx context.Context, from, to Bucket, prefix string, progress func(done, total int64)) error {
	objects, err := from.List(ctx, prefix)
	if err != nil {
		return err
	}
	there, err := to.List(ctx, prefix)
	if err != nil {
		return err
	}
	sizes := make(map[string]int64, len(there))
	for _, o := range there {
		sizes[o.Key] = o.Size
	}
	var done, total int64
	for _, o := range objects {
		total += o.Size
	}
	for _, o := range objects {
		if size, ok := sizes[o.Key]; !ok || size != o.Size {
			if err := copyObject(ctx, from, to, o); err != nil {
				return fmt.Errorf("copy %s from %s: %w", o.Key, from.URL(), err)
			}
		}
		done += o.Size
		progress(done, total)
	}
	return nil
}

func copyObject(ctx context.Context, from, to Bucket, o Object) error {
	body, err := from.Get(ctx, o.Key, 0, -1)
	if err != nil {
		return err
	}
	defer body.Close()
	return to.Put(ctx, o.Key, body, o.Size)
}
