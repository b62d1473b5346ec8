package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/video"
	"pupil/storage/archive"
)

// archiveTree is a tree in an archive, which is in another tree. A folder that holds all others is the root.
type archiveTree struct {
	within tree
	name   string // of the archive
	root   string // the tree's root: empty, or ending in a slash
	named  bool   // root is a folder that a user has named
	file   string // set when the tree is one file in root
	files  map[string]member
}

// member is a file of an archive.
type member struct {
	size  int64
	stamp string // changes when the content does
	open  func(ctx context.Context) (io.ReadCloser, error)
	order int64 // files are listed by this, then by their paths
}

// newArchive makes a tree of files by their names. below is a folder or a file among them, "" for all.
func newArchive(t tree, name, below string, files map[string]member) *archiveTree {
	a := &archiveTree{within: t, name: name, files: files, named: below != ""}
	a.root = CommonRoot(slices.Collect(maps.Keys(files)))
	if _, ok := files[a.root+below]; ok {
		below, a.file = path.Split(below)
		below = strings.TrimSuffix(below, "/")
	}
	if below != "" {
		a.root += below + "/"
	}
	return a
}

// openZip reads the directory of an archive. below is a folder in it, "" for all.
func openZip(ctx context.Context, t tree, name, below string) (*archiveTree, error) {
	size, err := t.size(ctx, name)
	if err != nil {
		return nil, err
	}
	w := &window{ctx: ctx, tree: t, name: name, size: size}
	files, err := archive.Zip(w, size)
	if err != nil {
		return nil, err
	}
	if err := bounded.Growth(size, wanted(files)); err != nil {
		return nil, err
	}
	w.ctx, w.listed, w.piece = context.WithoutCancel(ctx), true, nil // the files' headers are read later, for other callers
	members, paths := map[string]member{}, make([]string, len(files))
	for i, f := range files {
		paths[i] = f.Name
	}
	for _, l := range layouts() {
		if l.rename != nil {
			l.rename(paths)
		}
	}
	for i, f := range files {
		if !filetype.Within(f.Name) {
			members[paths[i]] = member{size: f.Size, stamp: fmt.Sprint(f.Size, f.Sum), open: func(ctx context.Context) (io.ReadCloser, error) {
				return f.Open(func(offset, length int64) (io.ReadCloser, error) { return t.open(ctx, name, offset, length) })
			}}
		}
	}
	return newArchive(t, name, below, members), nil
}

// wanted returns how many bytes may be read from a zip archive: its tar files and clips, and the images within the size limit.
func wanted(files []archive.File) (size int64) {
	for _, f := range files {
		if IsTar(f.Name) || video.Named(f.Name) || f.Size <= imagefile.Packed.Bytes && (isImage(f.Name) || filetype.Opaque(f.Name)) {
			size = min(size+f.Size, 1<<62-1)
		}
	}
	return size
}

// CommonRoot returns the folder that wraps an archive's class folders, or "". For photos/cat/1.jpg and photos/dog/1.jpg it is "photos/".
func CommonRoot(names []string) string {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !isImage(name) && !IsTar(name) && !filetype.Opaque(name) })
	root := ""
	for len(names) > 0 {
		first, _, _ := strings.Cut(names[0][len(root):], "/")
		next := root + first + "/"
		folders := map[string]bool{}
		for _, name := range names {
			folder, _, inside := strings.Cut(strings.TrimPrefix(name, next), "/")
			if !strings.HasPrefix(name, next) || !inside {
				return root
			}
			folders[folder] = true
		}
		root = next
		if len(folders) > 1 {
			return root
		}
	}
	return ""
}

// widened moves the root up to include files other than images, unless the user chose the root.
func (z *archiveTree) widened() *archiveTree {
	wide := new(*z)
	for name := range z.files {
		for !z.named && !strings.HasPrefix(name, wide.root) {
			wide.root, _ = path.Split(strings.TrimSuffix(wide.root, "/"))
		}
	}
	return wide
}

func (z *archiveTree) single(context.Context) (string, bool, error) { return z.file, z.file != "", nil }

func (z *archiveTree) origin(name string) string {
	return path.Join(z.within.origin(z.name), z.root, name)
}

func (z *archiveTree) size(_ context.Context, name string) (int64, error) {
	return z.files[z.root+name].size, nil
}

func (z *archiveTree) list(context.Context) ([]leaf, []imagefile.Refusal, error) {
	var out []leaf
	for name, f := range z.files {
		if rest, ok := strings.CutPrefix(name, z.root); ok {
			out = append(out, leaf{path: rest, size: f.size})
		}
	}
	slices.SortFunc(out, func(a, b leaf) int {
		if first, second := z.files[z.root+a.path].order, z.files[z.root+b.path].order; first != second {
			return cmp.Compare(first, second)
		}
		return comparePaths(a.path, b.path)
	})
	return out, nil, nil
}

func (z *archiveTree) open(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	f, ok := z.files[z.root+name]
	if !ok {
		return nil, fmt.Errorf("there is no %s", z.origin(name))
	}
	content, err := f.open(ctx)
	if err != nil {
		return nil, imagefile.Unreadable(err)
	}
	if _, err := io.CopyN(io.Discard, content, offset); err != nil {
		return nil, errors.Join(imagefile.Unreadable(err), content.Close())
	}
	if length < 0 {
		return content, nil
	}
	return struct {
		io.Reader
		io.Closer
	}{io.LimitReader(content, length), content}, nil
}

func (z *archiveTree) read(ctx context.Context, name string, l bounded.Limit) (_ []byte, err error) {
	in, err := z.open(ctx, name, 0, -1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	data, err := l.Read(in, z.files[z.root+name].size)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return nil, imagefile.Unreadable(err)
	}
	return data, nil
}

// window gives random access to a file in a tree. It reads ahead while the archive's directory is being read. After that it is stateless, and safe for
// concurrent use.
type window struct {
	ctx    context.Context // io.ReaderAt has none
	tree   tree
	name   string
	size   int64
	listed bool
	from   int64
	piece  []byte
}

const windowSize = 1 << 20

func (w *window) ReadAt(p []byte, offset int64) (int, error) {
	if w.listed {
		piece, err := w.load(offset, int64(len(p)))
		return copy(p, piece), err
	}
	read := 0
	for read < len(p) {
		at := offset + int64(read)
		if at >= w.size {
			return read, io.EOF
		}
		if at < w.from || at >= w.from+int64(len(w.piece)) {
			piece, err := w.load(at, min(windowSize, w.size-at))
			if err != nil {
				return read, err
			}
			w.from, w.piece = at, piece
		}
		read += copy(p[read:], w.piece[at-w.from:])
	}
	return read, nil
}

func (w *window) load(at, length int64) ([]byte, error) {
	in, err := w.tree.open(w.ctx, w.name, at, length)
	if err != nil {
		return nil, err
	}
	piece := make([]byte, length)
	_, err = io.ReadFull(in, piece)
	return piece, cmp.Or(err, in.Close())
}
