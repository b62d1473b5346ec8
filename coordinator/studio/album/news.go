package album

import (
	"slices"
	"strconv"

	"pupil/coordinator/studio/sorter"
	"pupil/internal/base/subset"
)

// News is what has changed since Settings.Known, outside the test set.
type News struct {
	Images  int      `json:"images"`  // that were added
	Labels  int      `json:"labels"`  // of the other images, given or changed
	Classes []string `json:"classes"` // that have images, and that the student lacks
}

func (v view) isNew(f File) bool {
	sum := v.sumOf(f)
	_, known := v.settings.Known[sum]
	return v.settings.Known != nil && sum != 0 && !known
}

// Known returns that of the settings.
func (a *Album) Known() map[Sum]string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.settings.Known
}

// News takes the student's classes, each with the name that it has now.
func (a *Album) News(classes map[string]string) News {
	a.mu.Lock()
	defer a.mu.Unlock()
	news, named, kept := News{Classes: []string{}}, map[string]bool{}, map[Sum]bool{}
	for _, name := range classes {
		named[name] = true
	}
	for _, f := range a.pool().Files {
		sum := a.sumOf(f)
		if was, known := a.settings.Known[sum]; known && was != "" && f.label >= 0 {
			kept[sum] = kept[sum] || classes[was] == f.Class
		} else if a.view().isNew(f) {
			news.Images++
		}
		if f.label >= 0 && !named[f.Class] {
			named[f.Class], news.Classes = true, append(news.Classes, f.Class)
		}
	}
	for _, same := range kept {
		if !same {
			news.Labels++
		}
	}
	return news
}

// added shows the new images: the unsorted ones by their guesses, and then those with a label.
func (v view) added() []Section {
	files := v.pool().Without(func(f File) bool { return !v.isNew(f) })
	return append(v.guesses(files), v.classes(files.Without(func(f File) bool { return f.label < 0 }), "")...)
}

// oldOnes says which images were there at the last training. It returns nil if there was none.
func oldOnes(seen sample, known map[Sum]string) []bool {
	if known == nil {
		return nil
	}
	old := make([]bool, len(seen.sums))
	for i, sum := range seen.sums {
		_, old[i] = known[Sum(sum)]
	}
	return old
}

// groupApart gives the new images groups of their own. Among all images, those of a new class often share a group with an old one.
func groupApart(seen sample, members []sorter.Member, old []bool) []sorter.Member {
	added := subset.Where(len(old), func(i int) bool { return !old[i] })
	members = slices.Clone(members)
	for at, m := range sorter.Group(subset.Pick(seen.features, added)) {
		members[added[at]].Group = -1 - m.Group
	}
	return members
}

// novel shows the groups that fit no class.
func (v view) novel() []Section {
	c := collector{}
	for _, f := range v.pool().Files {
		if found := v.verdict(f); f.label < 0 && found.novel > 0 {
			found.addNovel(c, v.tile(f))
		}
	}
	return c.sections(byKey)
}

func (found verdict) addNovel(c collector, t Tile) {
	t.rank, t.Guess, t.Confidence = found.novel, "", 0
	c.add("group "+strconv.Itoa(found.novelGroup), "Fits no class", "", t)
}
