package pairing

import (
	"path"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/charset"
)

// scope is some folders of images. Its narrower scopes and its tables of names are made when they are first needed.
type scope struct {
	paths    []string // of all images
	folders  []*folder
	narrower map[step]map[string]*scope
	names    [forms]map[string]int
	repeated [forms]int // names that several images have
	repeats  map[*scope]bool
}

// step is something in which folders differ.
type step struct {
	kind  stepKind
	depth int
}

type stepKind int

const (
	fromRoot  stepKind = iota // an element of the place
	fromLeaf                  // likewise
	asSpelled                 // an element of the path, from the leaf
	bySplit
)

func (f *folder) key(s step) string {
	switch s.kind {
	case fromRoot:
		return element(f.place, s.depth)
	case fromLeaf:
		return element(f.place, -1-s.depth)
	case asSpelled:
		return element(f.spelled, -1-s.depth)
	}
	return f.split
}

// narrow returns the folders that have a key, or nil if none has.
func (s *scope) narrow(by step, key string) *scope {
	groups := s.narrower[by]
	if groups != nil {
		return groups[key]
	}
	groups = map[string]*scope{}
	for _, f := range s.folders {
		g := groups[f.key(by)]
		if g == nil {
			g = &scope{paths: s.paths}
			groups[f.key(by)] = g
		}
		if g.folders = append(g.folders, f); len(g.folders) == len(s.folders) {
			groups[f.key(by)] = s
		}
	}
	if s.narrower == nil {
		s.narrower = map[step]map[string]*scope{}
	}
	s.narrower[by] = groups
	return groups[key]
}

// form is a way to write an image's name.
type form int

const (
	whole     form = iota // in lower case
	stem                  // and without its ending
	core                  // and without words such as _image
	wholeCase             // as it is
	stemCase
	forms
)

func fold(name string) string { return strings.ToLower(charset.Compose(charset.Escape(name))) }

func withoutEnding(name string) string {
	if filetype.Ending(name) == "" {
		return name
	}
	return strings.TrimSuffix(name, path.Ext(name))
}

func (w form) of(name string, in *folder) string {
	switch w {
	case whole:
		return fold(name)
	case stem:
		return withoutEnding(fold(name))
	case core:
		return imageCore(withoutEnding(fold(name)), in)
	case stemCase:
		return withoutEnding(name)
	}
	return name
}

func (s *scope) table(w form) map[string]int {
	if s.names[w] == nil {
		s.names[w] = map[string]int{}
		for _, f := range s.folders {
			for _, i := range f.images {
				name := w.of(path.Base(s.paths[i]), f)
				if other, taken := s.names[w][name]; taken && other != Several {
					s.names[w][name] = Several
					s.repeated[w]++
				} else if !taken {
					s.names[w][name] = i
				}
			}
		}
	}
	return s.names[w]
}

func (s *scope) lookUp(name string, among ...form) int {
	for _, w := range among {
		if i, ok := s.table(w)[name]; ok {
			return i
		}
	}
	return Missing
}

// find returns the image of a label's name, Several or Missing. The files 1.txt, 1.jpg.json and 1_mask.png all belong to 1.jpg.
func (s *scope) find(l Label) int {
	name := l.Path[strings.LastIndexByte(l.Path, '/')+1:]
	if l.File {
		name = withoutEnding(name)
	}
	folded := fold(name)
	switch i := s.lookUp(folded, whole, stem); {
	case i == Several:
		if i = s.lookUp(name, wholeCase, stemCase); i == Missing {
			return Several
		}
		return i
	case i >= 0 || !l.File:
		return i
	}
	if short, differs := labelCore(folded, l.Path); differs {
		return s.lookUp(short, whole, stem, core)
	}
	return Missing
}

// namesRecur reports whether the folders seem to be numbered each for itself.
func (s *scope) namesRecur() bool {
	all := len(s.table(whole))
	return often(s.repeated[whole], all)
}

// repeatsNamesOf reports whether the names in a part of the scope often recur in the rest.
func (s *scope) repeatsNamesOf(part *scope) bool {
	repeats, known := s.repeats[part]
	if known {
		return repeats
	}
	n := 0
	for name := range part.table(whole) {
		if s.table(whole)[name] == Several {
			n++
		}
	}
	if s.repeats == nil {
		s.repeats = map[*scope]bool{}
	}
	s.repeats[part] = often(n, len(part.table(whole)))
	return s.repeats[part]
}
