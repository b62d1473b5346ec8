package album

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/system"
	"pupil/internal/data/heif"
)

// Unsorted is the folder of the images that have no label. `pupil init` takes it for the unlabelled set.
const Unsorted = "unlabelled"

// IsUnsorted reports whether a folder holds images without a label, in either spelling.
func IsUnsorted(folder string) bool {
	return strings.EqualFold(folder, Unsorted) || strings.EqualFold(folder, "unlabeled")
}

// IsImage reports whether a file may be an image, by its name.
func IsImage(name string) bool {
	return filetype.Picture(name) || filetype.Opaque(name) || heif.Named(name)
}

// Path is where an image is. Its name has slashes if the class has subfolders.
type Path struct {
	Class string `json:"class"`
	Name  string `json:"name"`
}

// File is an image in the folder.
type File struct {
	Path
	Size  int64
	stamp uint64 // changes with the content, and not with the class
	label int    // index of Listing.Classes; -1: unsorted
}

// Stamp is the same for the same content.
func (f File) Stamp() string { return strconv.FormatUint(f.stamp, 36) }

// Listing is the folder at one moment. It is immutable.
type Listing struct {
	Classes []string // without Unsorted
	Files   []File
}

// List reads a folder. What vanishes meanwhile is left out.
func List(folder string) (*Listing, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	l := &Listing{}
	for _, e := range entries {
		class, label := e.Name(), -1
		if info, err := os.Stat(filepath.Join(folder, class)); err != nil || !info.IsDir() || filetype.Leftover(class) {
			continue
		}
		if !IsUnsorted(class) {
			label, l.Classes = len(l.Classes), append(l.Classes, class)
		}
		err := Walk(filepath.Join(folder, class), func(name string, info fs.FileInfo) {
			path := Path{class, name}
			l.Files = append(l.Files, File{path, info.Size(), stampOf(path, info), label})
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return l, nil
}

// Walk visits the images of a class's folder, with their names below it. Like train, it follows links, unless they lead back to a folder above.
func Walk(folder string, visit func(name string, info fs.FileInfo)) error {
	info, err := os.Stat(folder)
	if err != nil {
		return err
	}
	return walk(folder, "", []fs.FileInfo{info}, visit)
}

// walk is Walk for a subfolder. above holds its ancestors, and lastly the subfolder itself.
func walk(folder, prefix string, above []fs.FileInfo, visit func(name string, info fs.FileInfo)) error {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if filetype.Leftover(e.Name()) || e.Type().IsRegular() && !IsImage(e.Name()) {
			continue
		}
		at := filepath.Join(folder, e.Name())
		info, err := os.Stat(at)
		if err != nil { // a link that leads nowhere is listed, and reported as unreadable
			info, err = e.Info()
		}
		switch {
		case err != nil:
		case !info.IsDir():
			if IsImage(e.Name()) && info.Mode().Type()&^fs.ModeSymlink == 0 { // reading a pipe would never end
				visit(prefix+e.Name(), info)
			}
		case !slices.ContainsFunc(above, func(a fs.FileInfo) bool { return os.SameFile(a, info) }):
			if err := walk(at, prefix+e.Name()+"/", append(slices.Clip(above), info), visit); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// stampOf identifies a file's content without reading it. Where the system does not number files, a moved one gets a new stamp, and is read once more.
func stampOf(path Path, info fs.FileInfo) uint64 {
	h, number := fnv.New64a(), system.FileNumber(info)
	var text []byte
	for _, v := range []uint64{number, uint64(info.Size()), uint64(info.ModTime().UnixNano())} {
		text = binary.LittleEndian.AppendUint64(text, v)
	}
	text = append(text, info.Name()...)
	if number == 0 {
		text = append(text, path.Class+"/"+path.Name...)
	}
	h.Write(text)
	return h.Sum64()
}

// Counts returns the number of images in each class, and of unsorted ones.
func (l *Listing) Counts() (classes []int, unsorted int) {
	counts := make([]int, len(l.Classes)+1)
	for _, f := range l.Files {
		counts[f.label+1]++
	}
	return counts[1:], counts[0]
}

// Without returns the listing without some of its files.
func (l *Listing) Without(drop func(File) bool) *Listing {
	return &Listing{Classes: l.Classes, Files: slices.DeleteFunc(slices.Clone(l.Files), drop)}
}

func (l *Listing) equal(other *Listing) bool {
	return slices.Equal(l.Classes, other.Classes) && slices.Equal(l.Files, other.Files)
}

// renamed returns the classes of an earlier listing whose folders have other names now, with these names.
func (l *Listing) renamed(before *Listing) map[string]string {
	was, renamed := map[uint64]string{}, map[string]string{}
	for _, f := range before.Files {
		if _, stays := slices.BinarySearch(l.Classes, f.Class); !stays && f.label >= 0 {
			was[f.stamp] = f.Class
		}
	}
	for _, f := range l.Files {
		if old, gone := was[f.stamp]; gone && f.label >= 0 && !slices.Contains(before.Classes, f.Class) {
			renamed[old] = f.Class
		}
	}
	return renamed
}

// Natural orders names as people do: 2.jpg before 10.jpg.
func Natural(a, b string) int {
	digits := func(s string) int { return len(s) - len(strings.TrimLeft(s, "0123456789")) }
	for a != "" && b != "" {
		if x, y := digits(a), digits(b); x > 0 && y > 0 {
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
}
