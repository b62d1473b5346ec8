// Package buckets opens a bucket by its URL. It is the only package that knows all kinds of buckets.
//
//	file:///abs/path     a folder (package dir); the first Put makes it
//	s3://bucket/prefix   an S3-compatible store (package s3, which has the parameters that may follow a '?')
package buckets

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"pupil/internal/base/system"
	"pupil/storage"
	"pupil/storage/dir"
	"pupil/storage/location"
	"pupil/storage/s3"
)

// ErrScheme says that a URL names no kind of bucket that this build supports.
var ErrScheme = errors.New("unsupported kind of storage")

// Open returns the bucket of a URL. What it needs in addition, such as the keys of a store, comes from the environment.
func Open(ctx context.Context, address string) (storage.Bucket, error) {
	b, err := open(ctx, address)
	if err != nil {
		return nil, fmt.Errorf("open storage %q: %w", location.Redact(address), err)
	}
	return b, nil
}

func open(ctx context.Context, address string) (storage.Bucket, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if b := location.Mounted(address); b != nil {
		return b, nil
	}
	u, err := location.Parse(address)
	if err != nil {
		return nil, err
	}
	switch u.Scheme {
	case "file":
		return openFile(u)
	case "s3":
		c, err := s3.Parse(u, os.Getenv)
		if err != nil {
			return nil, err
		}
		b, err := s3.Open(ctx, c)
		if err != nil {
			return nil, err
		}
		return store{b, u.RawQuery}, nil
	case "":
		return nil, errors.New("the URL has no scheme; for a folder, use file:///absolute/path")
	}
	return nil, fmt.Errorf("%w %q; supported: file:///absolute/path, s3://bucket/prefix", ErrScheme, u.Scheme+"://")
}

// store remembers the parameters that an S3 bucket was opened with.
type store struct {
	*s3.Bucket
	query string
}

// URL returns a URL that opens a bucket again. Unlike the bucket's own, it has the parameters, such as the endpoint.
func URL(b storage.Bucket) string {
	for inner := b; ; {
		switch x := inner.(type) {
		case interface{ Unwrap() storage.Bucket }:
			inner = x.Unwrap()
		case store:
			return strings.TrimSuffix(b.URL()+"?"+x.query, "?")
		default:
			return b.URL()
		}
	}
}

func openFile(u *url.URL) (storage.Bucket, error) {
	switch {
	case u.Host != "" && u.Host != "localhost":
		return nil, fmt.Errorf("%q is in the position of a host; for a folder, use file:///absolute/path, with three slashes",
			u.Host)
	case !strings.HasPrefix(u.Path, "/"):
		return nil, errors.New("the path is not absolute; for a folder, use file:///absolute/path")
	case u.RawQuery != "" || u.Fragment != "":
		return nil, errors.New("a folder's URL cannot contain '?' or '#'; write these characters as %3F and %23")
	}
	return dir.New(system.FilePath(u.Path))
}
