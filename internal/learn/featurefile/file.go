// Package featurefile reads a teacher that is a file: an .npy with a row of features for each image, and a text file with the images' names.
//
//	f, err := featurefile.Open(ctx, "features.npy")
//	p, err := f.Pair(paths)
//	row, ok := p.Row(i) // of paths[i]
//	features, err := f.Append(nil, row)
//
// Memory holds the names and a few bytes for each row. The features stay on disk.
package featurefile

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checksum"
	"pupil/storage/location"
	"pupil/storage/npy"
)

// File is a matrix of features whose rows have been checked. It is safe for concurrent use.
type File struct {
	Name   string // of the .npy, without its folder
	Width  int
	SHA256 string // of the .npy, in hex
	Digest string // of both files

	names  []string // by row
	faults []fault  // likewise
	header npy.Header

	// The rows are in scratch, or else at path. That file is not kept open, which on Windows would keep its folder from being moved.
	scratch *system.Scratch
	path    string
	info    os.FileInfo
}

const (
	maxNames  = 1 << 30 // bytes
	blockSize = 4 << 20 // values that are read at a time
	largest   = 1 << 16 // value that the loss can standardise
)

// NamesOf returns the name of the file of names that belongs to an .npy.
func NamesOf(name string) string { return strings.TrimSuffix(name, path.Ext(name)) + ".names.txt" }

// Locate returns the folder of the .npy at a path or URL, and the names of the two files in it. The error is storage.ErrNotFound if one is missing.
func Locate(ctx context.Context, address string) (folder storage.Bucket, files []string, err error) {
	place, err := location.FromPath(address)
	if err != nil {
		return nil, nil, err
	}
	parent, name, err := location.Split(place)
	if err != nil {
		return nil, nil, err
	}
	if folder, err = buckets.Open(ctx, parent); err != nil {
		return nil, nil, err
	}
	files = []string{name, NamesOf(name)}
	for i, advice := range []string{"check its path", "write the image of each row of " + name + " into it, one path a line"} {
		r, err := folder.Get(ctx, files[i], 0, 0)
		if errors.Is(err, storage.ErrNotFound) {
			return nil, nil, fmt.Errorf("%s/%s: %w; %s", folder.URL(), files[i], storage.ErrNotFound, advice)
		} else if err != nil {
			return nil, nil, err
		}
		r.Close()
	}
	return folder, files, nil
}

// Describe returns the name of the .npy at a path or URL, and the number of its columns. It reads only the header.
func Describe(ctx context.Context, address string) (name string, width int, err error) {
	folder, files, err := Locate(ctx, address)
	if err != nil {
		return "", 0, err
	}
	objects, err := folder.List(ctx, files[0])
	if err != nil {
		return "", 0, err
	}
	at := slices.IndexFunc(objects, func(o storage.Object) bool { return o.Key == files[0] })
	if at < 0 {
		return "", 0, fmt.Errorf("%s: %w", location.Redact(address), storage.ErrNotFound)
	}
	h, err := npy.ReadHeader(ranges{ctx, folder, files[0]}, objects[at].Size)
	if err != nil {
		return "", 0, fmt.Errorf("%s: %w", location.Redact(address), err)
	}
	return files[0], h.Columns, nil
}

// ranges reads an object with a request for each read.
type ranges struct {
	ctx    context.Context
	folder storage.Bucket
	key    string
}

func (r ranges) ReadAt(p []byte, offset int64) (int, error) {
	body, err := r.folder.Get(r.ctx, r.key, offset, int64(len(p)))
	if err != nil {
		return 0, err
	}
	defer body.Close()
	return io.ReadFull(body, p)
}

// Open hashes and checks the two files, given the path or URL of the .npy. One that is remote or in Fortran order is copied to a temporary file.
func Open(ctx context.Context, address string) (*File, error) {
	folder, files, err := Locate(ctx, address)
	if err != nil {
		return nil, err
	}
	f := &File{Name: files[0]}
	text, err := storage.ReadAll(ctx, folder, files[1], maxNames)
	if err != nil {
		return nil, err
	}
	if f.SHA256, err = f.fetch(ctx, folder); err != nil {
		return nil, fmt.Errorf("read %s: %w", location.Redact(address), err)
	}
	sums := map[string]string{files[0]: f.SHA256, files[1]: fmt.Sprintf("%x", sha256.Sum256(text))}
	if err := checksum.Check(ctx, folder, files, func(file string) (string, error) { return sums[file], nil }); err != nil {
		return nil, err
	}
	f.Digest = fmt.Sprintf("%x", sha256.Sum256([]byte(f.SHA256+sums[files[1]])))
	if err := f.load(ctx, text); err != nil {
		return nil, fmt.Errorf("%s: %w", location.Redact(address), err)
	}
	return f, nil
}

