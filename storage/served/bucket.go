package served

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"pupil/internal/base/system"
	"pupil/storage"
)

// Bucket is a storage.Bucket that a coordinator serves.
type Bucket struct {
	Sent func(bytes, size int64) // reports the progress of each Put; may be nil

	client *Client
	path   string
}

var (
	_ storage.Bucket  = (*Bucket)(nil)
	_ storage.Creator = (*Bucket)(nil)
)

// URL implements storage.Bucket.
func (b *Bucket) URL() string { return strings.TrimSuffix(b.client.Addresses[0], "/") + b.path }

// object returns the path of a key.
func (b *Bucket) object(key string) string { return (&url.URL{Path: b.path + "/" + key}).EscapedPath() }

func (b *Bucket) wrap(operation, key string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s/%s: %w", operation, b.URL(), key, err)
}

// Get implements storage.Bucket. The reader continues by itself when its connection breaks.
func (b *Bucket) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if err := cmp.Or(storage.ValidateKey(key), storage.CheckRange(offset, length)); err != nil {
		return nil, b.wrap("get", key, err)
	}
	d := &download{}
	if err := d.open(ctx, b, key, offset, length); err != nil {
		return nil, b.wrap("get", key, err)
	}
	if d.head.Len() == inMemory {
		d.sum, d.resume = sha256.New(), func(cause error) error { return b.wrap("read", key, d.reopen(ctx, b, key, offset, length, cause)) }
	}
	return d, nil
}

// List implements storage.Bucket.
func (b *Bucket) List(ctx context.Context, prefix string) ([]storage.Object, error) {
	var found []Object
	err := storage.ValidatePrefix(prefix)
	if err == nil {
		err = b.client.do(ctx, request{method: http.MethodGet, path: b.path + "?prefix=" + url.QueryEscape(prefix)}, decodeInto(&found))
	}
	var objects []storage.Object
	for _, o := range found {
		objects = append(objects, storage.Object(o))
	}
	return objects, b.wrap("list", prefix, err)
}

// Delete implements storage.Bucket.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	err := storage.ValidateKey(key)
	if err == nil {
		err = b.client.do(ctx, request{method: http.MethodDelete, path: b.object(key)}, discard)
	}
	return b.wrap("delete", key, err)
}

// Put implements storage.Bucket. It reads the body to its end before it sends anything, since the hash goes first.
func (b *Bucket) Put(ctx context.Context, key string, body io.Reader, size int64) error {
	return b.wrap("put", key, b.put(ctx, key, body, size, http.Header{}))
}

// Create implements storage.Creator.
func (b *Bucket) Create(ctx context.Context, key string, data []byte) error {
	return b.wrap("create", key, b.put(ctx, key, bytes.NewReader(data), int64(len(data)), http.Header{"If-None-Match": {"*"}}))
}

func (b *Bucket) put(ctx context.Context, key string, body io.Reader, size int64, header http.Header) error {
	if err := storage.ValidateKey(key); err != nil {
		return err
	}
	sum := sha256.New()
	to := io.Writer(sum)
	again, start, ok := rereadable(body)
	if !ok {
		spool, err := system.NewScratch("pupil-upload-*")
		if err != nil {
			return err
		}
		defer spool.Close()
		again, to = spool, io.MultiWriter(sum, spool)
	}
	size, err := storage.CopyBody(ctx, to, body, size)
	if err != nil {
		return err
	}
	header.Set(digestHeader, digestField(sum.Sum(nil)))
	r := request{method: http.MethodPut, path: b.object(key), header: header, body: io.NewSectionReader(again, start, size)}
	if b.Sent != nil {
		r.sent = func(bytes int64) { b.Sent(bytes, size) }
	}
	return b.client.do(ctx, r, discard)
}

// rereadable reports whether a body can be read again, and from where.
func rereadable(body io.Reader) (_ io.ReaderAt, start int64, ok bool) {
	switch body := body.(type) {
	case *bytes.Reader:
		return body, body.Size() - int64(body.Len()), true
	case *os.File:
		if start, err := body.Seek(0, io.SeekCurrent); err == nil {
			return body, start, true
		}
	}
	return nil, 0, false
}
