package job

import (
	"context"
	"fmt"
	"path"

	"pupil/storage"
	"pupil/storage/buckets"
	place "pupil/storage/location"
)

// loadURL is Load for a file in a store. Its relative paths are in the same store.
func loadURL(address string, overrides []string) (*Spec, error) {
	ctx := context.Background()
	folder, name, err := place.Split(address)
	if err != nil {
		return nil, fmt.Errorf("load job: %w", err)
	}
	bucket, err := buckets.Open(ctx, folder)
	if err != nil {
		return nil, fmt.Errorf("load job: %w", err)
	}
	data, err := storage.ReadAll(ctx, bucket, name, maxBytes)
	if err != nil {
		return nil, fmt.Errorf("load job: %w", err)
	}
	s, err := Decode(data, place.Redact(address), overrides)
	if err != nil {
		return nil, err
	}
	s.resolve(func(string) bool { return false }, func(at string) string {
		if at == "" || isURL(at) || path.IsAbs(at) {
			return resolve(at, "/")
		}
		joined, _ := place.Join(folder, at) // Split has parsed it
		return joined
	})
	return s, nil
}
