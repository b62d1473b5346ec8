package served

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"hash"
	"io"
	"net/http"

	"pupil/storage"
)

// inMemory is how much of an object is buffered, so that a broken transfer of a small one can be repeated without its reader noticing.
const inMemory = 8 << 20

// download reads an object, or a range of it. Nothing names the object's version, so one that is read in several responses must have the right hash at the end.
type download struct {
	head bytes.Buffer // of the newest response
	body *receiving   // the rest of that
	left int64        // of both; negative: not known

	resume func(cause error) error // nil: it cannot
	done   int64                   // bytes that were read
	sum    hash.Hash               // of these
	want   string                  // what the coordinator says of it; "": the transfer has not broken
}

// open asks for some bytes. If the transfer has broken before, it is content with any that it gets.
func (d *download) open(ctx context.Context, b *Bucket, key string, offset, length int64) error {
	r := request{method: http.MethodGet, path: fmt.Sprintf("%s?offset=%d&length=%d", b.object(key), offset, length)}
	return b.client.do(ctx, r, func(body *receiving) error {
		d.head.Reset()
		if n, err := d.head.ReadFrom(io.LimitReader(body, inMemory)); err != nil && (n == 0 || d.want == "") {
			body.Close()
			return err
		}
		d.body, d.left = body, body.size
		return nil
	})
}

func (d *download) reopen(ctx context.Context, b *Bucket, key string, offset, length int64, cause error) error {
	_ = d.body.Close() // it is broken
	if d.want == "" {
		sum, err := b.sumOf(ctx, key, offset, length)
		if len(sum) != 2*sha256.Size {
			return cmp.Or(err, cause)
		}
		d.want = sum
	}
	if length >= 0 {
		length -= d.done
	}
	return d.open(ctx, b, key, offset+d.done, length)
}

// Read implements io.Reader.
func (d *download) Read(p []byte) (n int, err error) {
	if d.head.Len() > 0 {
		n, err = d.head.Read(p)
	} else {
		n, err = d.body.Read(p)
	}
	if d.done, d.left = d.done+int64(n), d.left-int64(n); d.resume == nil {
		return n, err
	}
	switch d.sum.Write(p[:n]); {
	case err == io.EOF && d.want != "" && d.want != fmt.Sprintf("%x", d.sum.Sum(nil)):
		return 0, fmt.Errorf("%w: the object was replaced while being read, and the connection broke", storage.ErrUnavailable)
	case err == nil || err == io.EOF:
		return n, err
	}
	return n, d.resume(err)
}

// Left implements storage.Sized.
func (d *download) Left() int64 { return d.left }

// Close implements io.Closer.
func (d *download) Close() error { return d.body.Close() }
