package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"sort"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/data/imagefile"
	"pupil/storage"
)

// objects is a tree in a bucket: those below base, or the object base itself.
type objects struct {
	bucket storage.Bucket
	base   string // may be empty
	file   string // set by single when the tree is one object

	listed []leaf // set by list
}

func (o *objects) single(ctx context.Context) (string, bool, error) {
	if o.base == "" {
		return o.file, o.file != "", nil
	}
	r, err := o.bucket.Get(ctx, o.base, 0, 0)
	if errors.Is(err, storage.ErrNotFound) {
		return "", false, nil
	}
	if err != nil {
		return "", false, err
	}
	o.file, o.base = o.base, ""
	return o.file, true, r.Close()
}

func (o *objects) size(ctx context.Context, name string) (int64, error) {
	found, err := o.bucket.List(ctx, o.key(name))
	if err != nil {
		return 0, err
	}
	for _, x := range found {
		if x.Key == o.key(name) {
			return x.Size, nil
		}
	}
	return 0, fmt.Errorf("%s: %w", o.origin(name), storage.ErrNotFound)
}

func (o *objects) key(name string) string { return path.Join(o.base, name) }

func (o *objects) origin(name string) string { return o.bucket.URL() + "/" + o.key(name) }

func (o *objects) open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	return o.bucket.Get(ctx, o.key(name), offset, length)
}

func (o *objects) read(ctx context.Context, name string, l bounded.Limit) (data []byte, err error) {
	var size int64
	if at, listed := sort.Find(len(o.listed), func(i int) int { return comparePaths(name, o.listed[i].path) }); listed {
		size = o.listed[at].size
	} else {
		size, err = o.size(ctx, name)
	}
	var in io.ReadCloser
	if err == nil {
		in, err = o.open(ctx, name, 0, -1)
	}
	if err == nil {
		data, err = l.Read(in, size)
		err = errors.Join(err, in.Close())
	}
	if bounded.Refused(err) || errors.Is(err, storage.ErrNotFound) {
		return nil, imagefile.Unreadable(err)
	}
	return data, err
}

func (o *objects) list(ctx context.Context) ([]leaf, []imagefile.Refusal, error) {
	found, err := remembered(ctx, o.origin(""), func() (listing, error) { return o.listAfresh(ctx) })
	o.listed = found.leaves
	return found.leaves, found.refused, err
}

func (o *objects) listAfresh(ctx context.Context) (listing, error) {
	prefix := o.base
	if prefix != "" {
		prefix += "/"
	}
	found, refused, err := o.listAll(ctx, prefix)
	if err != nil {
		return listing{}, err
	}
	out := make([]leaf, 0, len(found))
	for _, x := range found {
		name := strings.TrimPrefix(x.Key, prefix)
		if !filetype.Within(name) {
			out = append(out, leaf{path: name, size: x.Size, modified: x.Modified.UnixNano()})
		}
	}
	slices.SortFunc(out, func(a, b leaf) int { return comparePaths(a.path, b.path) })
	return listing{out, refused}, nil
}

// listAll lists objects. It refuses images whose keys are too long for a dataset, or contain // or a backslash.
func (o *objects) listAll(ctx context.Context, prefix string) ([]storage.Object, []imagefile.Refusal, error) {
	b, ok := o.bucket.(interface {
		ListAll(ctx context.Context, prefix string) (found []storage.Object, odd []string, err error)
	})
	if !ok {
		found, err := o.bucket.List(ctx, prefix)
		return found, nil, err
	}
	found, odd, err := b.ListAll(ctx, prefix)
	var refused []imagefile.Refusal
	for _, key := range odd {
		if isImage(key) {
			refused = append(refused, imagefile.Refusal{Origin: o.bucket.URL() + "/" + key, Reason: storage.ValidateKey(key).Error() + "; copy it to another key"})
		}
	}
	return found, refused, err
}
