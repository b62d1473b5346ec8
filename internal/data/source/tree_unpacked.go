package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/base/system"
	"pupil/storage/archive"
)

// unpacked is a tree that decompresses files into temporary ones, because a compressed tar file has no random access.
type unpacked struct {
	tree
	files map[string]*system.Scratch

	packed, grown int64 // the files' total size, compressed and unpacked
}

// unpack makes a temporary file of one that is compressed, or that is in a zip archive.
func (u *unpacked) unpack(ctx context.Context, name string) error {
	head, err := readHead(ctx, u.tree, &leaf{path: name, size: filetype.HeadSize})
	if err != nil {
		return err
	}
	if _, zipped := u.tree.(*archiveTree); !zipped && !archive.Compressed(head) {
		return nil
	}
	if err := u.count(ctx, name); err != nil {
		return err
	}
	return withContent(ctx, u.tree, name, func(content io.Reader) error { return u.keep(ctx, name, content) })
}

// keep copies the content of a file into a temporary one.
func (u *unpacked) keep(ctx context.Context, name string, content io.Reader) error {
	file, err := system.NewScratch("pupil-unpacked-*.tar")
	if err != nil {
		return err
	}
	if u.files == nil {
		u.files = map[string]*system.Scratch{}
	}
	u.files[name] = file
	n, err := io.Copy(file, whileAlive{ctx, content})
	if err != nil && !bounded.Refused(err) {
		return fmt.Errorf("unpack it into %s (set TMPDIR to use another folder): %w", os.TempDir(), err)
	}
	u.grown += n
	return cmp.Or(err, bounded.Growth(u.packed, u.grown))
}

// count adds a file to the compressed total. A zip archive counts only once for all its files.
func (u *unpacked) count(ctx context.Context, name string) (err error) {
	if z, zipped := u.tree.(*archiveTree); zipped {
		u.packed, err = z.within.size(ctx, z.name)
		return err
	}
	size, err := u.size(ctx, name)
	u.packed += size
	return err
}

// whileAlive stops a long copy when its context ends.
type whileAlive struct {
	ctx context.Context
	io.Reader
}

func (w whileAlive) Read(p []byte) (int, error) {
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	return w.Reader.Read(p)
}

func (u *unpacked) open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	file, ok := u.files[name]
	if !ok {
		return u.tree.open(ctx, name, offset, length)
	}
	if length < 0 {
		length = 1<<63 - 1 - offset
	}
	return io.NopCloser(io.NewSectionReader(file, offset, length)), nil
}

// Close removes the temporary files.
func (u *unpacked) Close() error {
	var errs []error
	for _, file := range u.files {
		errs = append(errs, file.Close())
	}
	u.files = nil
	return errors.Join(errs...)
}
