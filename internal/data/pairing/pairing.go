// Package pairing finds the image that each label is about, whatever the labels' format.
//
// Folders are paired first, and names within them. A folder of labels belongs to the folders of images whose paths agree best with its own, from the
// root and then from the leaf, without words such as "images" and "labels". So a label whose image is missing never goes to a namesake in another
// folder. Where no folder agrees, a name is enough if it is unique, and nothing shows that the folders hold different images.
package pairing

import (
	"iter"
	"path"
	"strings"
)

// Why a label has no image.
const (
	Missing   = -1 // no image has its name
	Several   = -2 // it fits more than one
	Elsewhere = -3 // the images of its name belong to other folders
)

// Label is a file that is named after its image, or an entry of a table or export that names one.
type Label struct {
	Path  string // with slashes: the file's own, or the name in the entry
	File  bool
	Near  string // the folder of the table or export, from which an entry's name may start
	Split string // of an entry; it decides between namesakes
}

// Index holds the images of a tree. It is not safe for concurrent use.
type Index struct {
	paths   []string
	folders []*folder // by image
	byPath  map[string]*folder
	all     *scope
	root    string // what the tree itself is called, as an element of a place
}

// New indexes images by their paths below root, which may be "".
func New(root string, images []string) *Index {
	x := &Index{paths: images, folders: make([]*folder, len(images)), byPath: map[string]*folder{}}
	x.all = &scope{paths: images}
	for i, image := range images {
		dir := path.Dir(image)
		f := x.byPath[dir]
		if f == nil {
			f = newFolder(dir)
			x.byPath[dir], x.all.folders = f, append(x.all.folders, f)
		}
		x.folders[i], f.images = f, append(f.images, i)
	}
	x.root = element(newFolder(root).place, -1)
	return x
}

// Namesakes counts the images that have a label's name, in whichever folder: 0, 1, or 2 for more.
func (x *Index) Namesakes(l Label) int {
	switch x.all.find(l) {
	case Missing:
		return 0
	case Several:
		return 2
	}
	return 1
}

// HasFolder reports whether images are in a folder of some name, either right in it or with that folder at the top.
func (x *Index) HasFolder(name string) bool {
	return name != "" && (x.all.narrow(step{kind: fromLeaf}, fold(name)) != nil || x.all.narrow(step{kind: fromRoot}, fold(name)) != nil)
}

// Pair returns the number of each label's image, or why it has none. Labels get the same image only if they are in the same place, as the rows for an
// image's tags are. Give it all labels of one kind at once, since each folder of labels rules out images for the others.
func (x *Index) Pair(labels iter.Seq[Label]) []int {
	var images []int
	var from []*origin
	origins := map[originKey]*origin{}
	for l := range labels {
		key := originKey{path.Dir(l.Path), l.Near, l.File}
		o := origins[key]
		if o == nil && !l.File && x.byPath[key.dir] == nil && x.Namesakes(l) == 0 { // a table may have millions of rows about other images
			images, from = append(images, Missing), append(from, nil)
			continue
		} else if o == nil {
			o = x.newOrigin(key)
			origins[key] = o
		}
		images, from = append(images, x.candidate(o, l)), append(from, o)
	}
	claims := claimsOf(origins)
	for k, i := range images {
		if i >= 0 && !from[k].admits(x.folders[i], claims) {
			images[k] = Elsewhere
		}
	}
	x.settleRivals(images, from)
	return images
}

// PairFiles is Pair for files that are named after their images.
func (x *Index) PairFiles(files []string) []int {
	return x.Pair(func(yield func(Label) bool) {
		for _, file := range files {
			if !yield(Label{Path: file, File: true}) {
				return
			}
		}
	})
}

// candidate looks for a label's name in the folders that agree best with its own.
func (x *Index) candidate(o *origin, l Label) int {
	find := func(s *scope) int {
		i := s.find(l)
		if l.Split == "" {
			return i
		}
		if inSplit := s.narrow(step{kind: bySplit}, l.Split); inSplit != nil && (i == Several || s.repeatsNamesOf(inSplit)) {
			i = inSplit.find(l)
		}
		return i
	}
	i := find(o.scope)
	if i == Missing && o.exact && !o.literal && !o.below.repeatsNamesOf(o.scope) { // one folder of labels may serve a whole tree
		i = find(o.below)
	}
	if i == Missing && x.Namesakes(l) > 0 || i == Several && !o.file && len(o.rest(o.folder)) > 0 {
		return Elsewhere
	}
	return i
}

// settleRivals gives an image that labels of several places want to the one that agrees best with it, or else to none. A place that often loses is
// about other images, and keeps none of those that only its names have matched.
func (x *Index) settleRivals(images []int, from []*origin) {
	best, tied := make([]*origin, len(x.paths)), make([]bool, len(x.paths))
	for k, i := range images {
		switch o := from[k]; {
		case i < 0:
		case best[i] == nil || o.strength > best[i].strength:
			best[i], tied[i] = o, false
		case o.strength == best[i].strength && o.id != best[i].id:
			tied[i] = true
		}
	}
	matched, lost := map[*origin]int{}, map[*origin]int{}
	for k, i := range images {
		if o := from[k]; i >= 0 {
			if matched[o]++; tied[i] || o.id != best[i].id {
				images[k] = Elsewhere
				lost[o]++
			}
		}
	}
	for k, o := range from {
		if images[k] >= 0 && (!o.exact || o.bare) && often(lost[o], matched[o]) {
			images[k] = Elsewhere
		}
	}
}

// often tells folders that are each numbered from 1 from those that share a name by chance.
func often(cases, all int) bool { return cases > 0 && 10*cases >= all }

// element returns an element of a path, counted from the end if i is negative, or "" if there is none.
func element(elements []string, i int) string {
	if i < 0 {
		i += len(elements)
	}
	if i < 0 || i >= len(elements) {
		return ""
	}
	return elements[i]
}

func withoutDigits(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= '0' && r <= '9' {
			return -1
		}
		return r
	}, name)
}
