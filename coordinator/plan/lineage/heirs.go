package lineage

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/data/partition"
	"pupil/internal/data/spelling"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Heirs has the classes that an old class has become, unless it is unchanged. A renamed class has one heir, and merged classes share theirs. A split class
// has several, among them itself if a part keeps the name.
type Heirs map[string][]string

// ParseHeirs reads items of the form OLD=NEW about some old classes.
func ParseHeirs(items, old []string) (Heirs, error) {
	h := Heirs{}
	for _, item := range items {
		class, heir, _ := strings.Cut(item, "=")
		if class, heir = spelling.Class(strings.TrimSpace(class)), spelling.Class(strings.TrimSpace(heir)); class == "" || heir == "" || strings.Contains(heir, "/") {
			return nil, fmt.Errorf("%.80q is not OLD=NEW; write a split like cat=Bengal,cat=Persian and a merge like cat=pet,dog=pet", item)
		} else if !slices.Contains(old, class) {
			return nil, fmt.Errorf("the student has no class %.80q, only %s", class, task.Some(old, 12))
		}
		h[class] = append(h[class], heir)
	}
	return h.Then(old, nil), nil
}

// Renaming returns the heirs of classes that only have new names.
func Renaming(names map[string]string) Heirs {
	h := Heirs{}
	for class, name := range names {
		h[class] = []string{name}
	}
	return h
}

// Of returns the present classes of an old one.
func (h Heirs) Of(class string) []string {
	if heirs := h[class]; heirs != nil {
		return heirs
	}
	return []string{class}
}

// Then returns the heirs of some old classes after a further change, which is about their present names.
func (h Heirs) Then(old []string, next Heirs) Heirs {
	both := Heirs{}
	for _, class := range old {
		var heirs []string
		for _, heir := range h.Of(class) {
			heirs = append(heirs, next.Of(heir)...)
		}
		if heirs = subset.Without(heirs, nil); !slices.Equal(heirs, []string{class}) {
			both[class] = heirs
		}
	}
	return both
}

// Dissolved reports whether a class is split, and no part keeps its name. Its images then need new labels.
func (h Heirs) Dissolved(class string) bool {
	return len(h[class]) > 1 && !slices.Contains(h[class], class)
}

// Renames returns the classes whose images all go to one heir.
func (h Heirs) Renames() partition.Renames {
	renames := partition.Renames{}
	for class, heirs := range h {
		if len(heirs) == 1 {
			renames[class] = heirs[0]
		}
	}
	return renames
}

// Merged returns the present classes that have images of several old ones.
func (h Heirs) Merged(old []string) (merged []string) {
	sources := map[string]int{}
	for _, class := range old {
		for _, heir := range h.Of(class) {
			if sources[heir]++; sources[heir] == 2 {
				merged = append(merged, heir)
			}
		}
	}
	return merged
}

// Divide tells the plain renames, after which a class is the same as before, from the splits and merges.
func (h Heirs) Divide(old []string) (plain map[string]string, others Heirs) {
	plain, others = map[string]string{}, Heirs{}
	merged := h.Merged(old)
	for _, class := range old {
		if heirs := h[class]; len(heirs) == 1 && !slices.Contains(merged, heirs[0]) && (!slices.Contains(old, heirs[0]) || len(h[heirs[0]]) == 1) {
			plain[class] = heirs[0]
		} else if heirs != nil {
			others[class] = heirs
		}
	}
	return plain, others
}

// Pairs returns the job's student.renamed, for the heirs that are among the new classes.
func (h Heirs) Pairs(old, classes []string) (pairs []string) {
	merged := h.Merged(old)
	for _, class := range old {
		for _, heir := range h.Of(class) {
			if slices.Contains(classes, heir) && (h[class] != nil || slices.Contains(merged, class)) {
				pairs = append(pairs, class+"="+heir)
			}
		}
	}
	return pairs
}

// Recalls gives each heir the highest recall of its old classes.
func (h Heirs) Recalls(old confidence.Recalls) confidence.Recalls {
	recalls := confidence.Recalls{}
	for class, recall := range old {
		for _, heir := range h.Of(class) {
			recalls[heir] = max(recalls[heir], recall)
		}
	}
	return recalls
}

// Tally counts what has become of the labelled images of a student.
type Tally struct {
	Before map[string]int    // its images of each class
	Moved  map[[2]string]int // those that are given again, by their old and their new label
	Given  map[string]int    // all given images of each label
}

// Heirs infers those of the old classes. whole says that the given images replace the old ones.
//
// A class has ended if none of the given images has its label, and nine in ten of its own come back under others. Any class can then be its heir. Otherwise
// only a new one can, since images that move between old classes are corrections. An heir takes over a tenth of the class's images, or is new and has most
// of its own from there.
func (t Tally) Heirs(old []string, whole bool) Heirs {
	h, labels := Heirs{}, slices.Sorted(maps.Keys(t.Given))
	for _, class := range old {
		all, back := t.Before[class], 0
		for _, label := range labels {
			back += t.Moved[[2]string{class, label}]
		}
		ended := t.Given[class] == 0 && 10*back >= 9*all
		heirs := slices.DeleteFunc(slices.Clone(labels), func(label string) bool {
			n := t.Moved[[2]string{class, label}]
			if slices.Contains(old, label) {
				return !ended || 10*n <= all
			}
			return 10*n <= all && 2*n <= t.Given[label]
		})
		if len(heirs) == 0 {
			continue
		}
		if h[class] = heirs; !ended && (!whole || t.Given[class] > 0) {
			h[class] = slices.Insert(heirs, 0, class)
		}
	}
	return h
}
