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
	"strings"

	"pupil/augment/filetype"
	"pupil/coordinator/studio/album"
)

// Class is a folder of images.
type Class struct {
	Name     string `json:"name"`
	Pictures int    `json:"pictures"`
}

// ErrMissing says that there is no such class or image. Test for it with errors.Is.
var ErrMissing = errors.New("there is no such image")

// Classes lists the classes by name.
func (p *Project) Classes() ([]Class, error) {
	listing, err := album.List(p.path(imagesFolder))
	if err != nil {
		return nil, err
	}
	return classesOf(listing), nil
}

func classesOf(listing *album.Listing) []Class {
	counts, _ := listing.Counts()
	classes := make([]Class, len(counts))
	for i, name := range listing.Classes {
		classes[i] = Class{name, counts[i]}
	}
	return classes
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func isThere(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Pictures lists the names of a class's images.
func (p *Project) Pictures(class string) ([]string, error) {
	folder, err := p.folder(class)
	if err != nil {
		return nil, err
	}
	var names []string
	err = album.Walk(folder, func(name string, _ fs.FileInfo) { names = append(names, name) })
	return names, missing(err)
}

// missing makes a file that is not there an ErrMissing.
func missing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: it was moved or deleted", ErrMissing)
	}
	return err
}

// folder is that of a class, which need not be there.
func (p *Project) folder(class string) (string, error) {
	if class == "" || class == "." || strings.ContainsAny(class, `/\`) || !filepath.IsLocal(class) {
		return "", fmt.Errorf("%w: %q is not a class", ErrMissing, class)
	}
	return p.path(imagesFolder, class), nil
}

// file is that of an image.
func (p *Project) file(image album.Path) (string, error) {
	folder, err := p.folder(image.Class)
	if err != nil {
		return "", err
	}
	below := filepath.FromSlash(image.Name)
	if !filepath.IsLocal(below) || filetype.Within(image.Name) {
		return "", fmt.Errorf("%w: %q", ErrMissing, image.Name)
	}
	return filepath.Join(folder, below), nil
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

// markOf distinguishes files of the same size, also large ones, without reading all of them.
func markOf(r io.ReaderAt, size int64) (string, error) {
	h := sha256.New()
	for _, part := range [][2]int64{{0, min(size, markSize)}, {max(0, size-markSize), min(size, markSize)}} {
		if _, err := io.Copy(h, io.NewSectionReader(r, part[0], part[1])); err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// place chooses a name for an image in a folder. If a file there has the same content, the image has arrived before. taken rules out further paths.
func place(folder, name string, size int64, mark string, taken func(path string) bool) (free string, there bool, err error) {
	ending := path.Ext(name)
	for n, next := 2, name; ; n++ {
		same, err := hasContent(filepath.Join(folder, next), size, mark)
		if absent := errors.Is(err, fs.ErrNotExist); absent && !taken(filepath.Join(folder, next)) {
			return next, false, nil
		} else if !absent && (err != nil || same) {
			return next, same, err
		}
		next = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ending), n, ending)
	}
}

func hasContent(path string, size int64, mark string) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() != size {
		return false, err
	}
	have, err := markOf(f, size)
	return have == mark, err
}
