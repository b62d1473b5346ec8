package pairing

import (
	"path"
	"slices"
	"strings"

	"pupil/internal/data/splitname"
)

type originKey struct {
	dir, near string
	file      bool
}

// origin is a folder of label files, or the folder that some entries name, with the images that it may be about.
type origin struct {
	*folder
	id         string // of its place
	file, bare bool   // bare entries name no folder at all
	literal    bool   // its entries name a folder that exists

	below      *scope // the images under the longest path that it begins with
	scope      *scope // those of them that agree best
	head, tail int    // elements of its place that agree, from the root and from the leaf
	exact      bool   // all do, and the images have no others
	strength   int
}

func (x *Index) newOrigin(key originKey) *origin {
	dir := path.Join(key.near, key.dir)
	if key.dir != "." && x.byPath[dir] == nil && x.byPath[key.dir] != nil {
		dir = key.dir // the entry has the whole path
	}
	o := &origin{folder: newFolder(dir), file: key.file, scope: x.all}
	o.id, o.bare = strings.Join(o.place, "/"), !key.file && key.dir == "." && len(o.place) == 0
	o.literal = !o.file && !o.bare && x.byPath[dir] != nil
	narrow := func(kind stepKind, depth int) bool {
		s := step{kind, depth}
		narrower := o.scope.narrow(s, o.key(s))
		if narrower != nil {
			o.scope = narrower
		}
		return narrower != nil
	}
	for o.head < len(o.place) && narrow(fromRoot, o.head) {
		o.head++
	}
	o.below = o.scope
	o.exact = o.head == len(o.place) && (!o.bare || x.byPath[dir] != nil) && narrow(fromRoot, o.head)
	for o.head+o.tail < len(o.place) && narrow(fromLeaf, o.tail) {
		o.tail++
	}
	if o.split != "" {
		narrow(bySplit, 0)
		if inSplit := o.below.narrow(step{kind: bySplit}, o.split); inSplit != nil {
			o.below = inSplit
		}
	}
	for depth := 0; (o.exact || !o.bare) && depth <= len(o.spelled) && narrow(asSpelled, depth); depth++ {
	}
	if o.strength = 2 * (o.head + o.tail); o.exact || x.root != "" && element(o.rest(o.folder), -1) == x.root {
		o.strength++
	}
	return o
}

// rest returns the elements of a place between those that agree.
func (o *origin) rest(f *folder) []string { return f.place[o.head:max(o.head, len(f.place)-o.tail)] }

// claims say which folders of images have labels of their own.
type claims struct {
	strongest map[*folder]int
	mirrored  map[*folder]bool
	mirrors   bool             // the labels' folders follow those of the images
	most      map[*scope]claim // filled as needed
}

// claim says how strongly labels claim the folders of a scope.
type claim struct {
	strongest int // the highest strength among all the folders
	mirrored  int // the highest among the folders that a folder of labels mirrors exactly
}

func claimsOf(origins map[originKey]*origin) *claims {
	strengths, exact := map[*scope]int{}, map[*scope]bool{}
	for _, o := range origins {
		if !o.bare {
			strengths[o.scope], exact[o.scope] = max(strengths[o.scope], o.strength), exact[o.scope] || o.exact
		}
	}
	c := &claims{strongest: map[*folder]int{}, mirrored: map[*folder]bool{}, most: map[*scope]claim{}}
	for s, strength := range strengths {
		c.mirrors = c.mirrors || exact[s] && len(s.folders[0].place) > 0
		for _, f := range s.folders {
			c.strongest[f], c.mirrored[f] = max(c.strongest[f], strength), c.mirrored[f] || exact[s]
		}
	}
	return c
}

func (c *claims) on(s *scope) claim {
	sum, known := c.most[s]
	if !known {
		for _, f := range s.folders {
			if sum.strongest = max(sum.strongest, c.strongest[f]); c.mirrored[f] {
				sum.mirrored = max(sum.mirrored, c.strongest[f])
			}
		}
		c.most[s] = sum
	}
	return sum
}

// sameSplit reports whether two names are words for one split, as val and valid are.
func sameSplit(a, b string) bool {
	return splitname.Word(a) != "" && splitname.Word(a) == splitname.Word(b)
}

// admits reports whether the origin's labels may go to a folder of its scope, or below it.
func (o *origin) admits(f *folder, c *claims) bool {
	ours, theirs := o.rest(o.folder), o.rest(f)
	if o.bare || len(ours)+len(theirs) == 0 {
		return true
	}
	if a, b := element(ours, -1), element(theirs, -1); a != b && withoutDigits(a) == withoutDigits(b) && a != withoutDigits(a) && b != withoutDigits(b) {
		return false // set1 and set2
	}
	if o.split != "" && f.split != "" && o.split != f.split {
		return false
	}
	if c.mirrors && len(ours) > 0 && len(theirs) > 0 && !slices.EqualFunc(ours, theirs, sameSplit) {
		return false
	}
	outranked := max(c.on(o.scope).strongest, c.on(o.below).mirrored) > o.strength
	named := func(element string) bool { return !splitname.Is(element) && !splitname.Unassigned(element) }
	if !slices.ContainsFunc(ours, named) || !slices.ContainsFunc(theirs, named) { // one path is a part of the other
		return !outranked || !o.file && !o.scope.namesRecur() // a table may mix the paths of several machines
	}
	return !outranked && !o.scope.namesRecur() && !(o.file && o.forLabels && f.forImages)
}
