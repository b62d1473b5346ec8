package annotation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/parallel"
	"pupil/internal/base/subset"
	"pupil/internal/data/pairing"
	"pupil/internal/data/splitname"
)

// candidate is a file that may have labels.
type candidate struct {
	File
	named bool // after some image
	image int  // that it is paired with by its name
	list  *classList
	*document
	err error
}

var tableEndings = []string{".csv", ".tsv", ".xlsx"}

// predictions are files that are read only if the user names them.
var predictions = regexp.MustCompile(`(?i)submission|predict`)

// findDrawings reads the label files. Files of one kind in one folder are skipped if the first few have no labels, as captions have none.
func (s *Set) findDrawings(ctx context.Context, files []File) error {
	const sample = 16
	groups := map[string][]*candidate{}
	for _, f := range files {
		base, ending := path.Base(f.Path), filetype.Ending(f.Path)
		table := slices.Contains(tableEndings, ending) && !strings.HasPrefix(base, "~$") && (s.chosen || !predictions.MatchString(base))
		if table || ending == ".json" || ending == ".jsonl" && s.chosen || ending == ".xml" || ending == ".txt" && !listName.MatchString(base) {
			named := !table && s.index.Paths().Namesakes(pairing.Label{Path: f.Path, File: true}) > 0
			key := path.Dir(f.Path) + "/" + ending
			groups[key] = append(groups[key], &candidate{File: f, named: named, image: pairing.Missing, list: s.listFor(f)})
		}
	}
	var found [][]*candidate
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		group := groups[key]
		filled := slices.Concat(where(group, func(c *candidate) bool { return c.Size > 0 && !c.named }), // exports first
			where(group, func(c *candidate) bool { return c.Size > 0 && c.named }))
		first := slices.Concat(filled[:min(sample, len(filled))], filled[max(min(sample, len(filled)), len(filled)-sample):])
		s.parseAll(ctx, first)
		if slices.ContainsFunc(first, (*candidate).hasLabels) || s.onlyEmpty(group, first) {
			s.parseAll(ctx, group)
			found = append(found, group)
		}
	}
	markEmptyPredictions(found)
	s.pairByFileName(slices.Concat(found...))
	var entries []entry
	for _, group := range found {
		more, err := s.takeGroup(group)
		if err != nil {
			return err
		}
		entries = append(entries, more...)
	}
	s.placeEntries(entries)
	for _, err := range s.doubts {
		if !s.Labelled() {
			return err
		}
		s.remarks.say("not used: %v", err)
	}
	return nil
}

// where returns the elements that pass a test.
func where[T any](all []T, test func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !test(v) })
}

// pairByFileName finds the images of the files that are about one image each. The files of each format and list of classes are paired among
// themselves.
func (s *Set) pairByFileName(all []*candidate) {
	kinds, contents := map[[2]string][]*candidate{}, map[*classList]string{}
	for _, l := range s.lists {
		contents[l] = fmt.Sprint(slices.Sorted(maps.Values(l.names)))
	}
	for _, c := range all {
		if kind := [2]string{filetype.Ending(c.Path), contents[c.list]}; c.document != nil && c.single || c.document == nil && c.named {
			kinds[kind] = append(kinds[kind], c)
		}
	}
	for _, kind := range kinds {
		files := make([]string, len(kind))
		for k, c := range kind {
			files[k] = c.Path
		}
		for k, i := range s.index.Paths().PairFiles(files) {
			kind[k].image = i
		}
	}
}

// onlyEmpty reports whether a folder of YOLO's labels has no object at all, as that of a small split may.
func (s *Set) onlyEmpty(group, sample []*candidate) bool {
	_, labels := pairing.ForLabels(path.Dir(group[0].Path))
	return (labels || s.chosen || group[0].list != nil) && !slices.ContainsFunc(sample, func(c *candidate) bool { return c.document == nil }) &&
		filetype.Ending(group[0].Path) == ".txt"
}

func (c *candidate) hasLabels() bool {
	return c.err != nil || c.document != nil && slices.ContainsFunc(c.drawings, func(d *drawing) bool {
		return !d.empty() || c.format != formatYOLO
	})
}

func (s *Set) parseAll(ctx context.Context, candidates []*candidate) {
	parallel.For(len(candidates), threads(), func(i int) {
		c := candidates[i]
		if c.document != nil || c.err != nil || ctx.Err() != nil {
			return
		}
		var data []byte
		if data, c.err = c.read(ctx); c.err == nil {
			c.document, c.err = s.parse(data, c.File, c.list)
		}
		if c.err != nil {
			c.err = fmt.Errorf("%s: %w", c.File, c.err)
		} else if c.document != nil {
			for _, d := range c.drawings {
				d.complete(c)
			}
		}
	})
}

// complete tells a drawing and its shapes what their file says for all of them.
func (d *drawing) complete(c *candidate) {
	if d.format, d.declared = c.format, c.classes; c.format == formatYOLO && c.list != nil {
		d.declared = c.list.inOrder
	}
	if c.single {
		d.file = c.Path
	}
	for i := range d.shapes {
		d.shapes[i].list = c.list
	}
}

