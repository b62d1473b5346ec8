package annotation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/parallel"
	"pupil/internal/charset"
	"pupil/internal/data/labelfile"
)

// candidate is a file that may have labels.
type candidate struct {
	File
	image int // that it is named after
	list  *classList
	*document
	err error
}

// findDrawings reads the label files. Files of one kind in one folder are skipped if the first few have no labels, as captions have none.
func (s *Set) findDrawings(ctx context.Context, files []File) error {
	const sample = 16
	groups := map[string][]*candidate{}
	for _, f := range files {
		ending := filetype.Ending(f.Path)
		if ending == ".json" || ending == ".xml" || ending == ".txt" && !listName.MatchString(path.Base(f.Path)) {
			c := &candidate{File: f, image: s.pairing.find(f, s.images), list: s.listFor(f)}
			key := path.Dir(f.Path) + "/" + ending
			groups[key] = append(groups[key], c)
		}
	}
	var found [][]*candidate
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		group := groups[key]
		filled := slices.DeleteFunc(slices.Clone(group), func(c *candidate) bool { return c.Size == 0 })
		slices.SortStableFunc(filled, func(a, b *candidate) int { return cmp.Compare(min(a.image, 0), min(b.image, 0)) }) // exports first
		first := slices.Concat(filled[:min(sample, len(filled))], filled[max(min(sample, len(filled)), len(filled)-sample):])
		parseAll(ctx, first)
		if slices.ContainsFunc(first, (*candidate).hasLabels) || s.onlyEmpty(group, first) {
			parseAll(ctx, group)
			found = append(found, group)
		}
	}
	for _, group := range found {
		if err := s.takeGroup(group); err != nil {
			return err
		}
	}
	return nil
}

// onlyEmpty reports whether a folder of YOLO's labels has no object at all, as that of a small split may.
func (s *Set) onlyEmpty(group, sample []*candidate) bool {
	return s.pairing.folder(group[0].File).labels && !slices.ContainsFunc(sample, func(c *candidate) bool { return c.document == nil }) &&
		filetype.Ending(group[0].Path) == ".txt"
}

func (c *candidate) hasLabels() bool {
	return c.err != nil || c.document != nil && slices.ContainsFunc(c.drawings, func(d *drawing) bool {
		return !d.empty() || c.format != formatYOLO
	})
}

func parseAll(ctx context.Context, candidates []*candidate) {
	parallel.For(len(candidates), threads(), func(i int) {
		c := candidates[i]
		if c.document != nil || c.err != nil || ctx.Err() != nil {
			return
		}
		var data []byte
		if data, c.err = c.read(ctx); c.err == nil {
			c.document, c.err = parse(data, c.File, c.list)
		}
		if c.err != nil {
			c.err = fmt.Errorf("%s: %w", c.File, c.err)
		}
	})
}

// takeGroup gives the drawings in a folder's files to their images.
func (s *Set) takeGroup(group []*candidate) error {
	single := slices.IndexFunc(group, func(c *candidate) bool { return c.document != nil && c.single })
	for _, c := range group {
		switch {
		case c.document == nil && c.image >= 0 && (single >= 0 || c.err != nil):
			if c.err == nil {
				c.err = fmt.Errorf("%s is not in the format of the other labels, %s; correct or remove it", c.File, group[single].format)
			}
			s.place(c.image, &drawing{where: c.File.String(), fault: c.err})
			s.use(c.File)
			continue
		case c.err != nil:
			return c.err
		case c.document == nil:
			continue
		case c.format == formatYOLO && c.list != nil && c.list.fault != nil:
			return c.list.fault
		case c.single && c.image != missing:
			s.place(c.image, c.drawings[0])
		default:
			s.placeByName(c)
		}
		if s.use(c.File); c.list != nil && c.list.fault == nil && c.single && !slices.Contains(s.listed, c.list) {
			s.listed, s.declared = append(s.listed, c.list), append(s.declared, c.list.ordered()...)
			s.use(c.list.file)
		}
		if s.declared = append(s.declared, c.classes...); !slices.Contains(s.formats, c.format) {
			s.formats = append(s.formats, c.format)
		}
	}
	return nil
}

// place gives an image its drawing. Of several, the first that is not empty counts.
func (s *Set) place(image int, d *drawing) {
	other := s.drawings[image]
	if other != nil && d.empty() {
		return
	}
	if s.claim(image, other != nil && !other.empty(), d.where) {
		s.drawings[image] = d
	}
}

func (d *drawing) empty() bool { return len(d.shapes) == 0 && d.fault == nil }

// lookUp finds an image by the name that a label file has for it, first in the file's own folder and in that of its split.
func (s *Set) lookUp(name, folder, split string) int {
	if name = strings.ReplaceAll(name, `\`, "/"); name == "" {
		return missing
	}
	for _, near := range []string{folder, split} {
		if i := s.pairing.exactly(File{Path: path.Join(near, name)}); i >= 0 && !differ(split, SplitOf(s.images[i].Path)) {
			return i
		}
	}
	if s.index == nil {
		paths := make([]string, len(s.images))
		for i, f := range s.images {
			paths[i] = f.Path
		}
		s.index = labelfile.NewIndex(paths)
	}
	return s.index.Find(name, split)
}

// findSplits reads the lists of images that come with Pascal VOC and Darknet, such as ImageSets/Main/val.txt.
func (s *Set) findSplits(ctx context.Context, files []File) {
	for _, f := range files {
		name := stem(baseName(f))
		split, _ := labelfile.SplitOf(name)
		if filetype.Ending(f.Path) != ".txt" || !labelfile.IsSplit(name) || s.pairing.beside(f) != missing {
			continue
		}
		data, _ := f.read(ctx) // without it, images are held out as usual
		listed := false
		for line := range strings.Lines(string(charset.UTF8(data))) {
			if i := s.lookUp(strings.TrimSpace(line), path.Dir(f.Path), ""); i >= 0 {
				if listed = true; s.splits[i] == "" || s.splits[i] == labelfile.Train { // trainval has those of val too
					s.splits[i] = split
				}
			}
		}
		if listed {
			s.use(f)
		}
	}
}

// placeByName finds the images that a file names. Splits may have images of the same name, so it must not be in another.
func (s *Set) placeByName(c *candidate) {
	split := SplitOf(c.Path)
	if named, _ := labelfile.SplitOf(stem(path.Base(c.Path))); named != "" && !c.single {
		split = named
	}
	for _, d := range c.drawings {
		d.split = cmp.Or(d.split, split)
		i := s.lookUp(d.image, path.Dir(c.Path), d.split)
		if i >= 0 && differ(d.split, SplitOf(s.images[i].Path)) {
			i = missing
		}
		if s.place(i, d); i >= 0 && s.drawings[i] == d {
			s.splits[i] = d.split
		}
	}
}
