// Package fileset writes objects that belong together, such as a model and the names of its classes.
package fileset

import (
	"context"
	"net/url"
	"path/filepath"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/storage"
	"pupil/storage/mem"
)

// Write stores the objects that fill writes. A folder gets all of them or none, as with disk.Together. Other buckets cannot rename, so they get one at a
// time.
func Write(ctx context.Context, to storage.Bucket, fill func(storage.Bucket) error) error {
	u, err := url.Parse(to.URL())
	if err != nil || u.Scheme != "file" {
		return fill(to)
	}
	staged := mem.New()
	if err := fill(staged); err != nil {
		return err
	}
	objects, err := staged.List(ctx, "")
	if err != nil {
		return err
	}
	return disk.Together(func(b *disk.Batch) error {
		for _, o := range objects {
			data, err := storage.ReadAll(ctx, staged, o.Key, o.Size)
			if err != nil {
				return err
			}
			path := filepath.Join(system.FilePath(u.Path), filepath.FromSlash(o.Key))
			if err := disk.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				return err
			}
			if err := b.Write(path, 0o644, disk.Bytes(data)); err != nil {
				return err
			}
		}
		return nil
	})
}
