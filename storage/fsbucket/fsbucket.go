// Package fsbucket reads an fs.FS, such as the files that are embedded in a program, as a bucket.
package fsbucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"pupil/storage"
)

// Bucket is a storage.Bucket that cannot be written.
type Bucket struct{ FS fs.FS }

var _ storage.Bucket = Bucket{}

// URL implements storage.Bucket.
func (Bucket) URL() string { return "fs:" }

// Get implements storage.Bucket.
func (b Bucket) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if err := cmp.Or(ctx.Err(), storage.ValidateKey(key), storage.CheckRange(offset, length)); err != nil {
		return nil, b.wrap("get", key, err)
	}
	info, err := fs.Stat(b.FS, key)
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && info.IsDir():
		return nil, b.wrap("get", key, storage.ErrNotFound)
	case err != nil:
		return nil, b.wrap("get", key, err)
	case offset > info.Size():
		return nil, b.wrap("get", key, storage.Beyond(offset, info.Size()))
	case length < 0 || length > info.Size()-offset:
		length = info.Size() - offset
	}
	f, err := b.FS.Open(key)
	if err != nil {
		return nil, b.wrap("get", key, err)
	}
	if _, err := io.CopyN(io.Discard, f, offset); err != nil { // An fs.File need not be able to seek.
		return nil, b.wrap("get", key, errors.Join(err, f.Close()))
	}
	return &body{io.LimitedReader{R: f, N: length}, f}, nil
}

// body is a part of a file.
type body struct {
	io.LimitedReader
	io.Closer
}

// Left implements storage.Sized.
func (b *body) Left() int64 { return b.N }

// List implements storage.Bucket.
func (b Bucket) List(ctx context.Context, prefix string) (objects []storage.Object, err error) {
	err = fs.WalkDir(b.FS, ".", func(key string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasPrefix(key, prefix) {
			return cmp.Or(err, ctx.Err())
		}
		info, err := entry.Info()
		if err == nil {
			objects = append(objects, storage.Object{Key: key, Size: info.Size(), Modified: info.ModTime()})
		}
		return err
	})
	if err != nil {
		return nil, b.wrap("list", prefix, err)
	}
	slices.SortFunc(objects, func(a, b storage.Object) int { return strings.Compare(a.Key, b.Key) })
	return objects, nil
}

// Put always fails.
func (b Bucket) Put(_ context.Context, key string, _ io.Reader, _ int64) error {
	return b.wrap("put", key, errors.ErrUnsupported)
}

// Delete always fails.
func (b Bucket) Delete(_ context.Context, key string) error {
	return b.wrap("delete", key, errors.ErrUnsupported)
}

func (b Bucket) wrap(operation, key string, err error) error {
	return fmt.Errorf("%s %s/%s: %w", operation, b.URL(), key, err)
}
