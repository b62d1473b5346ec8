package partition

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
)

// This file finds a model's classes under the other names that labels have for them.

// Renames has the class that each label stands for, where their names differ.
type Renames map[string]string

// ParseRenames reads items of the form LABEL=CLASS about the given labels.
func ParseRenames(items, given []string) (Renames, error) {
	r := Renames{}
	for _, item := range items {
		label, class, _ := strings.Cut(item, "=")
		if label, class = spelling.Class(strings.TrimSpace(label)), spelling.Class(strings.TrimSpace(class)); label == "" || class == "" || strings.Contains(class, "/") {
			return nil, fmt.Errorf("%.80q is not LABEL=CLASS, such as Feline=cat", item)
		} else if !slices.Contains(given, label) {
			return nil, fmt.Errorf("the images have no label %.80q, only %.200s", label, strings.Join(given, ", "))
		}
		r[label] = class
	}
	return r, nil
}

// Recognise adds the given labels that are aliases of an old class, or differ from one only in capitals or in what separates their words.
// It returns the old classes of each label that stands for several, and so cannot be renamed.
func (r Renames) Recognise(old, given []string, aliases []classname.Alias) (merged map[string][]string) {
	const code = 2 // letters, up to which names such as a and A may differ on purpose
	merged = map[string][]string{}
	for _, label := range given {
		if r[label] != "" || slices.Contains(old, label) {
			continue
		}
		var classes []string
		for _, a := range aliases {
			if i := classname.Index(old, a.Class); i >= 0 && spelling.Class(a.Label) == label && !slices.Contains(classes, old[i]) {
				classes = append(classes, old[i])
			}
		}
		switch i := classname.Index(old, label); {
		case i >= 0 && utf8.RuneCountInString(label) > code:
			r[label] = old[i]
		case len(classes) == 1:
			r[label] = classes[0]
		case len(classes) > 1:
			merged[label] = classes
		}
	}
	return merged
}

// Apply renames the classes of a source. Those that then have the same name become one.
func (r Renames) Apply(s *dataset.Source) {
	rename := func(class string) string { return cmp.Or(r[class], class) }
	if !slices.ContainsFunc(s.Classes, func(class string) bool { return rename(class) != class }) {
		return
	}
	s.Classes = slices.Clone(s.Classes) // which splits may share
	for i, class := range s.Classes {
		s.Classes[i] = rename(class)
	}
	for i, image := range s.Images {
		s.Images[i].Target = target.Renamed(image.Target, rename)
	}
	Relabel(s, subset.Without(s.Classes, nil))
}

// Respell gives a source's labels the names of the known classes that it recognises.
func Respell(s *dataset.Source, known []string) {
	r := Renames{}
	r.Recognise(known, s.Classes, s.Aliases)
	r.Apply(s)
}
