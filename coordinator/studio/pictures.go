package studio

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/disk"
)

// Class is a folder of pictures.
type Class struct {
	Name     string `json:"name"`
	Pictures int    `json:"pictures"`
}

// Picture is one of a class. Its name has slashes where somebody has put folders into that of the class.
type Picture struct {
	Class string `json:"class"`
	Name  string `json:"name"`
}

// ErrMissing says that there is no such class or picture. Test for it with errors.Is.
var ErrMissing = errors.New("there is no such picture")

// Classes lists the classes by name.
func (p *Project) Classes() ([]Class, error) {
	entries, err := os.ReadDir(p.path(picturesFolder))
	if err != nil {
		return nil, err
	}
	out := []Class{}
	for _, e := range entries {
		if filetype.Leftover(e.Name()) || !isFolder(p.path(picturesFolder, e.Name())) {
			continue
		}
		names, err := p.Pictures(e.Name())
		if err != nil {
			return nil, err
		}
		out = append(out, Class{e.Name(), len(names)})
	}
	return out, nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func isThere(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Pictures lists the names of a class's pictures.
func (p *Project) Pictures(class string) ([]string, error) {
	folder, err := p.folder(class)
	if err != nil {
		return nil, err
	}
	root, err := filepath.EvalSymlinks(folder)
	if err != nil {
		return nil, missing(err)
	}
	var out []string
	err = filepath.WalkDir(root, func(at string, e fs.DirEntry, err error) error {
		if err != nil || at == root {
			return err
		}
		switch {
		case filetype.Leftover(e.Name()) && e.IsDir():
			return fs.SkipDir
		case e.IsDir() || filetype.Leftover(e.Name()):
		case pictured(e.Name()):
			below, err := filepath.Rel(root, at)
			if err != nil {
				return err
			}
			out = append(out, filepath.ToSlash(below))
		}
		return nil
	})
	return out, missing(err)
}

// missing makes a file that is not there an ErrMissing.
func missing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: it was moved, or taken away", ErrMissing)
	}
	return err
}

