package source

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/splitname"
)

// Folder names with a special meaning. They count as classes only after further checks.
var (
	containerName  = regexp.MustCompile(`(?i)^(all|raw|jpe?g|png)?[ _-]?(images?|imgs?|pictures|photos|data|dataset|files|obj_\w+_data)$`)
	maskName       = regexp.MustCompile(`(?i)^(masks?|labels?|annotations?|ann|ground[ _-]?truths?|gt|segmentation\w*|trimaps)$`)
	unlabelledName = regexp.MustCompile(`(?i)unlabell?ed|predict|inference|^samples?$`)
	partName       = regexp.MustCompile(`(?i)^(\w+[ _-])?(fold|part|batch|split|shard|chunk|subset|images|data)[ _-]?\d+$`)
	seriesName     = regexp.MustCompile(`^((?i:video|vid|clip|session|day|week|cam|camera|site|take|run|trip|seq|set)[ _-]?\d+|` +
		`(19|20)\d\d([ ._-]?\d\d){0,2}|\d{3}[A-Z_]{5})$`)
)

func isBatch(name string) bool { return partName.MatchString(name) || seriesName.MatchString(name) }

// top is a folder right below the root of a view.
type top struct {
	name          string
	count, direct int      // images below it, and right in it
	folders       []string // in it, sorted
}

// nested reports whether a folder has no images of its own, but several folders that may be classes.
func (t top) nested() bool { return t.direct == 0 && len(t.folders) > 1 && !all(t.folders, isBatch) }

// split is as splitname.Of. CVAT and Datumaro put the images without a subset into default, and these are trained on.
func (t top) split() (split, rest string) {
	if splitname.Unassigned(t.name) {
		return splitname.Train, ""
	}
	return splitname.Of(t.name)
}

func all[T any](list []T, test func(T) bool) bool {
	return !slices.ContainsFunc(list, func(v T) bool { return !test(v) })
}