// entry is a drawing that names its image.
type entry struct {
	*drawing
	label pairing.Label
}

// takeGroup gives the drawings in a folder's files to the images that these are named after, and returns the other drawings.
func (s *Set) takeGroup(group []*candidate) (entries []entry, _ error) {
	single := slices.IndexFunc(group, func(c *candidate) bool { return c.document != nil && c.single })
	renamed := slices.ContainsFunc(group, func(c *candidate) bool { // since then, so that the names inside the files are stale
		return c.document != nil && c.image >= 0 && c.drawings[0].image != "" &&
			!strings.EqualFold(stem(path.Base(s.index.Spell(c.drawings[0].image))), stem(path.Base(s.images[c.image].Path)))
	})
	for _, c := range group {
		switch {
		case c.document == nil && c.image >= 0 && (single >= 0 || c.err != nil):
			if c.err == nil {
				c.err = fmt.Errorf("%s is not in the format of the other labels, %s; correct or remove it", c.File, group[single].format)
			}
			s.place(c.image, &drawing{where: c.File.String(), file: c.Path, fault: c.err})
			s.use(c.File)
			continue
		case c.err != nil && !s.chosen && slices.Contains(tableEndings, filetype.Ending(c.Path)): // it may be about something else
			s.doubts = append(s.doubts, c.err)
			continue
		case c.err != nil:
			return nil, c.err
		case c.document == nil:
			continue
		case c.format == formatYOLO && c.list != nil && c.list.fault != nil:
			return nil, c.list.fault
		case c.single && (c.image != pairing.Missing || renamed || c.drawings[0].image == ""):
			s.place(c.image, c.drawings[0])
		default:
			entries = append(entries, s.entriesOf(c)...)
		}
		if s.use(c.File); c.list != nil && c.list.fault == nil && c.single {
			c.list.listed = true
		}
		s.aliases = append(s.aliases, c.aliases...)
		if s.declared = append(s.declared, c.classes...); !slices.Contains(s.formats, c.format) {
			s.formats = append(s.formats, c.format)
		}
	}
	return entries, nil
}

// entriesOf says where the images of a file's drawings are likely to be: in its folder, and in that of the subset or split that it is named after.
func (s *Set) entriesOf(c *candidate) (entries []entry) {
	name, images := stem(path.Base(c.Path)), s.index.Paths()
	split, shared := splitOfPath(c.Path, nil), ""
	if !c.single {
		named, _ := splitname.Of(name)
		split = cmp.Or(named, split)
		for shared = name; shared != "" && !images.HasFolder(shared); { // as in instances_set1.json
			shared = shared[min(1+strings.IndexAny(shared+"_", "_-."), len(shared)):]
		}
	}
	for _, d := range c.drawings {
		d.split = cmp.Or(d.split, split)
		l := pairing.Label{Path: s.index.Spell(d.image), Near: path.Dir(c.Path), Split: d.split}
		if folder := cmp.Or(d.subset, shared); images.HasFolder(folder) && !strings.Contains(l.Path, "/") && !slices.Contains(pairing.Place(l.Near), strings.ToLower(folder)) {
			l.Near = path.Join(l.Near, folder)
		}
		entries = append(entries, entry{d, l})
	}
	return entries
}

// placeEntries gives the drawings that name their images to these. The entries of each format are paired among themselves.
func (s *Set) placeEntries(all []entry) {
	for _, format := range s.formats {
		entries := where(all, func(e entry) bool { return e.format == format })
		images := s.index.Paths().Pair(func(yield func(pairing.Label) bool) {
			for _, e := range entries {
				if !yield(e.label) {
					return
				}
			}
		})
		for k, i := range images {
			if s.place(i, entries[k].drawing); i >= 0 && !HeldOut(s.splits[i]) { // trainval has those of val too
				s.splits[i] = cmp.Or(entries[k].split, s.splits[i])
			}
		}
	}
}

// place gives an image its drawing. Files about different classes add up. Otherwise the first that is not empty counts.
func (s *Set) place(image int, d *drawing) {
	if s.results != nil {
		s.notePlace(image, d)
	}
	switch other := s.drawings[image]; {
	case other != nil && other.complements(d):
		other.shapes, other.declared = append(other.shapes, d.shapes...), slices.Concat(other.declared, d.declared)
		fallthrough
	case other != nil && d.empty():
		other.present, other.tags = append(other.present, d.present...), append(other.tags, d.tags...)
	case s.claim(image, other != nil && !other.empty(), d.where):
		s.drawings[image] = d
	}
}

// complements reports whether two drawings are of the same kind and size, and have no class in common.
func (d *drawing) complements(e *drawing) bool {
	if d.format != e.format || d.width != e.width || d.height != e.height || d.relative != e.relative || d.fault != nil || e.fault != nil {
		return false
	}
	return len(d.declared) > 0 && len(e.declared) > 0 && len(subset.Without(e.declared, d.declared)) == len(distinct(e.declared))
}

func (d *drawing) empty() bool { return len(d.shapes) == 0 && d.fault == nil }