// folder is that of a class, which need not be there.
func (p *Project) folder(class string) (string, error) {
	if class == "" || class == "." || strings.ContainsAny(class, `/\`) || !filepath.IsLocal(class) {
		return "", fmt.Errorf("%w: %q is no class", ErrMissing, class)
	}
	return p.path(picturesFolder, class), nil
}

// file is that of a picture.
func (p *Project) file(picture Picture) (string, error) {
	folder, err := p.folder(picture.Class)
	if err != nil {
		return "", err
	}
	below := filepath.FromSlash(picture.Name)
	if !filepath.IsLocal(below) || filetype.Within(picture.Name) {
		return "", fmt.Errorf("%w: %q", ErrMissing, picture.Name)
	}
	return filepath.Join(folder, below), nil
}

// AddClass makes a class, and returns its name as it is written.
func (p *Project) AddClass(typed string) (string, error) {
	name, err := className(typed)
	if err != nil {
		return "", err
	}
	return name, disk.MkdirAll(p.path(picturesFolder, name), 0o755)
}

// RenameClass gives a class another name. Where there is one of that name, the two become one.
func (p *Project) RenameClass(class, typed string) (string, error) {
	from, err := p.folder(class)
	if err != nil {
		return "", err
	}
	name, err := className(typed)
	if err != nil || name == class {
		return name, err
	}
	to := p.path(picturesFolder, name)
	p.mu.Lock()
	old, err := os.Stat(from)
	if err != nil {
		p.mu.Unlock()
		return "", missing(err)
	}
	there, err := os.Stat(to)
	if errors.Is(err, fs.ErrNotExist) || err == nil && os.SameFile(old, there) { // the same letters, small and large
		defer p.mu.Unlock()
		return name, disk.Rename(from, to)
	}
	p.mu.Unlock()
	names, err := p.Pictures(class)
	if err != nil {
		return "", err
	}
	pictures := make([]Picture, len(names))
	for i, n := range names {
		pictures[i] = Picture{class, n}
	}
	if _, err := p.Move(pictures, name); err != nil {
		return "", err
	}
	return name, p.RemoveClass(class)
}

// RemoveClass takes a class out, with its pictures: they are kept among those that were removed.
func (p *Project) RemoveClass(class string) error {
	folder, err := p.folder(class)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if os.Remove(folder) == nil { // it was empty
		return nil
	}
	kept := p.path(removedFolder)
	if err := disk.MkdirAll(kept, 0o755); err != nil {
		return err
	}
	return missing(disk.Rename(folder, filepath.Join(kept, free(kept, class))))
}

// Move puts pictures into another class, or for "" takes them out: they are kept among those that were removed. It returns their new names.
func (p *Project) Move(pictures []Picture, class string) ([]string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	names := make([]string, len(pictures))
	for i, picture := range pictures {
		from, err := p.file(picture)
		if err != nil {
			return nil, err
		}
		to := p.path(removedFolder, picture.Class)
		if class != "" {
			if to, err = p.folder(class); err != nil {
				return nil, err
			}
		}
		if class == picture.Class {
			names[i] = picture.Name
			continue
		}
		if err := disk.MkdirAll(to, 0o755); err != nil {
			return nil, err
		}
		names[i] = free(to, pictureName(picture.Name))
		if err := disk.Rename(from, filepath.Join(to, names[i])); err != nil {
			return nil, missing(err)
		}
	}
	return names, nil
}

// free is a name that no file in a folder has.
func free(folder, name string) string {
	ending := path.Ext(name)
	for n, next := 2, name; ; n++ {
		if _, err := os.Lstat(filepath.Join(folder, next)); err != nil {
			return next
		}
		next = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ending), n, ending)
	}
}

// markSize are the bytes at a file's beginning and end that its mark stands for.
const markSize = 1 << 20

// markOf tells files of the same size apart, also large ones, without reading all of them.
func markOf(r io.ReaderAt, size int64) (string, error) {
	h := sha256.New()
	for _, part := range [][2]int64{{0, min(size, markSize)}, {max(0, size-markSize), min(size, markSize)}} {
		if _, err := io.Copy(h, io.NewSectionReader(r, part[0], part[1])); err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// place finds the name for a picture that comes into a folder: one that has its content has come before.
func place(folder, name string, size int64, mark string) (free string, there bool, err error) {
	ending := path.Ext(name)
	for n, next := 2, name; ; n++ {
		f, err := os.Open(filepath.Join(folder, next))
		if errors.Is(err, fs.ErrNotExist) {
			return next, false, nil
		}
		if err != nil {
			return "", false, err
		}
		info, err := f.Stat()
		same := err == nil && info.Mode().IsRegular() && info.Size() == size
		if same {
			var have string
			have, err = markOf(f, size)
			same = have == mark
		}
		if err = errors.Join(err, f.Close()); err != nil || same {
			return next, same, err
		}
		next = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ending), n, ending)
	}
}

// sortNatural orders names as people do: 2.jpg before 10.jpg.
func sortNatural(names []string) {
	slices.SortFunc(names, func(a, b string) int {
		for a != "" && b != "" {
			x, y := digits(a), digits(b)
			if x > 0 && y > 0 {
				m, n := strings.TrimLeft(a[:x], "0"), strings.TrimLeft(b[:y], "0")
				if len(m) != len(n) {
					return len(m) - len(n)
				}
				if c := strings.Compare(m, n); c != 0 {
					return c
				}
				a, b = a[x:], b[y:]
				continue
			}
			if a[0] != b[0] {
				return int(a[0]) - int(b[0])
			}
			a, b = a[1:], b[1:]
		}
		return len(a) - len(b)
	})
}

// digits counts those at the beginning.
func digits(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789")) }