// fetch finds the .npy on this machine or brings it here, and returns its SHA-256.
func (f *File) fetch(ctx context.Context, folder storage.Bucket) (_ string, err error) {
	sum := sha256.New()
	to := io.Writer(sum)
	if u, _ := url.Parse(folder.URL()); u != nil && location.Local(folder.URL()) {
		f.path = system.FilePath(u.Path + "/" + f.Name)
		f.info, err = os.Stat(f.path)
	} else if f.scratch, err = system.NewScratch("pupil-features-*"); err == nil {
		to = io.MultiWriter(sum, f.scratch)
	}
	if err != nil {
		return "", err
	}
	r, err := folder.Get(ctx, f.Name, 0, -1)
	if err != nil {
		return "", err
	}
	defer r.Close()
	if _, err = storage.CopyBody(ctx, to, r, -1); err == nil && f.scratch != nil {
		f.info, err = f.scratch.Stat()
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}

// use calls read with the file that has the rows.
func (f *File) use(read func(io.ReaderAt) error) error {
	if f.scratch != nil {
		return read(f.scratch)
	}
	file, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer file.Close()
	if now, err := file.Stat(); err != nil || now.Size() != f.info.Size() || !now.ModTime().Equal(f.info.ModTime()) {
		return errors.Join(fmt.Errorf("%s has changed while it was in use; start again", f.path), err)
	}
	return read(file)
}

// load reads the header and the names, and checks the rows.
func (f *File) load(ctx context.Context, names []byte) error {
	return f.use(func(r io.ReaderAt) (err error) {
		if f.header, err = npy.ReadHeader(r, f.info.Size()); err != nil {
			return err
		}
		if f.Width = f.header.Columns; f.Width < 2 {
			return errors.New("it has one value for each image; save the features before the classifier, not a label or a score")
		}
		if err := f.setNames(names); err != nil {
			return err
		}
		if f.header.Fortran {
			return f.transpose(ctx, r)
		}
		return f.check(ctx, r, func([]float32) error { return nil })
	})
}

func (f *File) setNames(text []byte) error {
	rows := f.header.Rows
	for line := range strings.Lines(string(charset.Lines(text))) {
		if line = strings.TrimSpace(line); line != "" {
			f.names = append(f.names, line)
		}
	}
	advice := "write one line for each row, in the rows' order; if images were skipped, leave out their names too"
	switch len(f.names) {
	case rows:
		return nil
	case f.Width:
		advice = "its columns seem to be the images, so save its transpose"
	case rows + 1:
		advice = fmt.Sprintf("remove the first line, %.60q, if it is a heading; otherwise %s", f.names[0], advice)
	}
	return fmt.Errorf("it has %s, but %s has %s; %s", plural.Count(rows, "row"), NamesOf(f.Name), plural.Count(len(f.names), "name"), advice)
}

// transpose is check that also makes a copy in C order, from which a row takes one read.
func (f *File) transpose(ctx context.Context, r io.ReaderAt) error {
	copied, err := system.NewScratch("pupil-features-*")
	if err != nil {
		return err
	}
	data := npy.Encode(f.header.Rows, f.Width)
	size := int64(len(data)) + 4*int64(f.header.Rows)*int64(f.Width)
	err = f.check(ctx, r, func(block []float32) error {
		data = npy.Append(data, block)
		_, err := copied.Write(data)
		data = data[:0]
		return err
	})
	if err == nil {
		f.scratch = copied
		f.header, err = npy.ReadHeader(copied, size)
	}
	return err
}

// check notes the rows that cannot teach, and refuses a file whose other rows are all equal. It passes each block of rows to keep.
func (f *File) check(ctx context.Context, file io.ReaderAt, keep func(block []float32) error) error {
	r, rows := npy.Reader{Header: f.header, File: file}, f.header.Rows
	block := make([]float32, min(rows, blockSize/f.Width)*f.Width)
	var first []float32
	varied, usable := false, 0
	for len(f.faults) < rows {
		block = block[:min(len(block)/f.Width, rows-len(f.faults))*f.Width]
		if err := errors.Join(ctx.Err(), r.Read(block, len(f.faults))); err != nil {
			return err
		}
		for row := range slices.Chunk(block, f.Width) {
			fault := faultOf(row)
			if f.faults = append(f.faults, fault); fault != none {
				continue
			}
			if usable++; first == nil {
				first = slices.Clone(row)
			}
			varied = varied || !slices.Equal(row, first)
		}
		if err := keep(block); err != nil {
			return err
		}
	}
	if usable > 1 && !varied {
		return errors.New("all its rows are equal, so there is nothing to learn; check that each was computed from its own image")
	}
	return nil
}

func faultOf(row []float32) fault {
	var most uint32 // magnitudes are in the order of their bits
	for _, v := range row {
		most = max(most, math.Float32bits(v)&math.MaxInt32)
	}
	switch {
	case most > math.Float32bits(math.MaxFloat32):
		return notFinite
	case most > math.Float32bits(largest):
		return tooLarge
	case most == 0:
		return zeros
	}
	return none
}

// Append appends the features of some rows, [len(rows), Width].
func (f *File) Append(to []float32, rows ...int) ([]float32, error) {
	err := f.use(func(file io.ReaderAt) error {
		r := npy.Reader{Header: f.header, File: file}
		to = slices.Grow(to, len(rows)*f.Width)
		for _, row := range rows {
			to = to[:len(to)+f.Width]
			if err := r.Read(to[len(to)-f.Width:], row); err != nil {
				return fmt.Errorf("read row %d of %s: %w", row, f.Name, err)
			}
		}
		return nil
	})
	return to, err
}
