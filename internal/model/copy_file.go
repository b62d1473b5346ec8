package model

import (
	"context"
	"net/url"
	"path/filepath"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/location"
)

// CopyFile copies one of the files in the model's folder into another.
func (m *Model) CopyFile(ctx context.Context, to storage.Bucket, name string) error {
	if m.link(ctx, to, name) {
		return nil
	}
	r, err := m.Folder.Get(ctx, name, 0, -1)
	if err != nil {
		return err
	}
	defer r.Close()
	return to.Put(ctx, name, r, -1)
}

// link makes a hard link to weights in the hub's cache, if it can. Other files may be overwritten in place, by an editor or by the next epoch of a training.
func (m *Model) link(ctx context.Context, to storage.Bucket, name string) bool {
	snapshot, ok := m.Folder.(weights.Repository)
	u, err := url.Parse(to.URL())
	if !ok || err != nil || !location.Local(to.URL()) || filepath.Ext(name) != ".safetensors" {
		return false
	}
	from, _, err := snapshot.LocalFile(ctx, name)
	if err == nil {
		from, err = system.RealPath(from)
	}
	if err != nil {
		return false
	}
	made := filepath.Join(system.FilePath(u.Path), name)
	return disk.MkdirAll(filepath.Dir(made), 0o755) == nil && disk.Link(from, made) == nil
}

// IsAt reports whether the model's weights were read from an object.
func (m *Model) IsAt(b storage.Bucket, key string) bool {
	return m.source != nil && m.source.File == key && m.Folder.URL() == b.URL()
}
