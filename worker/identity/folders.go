package identity

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
)

// What can have become of an enrolled image.
const (
	Moved       = "moved"       // to another identity, or to the strangers
	Overwritten = "overwritten" // its file has another image now
	Deleted     = "deleted"     // its file is gone
)

// Removal is an entry that was removed because the folders have changed.
type Removal struct {
	Image    string `json:"image"`
	Identity string `json:"identity"`
	Reason   string `json:"reason"`
	To       string `json:"to,omitempty"` // the identity that a Moved image has now
}

func (r Removal) String() string {
	why := "was " + r.Reason
	if r.Reason == Moved {
		why = "now belongs to " + cmp.Or(r.To, "the strangers")
	}
	return plain.Text(fmt.Sprintf("removed from %s: %s, which %s", r.Identity, r.Image, why))
}

// sighting is an image that this enrolment has read.
type sighting struct {
	image    string
	identity string // "": it is a stranger's
	group    bool   // it has several faces
}

// entry tells a gallery's entries apart, wherever they are in the gallery.
type entry struct {
	identity string
	features gallery.Fingerprint
}

func entryOf(g *gallery.Gallery, i int) entry { return entry{g.Identities[i], g.Fingerprint(i)} }

// folders is what an enrolment knows about the user's files. A gallery has only the paths that were typed, perhaps in another working directory, so
// images are recognised by their features.
type folders struct {
	workdir string
	roots   map[string]bool      // the places of the inputs
	listed  map[string]bool      // the places of their images, read or not
	read    map[string]*sighting // by place
	found   map[gallery.Fingerprint][]*sighting
}

func newFolders(inputs []string) *folders {
	f := &folders{roots: map[string]bool{}, listed: map[string]bool{}, read: map[string]*sighting{}, found: map[gallery.Fingerprint][]*sighting{}}
	f.workdir, _ = os.Getwd() // without one, paths are compared as they are
	for _, input := range inputs {
		f.roots[f.place(input)] = true
	}
	return f
}

func isURL(name string) bool { return strings.Contains(name, "://") }

// place is the same for a path's relative and absolute spellings.
func (f *folders) place(name string) string {
	if address, _, _ := strings.Cut(name, "?"); isURL(address) || name == "-" {
		return strings.TrimSuffix(address, "/")
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(f.workdir, name)
	}
	return filepath.ToSlash(filepath.Clean(name))
}

func parent(place string) string { return place[:max(0, strings.LastIndexByte(place, '/'))] }

// rootOf is the input that a place is below, or "".
func (f *folders) rootOf(place string) string {
	for place = parent(place); place != "" && !f.roots[place]; {
		place = parent(place)
	}
	return place
}

// list records the names of the inputs' images.
func (f *folders) list(names []string) {
	for _, name := range names {
		f.listed[f.place(name)] = true
	}
}

// see records an image, whose features have a row for each face.
func (f *folders) see(r model.Result, identity string, width int) {
	seen := &sighting{image: r.Name, identity: identity, group: len(r.Faces) > 1}
	f.read[f.place(r.Name)] = seen
	for row := range slices.Chunk(r.Pooled, width) {
		key := gallery.FingerprintOf(row)
		f.found[key] = append(f.found[key], seen)
	}
}

// missing reports whether nothing is at a place. Of a bucket, only the inputs are known.
func (f *folders) missing(place string) bool {
	if f.rootOf(place) != "" && (f.listed[place] || f.read[place] != nil) {
		return false
	}
	if isURL(place) {
		return f.rootOf(place) != ""
	}
	_, err := os.Stat(place)
	return place == "-" || errors.Is(err, fs.ErrNotExist)
}

// recognised returns the entries' folders and the inputs that this enrolment has read again. A folder is recognised by any of its earlier images, and an
// input by a folder that has kept most of them. Any other may merely have the same name, or be one that is emptied after each enrolment.
func (f *folders) recognised(g *gallery.Gallery, added map[entry]bool, covered map[string]bool) map[string]bool {
	found, lost := map[string]int{}, map[string]int{}
	var unseen []string
	for i, image := range g.Images {
		key, place := entryOf(g, i), f.place(image)
		if again := f.found[key.features]; again == nil {
			unseen = append(unseen, place)
		} else if !added[key] && again[0].identity != "" && f.rootOf(f.place(again[0].image)) != "" {
			found[parent(place)]++
		}
	}
	for _, place := range unseen {
		if found[parent(place)] > 0 && f.missing(place) {
			lost[parent(place)]++
		}
	}
	same := map[string]bool{}
	for folder, n := range found {
		if same[folder] = true; n >= lost[folder] {
			same[f.rootOf(folder)] = true
			same[parent(folder)] = same[parent(folder)] || covered[parent(folder)]
		}
	}
	delete(same, "")
	return same
}

// covered returns the folders in which every subfolder has been read, as with people/*. An identity's folder that has left one of them counts as an input.
func (f *folders) covered() map[string]bool {
	read, covered := map[string]bool{}, map[string]bool{}
	for place := range f.read {
		read[parent(place)], covered[parent(parent(place))] = true, false
	}
	for folder := range covered {
		entries, err := os.ReadDir(folder)
		covered[folder] = err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
			return e.IsDir() && !strings.HasPrefix(e.Name(), ".") && !read[folder+"/"+e.Name()]
		})
	}
	return covered
}
