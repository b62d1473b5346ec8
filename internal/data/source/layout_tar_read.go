package source

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/data/imagefile"
)

// record is an image in a tar file, with the class from its sidecar entry.
type record struct {
	tar          string // of the tree
	name         string // of the entry
	offset, size int64
	stamp        string
	class        string // of a member of its sample
	classed      bool
}

func (r record) read(ctx context.Context, t tree) (_ []byte, err error) {
	in, err := t.open(ctx, r.tar, r.offset, r.size)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	data, err := imagefile.Packed.Read(in, r.size)
	if err == nil && int64(len(data)) < r.size {
		err = io.ErrUnexpectedEOF
	}
	switch {
	case bounded.Refused(err):
		return nil, imagefile.Unreadable(err)
	case err != nil:
		return nil, fmt.Errorf("read %s: %w", t.origin(r.tar), err)
	}
	return data, nil
}

// directory is what one tar file holds.
type directory struct {
	tar     string
	at      *counter
	records []record
	members members
	files   map[string]member // all regular files, except those in nested tar files
	nested  bool              // it has such
	from    tree              // that these are read from
	others  map[string]int    // entries that are no images, by ending
}

// readTar scans a whole tar file.
func readTar(ctx context.Context, u *unpacked, name string, others map[string]int) (_ *directory, err error) {
	if err := u.unpack(ctx, name); err != nil {
		return nil, err
	}
	in, err := u.open(ctx, name, 0, -1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	d := &directory{tar: name, at: &counter{r: in}, others: others, files: map[string]member{}, from: u}
	if err := d.read(ctx, d.at, ""); err != nil {
		return nil, err
	}
	d.records = d.members.assign(d.records, others)
	return d, nil
}

// read scans a tar file. A nested one counts as a folder of the same name.
func (d *directory) read(ctx context.Context, r io.Reader, folder string) error {
	archive := tar.NewReader(r)
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("it is not a tar file, or is truncated: %w", err)
		}
		if err := bounded.Name(h.Name); err != nil {
			return err
		}
		entry := path.Clean(strings.TrimPrefix(h.Name, "/"))
		if h.Typeflag != tar.TypeReg || filetype.Within(strings.TrimPrefix(entry, "../")) {
			continue
		}
		if err := d.take(ctx, archive, h, entry, folder); err != nil {
			return fmt.Errorf("%s: %w", h.Name, err)
		}
	}
}

// take looks at one entry.
func (d *directory) take(ctx context.Context, content io.Reader, h *tar.Header, entry, folder string) error {
	name, offset := entry, d.at.n
	if folder != "" && !strings.HasPrefix(entry, folder+"/") {
		name = folder + "/" + entry
	}
	if from, file, size := d.from, d.tar, h.Size; folder == "" {
		d.files[name] = member{size, fmt.Sprint(offset, size, h.ModTime.UnixNano()), func(ctx context.Context) (io.ReadCloser, error) {
			return from.open(ctx, file, offset, size)
		}, offset}
	}
	if place, stem, ok := classEnding(name); ok {
		if h.Size > maxMember {
			d.others[filetype.Ending(name)]++
			return nil
		}
		text, err := io.ReadAll(content)
		d.members.add(place, stem, text)
		return err
	}
	if folder == "" && strings.EqualFold(path.Ext(entry), ".tar") {
		d.nested = true
		return d.read(ctx, content, path.Base(tarStem(entry)))
	}
	image := isImage(name)
	if !image && filetype.Opaque(name) {
		head, err := io.ReadAll(io.LimitReader(content, filetype.HeadSize))
		if err != nil {
			return err
		}
		image = isContent(head)
	}
	if !image {
		d.others[filetype.Ending(name)]++
		return nil
	}
	d.records = append(d.records, record{
		tar: d.tar, name: name, offset: offset, size: h.Size, stamp: fmt.Sprint(offset, h.Size, h.ModTime.UnixNano(), h.Name),
	})
	return nil
}

// counter counts what was read: after tar.Reader's Next, the offset of the entry's content.
type counter struct {
	r io.Reader
	n int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

// Seek lets tar.Reader skip the entries' content in a local file. If it fails, tar.Reader reads through them instead.
func (c *counter) Seek(offset int64, whence int) (int64, error) {
	file, ok := c.r.(*os.File)
	if !ok {
		return 0, errors.ErrUnsupported
	}
	at, err := file.Seek(offset, whence)
	if err == nil {
		c.n = at
	}
	return at, err
}
