// Package sidecar finds the files that belong to a photo or a clip, and writes keywords to its XMP sidecars.
package sidecar

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
	"pupil/internal/base/system"
	"pupil/internal/data/video"
)

var (
	rawEndings   = strings.Fields(".3fr .arw .cr2 .cr3 .crw .dng .erf .gpr .iiq .mrw .nef .nrw .orf .ori .pef .raf .raw .rw2 .rwl .sr2 .srf .srw .x3f")
	otherEndings = strings.Fields(".aae .acr .arp .dop .json .lrv .on1 .pp3 .srt .thm .txt .wav .xml .xmp")

	// version matches the sidecar of one of darktable's duplicates, such as x_01.jpg.xmp.
	version = regexp.MustCompile(`^(.+)_\d\d(\.[^.]+)\.xmp$`)
)

// IsRaw reports whether a name is that of a camera's raw file.
func IsRaw(name string) bool { return slices.Contains(rawEndings, filetype.Ending(name)) }

// IsXMP reports whether a name is that of an XMP sidecar.
func IsXMP(name string) bool { return filetype.Ending(name) == ".xmp" }

func accompanies(name string) bool {
	return IsRaw(name) || slices.Contains(otherEndings, filetype.Ending(name))
}

func isLivePhoto(path string, size int64) bool {
	if !video.Named(path) {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return video.IsLivePhoto(f, size)
}

// Stem is a name or path without its last extension.
func Stem(name string) string { return strings.TrimSuffix(name, filepath.Ext(name)) }

// Group is a photo or a clip, such as x.jpg, with the files that belong to it. Each is given by what follows the stem.
type Group struct {
	Stem   string   // with the folder
	Main   string   // .jpg
	Own    []string // .jpg.xmp
	Shared []string // .xmp, .CR2, .CR2.xmp, the video of a Live Photo
	Peers  []string // .png, .mov: they have groups of their own, with the same Shared files
}

// Path is that of the photo or clip.
func (g Group) Path() string { return g.Stem + g.Main }

// Companions are the Own and the Shared files.
func (g Group) Companions() []string { return slices.Concat(g.Own, g.Shared) }

// Index finds groups, and lists each folder only once. Its zero value is ready for use.
type Index struct {
	folders map[string]listing // by real path
}

// listing has the names of a folder's files, by their stems.
type listing map[string][]string

func (l listing) has(name string) bool { return slices.Contains(l[Stem(name)], name) }

func (l listing) add(name string) {
	key := Stem(name)
	if m := version.FindStringSubmatch(name); m != nil && !l.has(key) {
		key = m[1] + m[2]
	}
	if !slices.Contains(l[key], name) {
		l[key] = append(l[key], name)
	}
}

// spell returns a path with the name that the folder lists. macOS and Windows also open a file whose name is typed in another case.
func (l listing) spell(file string) string {
	folder, typed := filepath.Split(file)
	if l.has(typed) {
		return file
	}
	info, err := os.Stat(file)
	if err != nil {
		return file
	}
	for _, names := range l {
		for _, name := range names {
			if !strings.EqualFold(charset.Compose(name), charset.Compose(typed)) {
				continue
			}
			if listed, _ := os.Stat(folder + name); os.SameFile(listed, info) {
				return folder + name
			}
		}
	}
	return file
}

// around lists the folder of a file.
func (x *Index) around(file string) (listing, error) {
	folder, err := system.RealPath(filepath.Dir(file))
	if l, ok := x.folders[folder]; ok || err != nil {
		return l, err
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	l := listing{}
	for _, e := range entries { // sorted, so an image precedes its sidecar
		l.add(e.Name())
	}
	if x.folders == nil {
		x.folders = map[string]listing{}
	}
	x.folders[folder] = l
	return l, nil
}

// Add makes a new file known.
func (x *Index) Add(file string) error {
	l, err := x.around(file)
	if err == nil {
		l.add(filepath.Base(file))
	}
	return err
}

// Group returns the group of a file.
func (x *Index) Group(file string) (Group, error) {
	l, err := x.around(file)
	file = l.spell(file)
	g, stem := Group{Stem: Stem(file), Main: filepath.Ext(file)}, Stem(filepath.Base(file))
	named := func(suffix string) (companions, others []string) {
		for _, name := range l[stem+suffix] {
			rest := name[len(stem):]
			switch info, err := os.Stat(g.Stem + rest); {
			case rest == g.Main || err != nil || !info.Mode().IsRegular():
			case accompanies(name) || !video.Named(file) && isLivePhoto(g.Stem+rest, info.Size()):
				companions = append(companions, rest)
			default:
				others = append(others, rest)
			}
		}
		return companions, others
	}
	if g.Shared, g.Peers = named(""); g.Main != "" {
		g.Own, _ = named(g.Main)
	}
	for _, suffix := range g.Shared {
		more, _ := named(suffix)
		g.Shared = append(g.Shared, more...)
	}
	return g, err
}
