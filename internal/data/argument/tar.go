package argument

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"sync"

	"pupil/internal/base/bounded"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/images"
	"pupil/storage/archive"
)

// openStdin takes one encoded image or a tar file of images, plain or compressed, as its first bytes show.
func openStdin(stdin io.Reader) (images.Part, error) {
	r := bufio.NewReader(stdin)
	head, err := r.Peek(tarBlock)
	switch {
	case len(head) == 0 && err == io.EOF:
		return images.Part{}, errors.New("standard input is empty; pipe an image or a tar file of images into it")
	case err != nil && err != io.EOF:
		return images.Part{}, fmt.Errorf("%s: %w", images.Stdin, err)
	case archive.Compressed(head) || looksLikeTar(head):
		return tarPart(images.Stdin, func(context.Context) (io.ReadCloser, error) { return io.NopCloser(r), nil }), nil
	}
	read := sync.OnceValues(func() ([]byte, error) { return imagefile.Shown.Read(r, -1) })
	return images.Part{Name: images.Stdin, Count: 1, All: func(context.Context) iter.Seq2[images.Item, error] {
		return func(yield func(images.Item, error) bool) {
			data, err := read()
			yield(images.Of("-", -1, data), err)
		}
	}}, nil
}

const tarBlock = 512

// looksLikeTar distinguishes POSIX and GNU tar files by their magic.
func looksLikeTar(head []byte) bool {
	return len(head) == tarBlock && bytes.HasPrefix(head[257:], []byte("ustar"))
}

// tarPart returns a part with the images of a tar file, unlabelled and in the file's order.
func tarPart(name string, open func(context.Context) (io.ReadCloser, error)) images.Part {
	return images.Part{Name: name, Count: -1, All: func(ctx context.Context) iter.Seq2[images.Item, error] {
		return func(yield func(images.Item, error) bool) {
			f, err := open(ctx)
			if err != nil {
				yield(images.Item{}, err)
				return
			}
			defer f.Close()
			n, err := entries(ctx, f, func(i images.Item) bool { return yield(i, nil) })
			if err == nil && n == 0 {
				err = images.ErrNone
			}
			if err != nil {
				yield(images.Item{}, err)
			}
		}
	}}
}

// entries gives a tar file's images to take until that is false, and counts them. It returns no error when take ended it.
func entries(ctx context.Context, f io.Reader, take func(images.Item) bool) (n int, err error) {
	r, err := archive.Unpack(f)
	if err != nil {
		return 0, err
	}
	t := tar.NewReader(r)
	for ctx.Err() == nil {
		h, err := t.Next()
		if err == io.EOF {
			return n, nil
		}
		if err != nil {
			return n, err
		}
		if h.Typeflag != tar.TypeReg || !IsImage(h.Name) {
			continue
		}
		if err := bounded.Name(h.Name); err != nil {
			return n, err
		}
		data, err := imagefile.Shown.Read(t, h.Size)
		if err != nil && !errors.Is(err, bounded.ErrHead) { // the next image comes after all of one that is too large
			return n, fmt.Errorf("%s: %w", h.Name, err)
		}
		n++
		if !take(images.Item{Name: h.Name, Label: -1, Load: func(context.Context) ([]byte, error) { return data, err }}) {
			return n, nil
		}
	}
	return n, context.Cause(ctx)
}
