package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/data/glob"
	"pupil/internal/data/imagefile"
)

// folder is a local tree. Symbolic links are followed unless they form a cycle.
type folder struct{ root, file string } // file is set when the tree is one file in root

func newFolder(root string) (*folder, error) {
	info, err := os.Stat(root)
	if folder, _ := glob.Split(filepath.ToSlash(root)); err != nil && strings.Contains(root, "*") {
		return nil, fmt.Errorf("%s is a pattern, which only the commands that use a model take; give the folder %s", root, cmp.Or(folder, "."))
	} else if err != nil {
		return nil, err
	}
	if info.IsDir() {
		return &folder{root: root}, nil
	}
	return &folder{filepath.Dir(root), filepath.Base(root)}, nil
}

func (f *folder) single(context.Context) (string, bool, error) { return f.file, f.file != "", nil }

func (f *folder) origin(name string) string { return filepath.Join(f.root, filepath.FromSlash(name)) }

func (f *folder) size(_ context.Context, name string) (int64, error) {
	info, err := os.Stat(f.origin(name))
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f *folder) open(_ context.Context, name string, offset, length int64) (io.ReadCloser, error) {
	file, err := os.Open(f.origin(name))
	if err != nil {
		return nil, err
	}
	if length < 0 {
		_, err := file.Seek(offset, io.SeekStart)
		return file, err
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(file, offset, length), file}, nil
}

func (f *folder) read(_ context.Context, name string, l bounded.Limit) ([]byte, error) {
	data, err := imagefile.ReadFile(f.origin(name), l)
	if err != nil {
		return nil, imagefile.Unreadable(bare(err))
	}
	return data, nil
}

// bare removes the path from an error, because the caller reports it.
func bare(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	return err
}

func (f *folder) list(ctx context.Context) ([]leaf, []imagefile.Refusal, error) {
	info, err := os.Stat(f.root)
	if err != nil {
		return nil, nil, err
	}
	w := &walk{folder: f}
	err = w.enter(ctx, "", []os.FileInfo{info})
	return w.leaves, w.refused, err
}

// walk is the state of one recursive listing.
type walk struct {
	folder  *folder
	leaves  []leaf
	refused []imagefile.Refusal
}

// enter lists a folder. above holds its ancestors, and lastly the folder itself.
func (w *walk) enter(ctx context.Context, prefix string, above []os.FileInfo) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	entries, err := sortedNames(w.folder.origin(prefix))
	if err != nil {
		if prefix == "" {
			return err
		}
		w.refuse(prefix, bare(err).Error())
		return nil
	}
	for _, name := range entries {
		if filetype.Leftover(name) {
			continue
		}
		if prefix != "" {
			name = prefix + "/" + name
		}
		info, err := os.Stat(w.folder.origin(name))
		switch {
		case err != nil:
			if isImage(name) || isLink(w.folder.origin(name)) {
				w.refuse(name, bare(err).Error())
			}
		case info.IsDir():
			if slices.ContainsFunc(above, func(a os.FileInfo) bool { return os.SameFile(a, info) }) {
				w.refuse(name, "the link points back to one of its parent folders")
			} else if err := w.enter(ctx, name, append(slices.Clone(above), info)); err != nil {
				return err
			}
		case info.Mode().IsRegular():
			w.leaves = append(w.leaves, leaf{path: name, size: info.Size(), modified: info.ModTime().UnixNano()})
		case isImage(name):
			w.refuse(name, "it is not a regular file")
		}
	}
	return nil
}

// sortedNames is os.ReadDir in a third of the memory.
func sortedNames(folder string) ([]string, error) {
	f, err := os.Open(folder)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := f.Readdirnames(0)
	slices.Sort(names)
	return names, err
}

func isLink(name string) bool {
	info, err := os.Lstat(name)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

func (w *walk) refuse(name, reason string) {
	w.refused = append(w.refused, imagefile.Refusal{Origin: w.folder.origin(name), Reason: reason})
}