// tops lists the folders of a view by name, and counts the images that are in none.
func (c *contents) tops() (tops []top, loose int) {
	found := map[string]*top{}
	for _, p := range c.paths {
		name, rest, inside := strings.Cut(p, "/")
		if !inside {
			loose++
			continue
		}
		if found[name] == nil {
			found[name] = &top{name: name}
		}
		t := found[name]
		t.count++
		if folder, _, deeper := strings.Cut(rest, "/"); !deeper {
			t.direct++
		} else if n := len(t.folders); n == 0 || t.folders[n-1] != folder {
			t.folders = append(t.folders, folder)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		found[name].folders = slices.Compact(slices.Sorted(slices.Values(found[name].folders)))
		tops = append(tops, *found[name])
	}
	return tops, loose
}

func namesOf(tops []top) (names []string) {
	for _, t := range tops {
		names = append(names, t.name)
	}
	return names
}

// view returns a subset of the images under new paths. move gets a path's first folder and the remainder, and returns "" to drop the image.
func (c *contents) view(move func(folder, rest string) string) *contents {
	v := new(*c)
	v.paths, v.at = nil, nil
	for i, p := range c.paths {
		folder, rest, inside := strings.Cut(p, "/")
		if !inside {
			folder, rest = "", p
		}
		if moved := move(folder, rest); moved != "" {
			v.paths, v.at = append(v.paths, moved), append(v.at, c.at[i])
		}
	}
	return v
}

// below is the view of what is in some folders.
func (c *contents) below(folders ...string) *contents {
	wanted := map[string]bool{}
	for _, name := range folders {
		wanted[name] = true
	}
	v := c.view(func(folder, rest string) string {
		if wanted[folder] {
			return rest
		}
		return ""
	})
	v.folder = path.Join(c.folder, folders[0])
	return v
}

// leaveOut notes the images that no view has.
func (c *contents) leaveOut(tops []top, loose int, why string) {
	names := namesOf(tops)
	if loose > 0 {
		names = append(names, "the top folder")
	}
	for _, t := range tops {
		loose += t.count
	}
	if loose > 0 {
		c.note("left out: %s in %s, %s", plural.Count(loose, "image"), some(names), why)
	}
}

// unwrapped descends into wrapper folders, which hold all images but are not classes, and skips masks. known lists the known classes.
func (c *contents) unwrapped(known []string) *contents {
	for {
		tops, loose := c.tops()
		masks := slices.DeleteFunc(slices.Clone(tops), func(t top) bool { return !maskName.MatchString(t.name) })
		rest := slices.DeleteFunc(tops, func(t top) bool { return maskName.MatchString(t.name) })
		if loose > 0 || len(rest) != 1 || slices.Contains(known, rest[0].name) {
			return c
		}
		t := rest[0]
		container := containerName.MatchString(t.name) || splitname.Is(t.name) || t.name == path.Base(c.folder)
		wraps := t.direct == 0 && !all(t.folders, seriesName.MatchString)
		if !container && (len(masks) > 0 || !wraps) {
			return c
		}
		inner := c.below(t.name)
		if !container && len(t.folders) == 1 { // anna/holiday/1.jpg is still one class, anna
			inner.wrapper = path.Join(c.wrapper, t.name)
			inner = inner.unwrapped(known)
			if deeper, _ := inner.tops(); len(deeper) < 2 {
				return c
			}
			return inner
		}
		c.leaveOut(masks, 0, "which look like masks, but are not named after the images")
		c = inner
		c.wrapper = path.Join(c.wrapper, t.name)
	}
}

// arranged finds the splits of a folder, and in each the level at which classes may be.
func (c *contents) arranged(o Options) []*contents {
	if !o.divide || o.from == None {
		return []*contents{c}
	}
	c = c.unwrapped(nil)
	views := c.splitFolders()
	if views == nil {
		views = c.splitsInClasses()
	}
	if views == nil {
		views = []*contents{c}
	}
	for i, v := range views {
		if o.from == "" && o.Labels == "" {
			views[i] = v.withoutBatches()
		}
	}
	return views
}

// splitFolders finds train next to val or test, under such names as seg_train and Test Set too. Other folders are left out.
func (c *contents) splitFolders() (views []*contents) {
	tops, loose := c.tops()
	folders, others := map[string][]string{}, []top(nil)
	kind, train := trainFolder(tops)
	for _, t := range tops {
		if split, rest := t.split(); split != "" && (rest == kind || rest == "") {
			folders[split] = append(folders[split], t.name)
		} else {
			others = append(others, t)
		}
	}
	if train == nil || len(folders) < 2 && (kind != "" || !train.nested() || !all(namesOf(others), unlabelledName.MatchString)) {
		return nil // train may be a class, like bus and car
	}
	if len(others) > 0 && all(folders[splitname.Train], splitname.Unassigned) {
		return nil // classes, such as valid, invalid and unassigned
	}
	var known []string
	for _, split := range splitNames {
		if folders[split] != nil {
			v := c.below(folders[split]...)
			v.wrapper = ""
			v = v.unwrapped(known)
			v.split = split
			if split == splitname.Train {
				classes, _ := v.tops()
				known = namesOf(classes)
			}
			views = append(views, v)
		}
	}
	if len(known) == 0 && len(others) > 1 && all(others, func(t top) bool { return t.direct > 0 && !maskName.MatchString(t.name) }) {
		return nil // classes, of which some are named like splits
	}
	c.leaveOut(others, loose, "outside the splits")
	if last := views[len(views)-1]; len(known) == 1 && last.hasMoreThan(known[0]) {
		c.note("%s has only the class %s, as in datasets for anomaly detection; a classifier needs examples of each class, so the splits are merged",
			train.name, known[0])
		return []*contents{merged(views)}
	}
	if len(views) == 1 {
		views[0].split = ""
	}
	return views
}

// trainFolder returns the training folder and the rest of its name. It prefers one that has a counterpart.
func trainFolder(tops []top) (kind string, train *top) {
	held := map[string]bool{}
	for _, t := range tops {
		if split, rest := splitname.Of(t.name); split != "" && split != splitname.Train {
			held[rest] = true
		}
	}
	for i, t := range tops {
		if split, rest := t.split(); split == splitname.Train && (rest == "" || held[rest]) && (train == nil || len(rest) < len(kind)) {
			kind, train = rest, &tops[i]
		}
	}
	return kind, train
}

// hasMoreThan reports whether a view has the folder of a class, and others.
func (c *contents) hasMoreThan(class string) bool {
	tops, loose := c.tops()
	return loose == 0 && len(tops) > 1 && slices.Contains(namesOf(tops), class)
}

// merged is one view of the class folders of several splits.
func merged(views []*contents) *contents {
	m := new(*views[0])
	m.paths, m.at, m.split, m.folder, m.merged = nil, nil, "", "", true
	for _, v := range views {
		v = v.view(func(class, rest string) string { return path.Join(class, v.split, rest) })
		m.paths, m.at = append(m.paths, v.paths...), append(m.at, v.at...)
	}
	return m
}

// splitsInClasses finds cat/train and cat/test next to dog/train and dog/test.
func (c *contents) splitsInClasses() (views []*contents) {
	tops, loose := c.tops()
	if loose > 0 || !all(tops, func(t top) bool { return t.direct == 0 && all(t.folders, splitname.Is) }) ||
		slices.ContainsFunc(c.paths, func(p string) bool { return strings.Count(p, "/") > 2 }) {
		return nil
	}
	for _, split := range splitNames {
		v := c.view(func(class, rest string) string {
			folder, name, _ := strings.Cut(rest, "/")
			if found, _ := splitname.Of(folder); found == split {
				return class + "/" + name
			}
			return ""
		})
		v.split = split
		if len(v.paths) > 0 {
			views = append(views, v)
		}
	}
	if len(views) < 2 || views[0].split != splitname.Train {
		return nil
	}
	return views
}

// withoutBatches merges fold_0/cat and fold_1/cat into the class cat.
func (c *contents) withoutBatches() *contents {
	tops, loose := c.tops()
	if loose > 0 || !all(tops, func(t top) bool { return isBatch(t.name) && t.direct == 0 }) || !slices.ContainsFunc(tops, top.nested) {
		return c
	}
	v := c.view(func(batch, rest string) string {
		class, name, _ := strings.Cut(rest, "/")
		return path.Join(class, batch, name)
	})
	v.folder = path.Join(c.folder, some(namesOf(tops)))
	return v
}

// ErrNotClasses means that folders are unlikely to be meant as classes.
var ErrNotClasses = errors.New("use --labels folders to treat them as classes anyway, or --labels none for no classes")

// checkClassFolders returns ErrNotClasses for folders that are named like parts of a dataset, or that hold only further folders.
func (c *contents) checkClassFolders() error {
	tops, _ := c.tops()
	named := slices.DeleteFunc(slices.Clone(tops), func(t top) bool {
		return !splitname.Is(t.name) && !partName.MatchString(t.name) || strings.EqualFold(t.name, "train") && t.direct > 0
	})
	nested := slices.DeleteFunc(slices.Clone(tops), func(t top) bool { return !t.nested() || unlabelledName.MatchString(t.name) })
	switch {
	case c.merged:
	case len(nested) > 0:
		t := slices.MaxFunc(nested, func(a, b top) int { return cmp.Compare(a.count, b.count) })
		return fmt.Errorf("the classes would be %s, but %s contains only subfolders (%s): give the folder that contains the classes, such as %s, "+
			"or use --labels subfolders to label each image by its own folder; %w", some(namesOf(tops)), t.name, some(t.folders),
			c.tree.origin(path.Join(c.folder, t.name)), ErrNotClasses)
	case len(named) > 0 && len(tops) > 1:
		return fmt.Errorf("the classes would be %s, but %s %s like part of a dataset: put the class folders inside train and test, "+
			"or give a label file with --labels; %w", some(namesOf(tops)), some(namesOf(named)), plural.Word(len(named), "is named", "are named"), ErrNotClasses)
	}
	return nil
}
