package annotation

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/parallel"
	"pupil/internal/charset"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
)

// drawing is the shapes on one image.
type drawing struct {
	image         string // as its file names it
	where         string // for people
	split         string
	width, height int  // of the image, if the file says so
	relative      bool // coordinates are fractions of the image; else they are pixels
	shapes        []shape
	fault         error
}

// document is a label file that has been parsed.
type document struct {
	format   string
	single   bool // it is about the image that it is named after
	classes  []string
	drawings []*drawing
}

// parse reads a file of any format. It returns nil, nil for one that has no boxes or outlines.
func parse(data []byte, f File, list *classList) (*document, error) {
	data = charset.UTF8(data)
	if filetype.Ending(f.Path) == ".txt" {
		return parseYOLO(data, f.String(), list), nil
	}
	for _, format := range formats {
		if filetype.Ending(f.Path) == format.ending && !slices.ContainsFunc(format.marks, func(mark string) bool { return !bytes.Contains(data, []byte(mark)) }) {
			if d, err := format.parse(data, f.String()); d != nil || err != nil {
				return d, err
			}
		}
	}
	return nil, nil
}

// format is a kind of JSON or XML file, which is tried if it has all the marks.
type format struct {
	ending string
	marks  []string
	parse  func(data []byte, where string) (*document, error)
}

var formats = []format{}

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
		return len(d.shapes) > 0 || d.fault != nil || c.format != formatYOLO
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

func (s *Set) place(image int, d *drawing) {
	if s.claim(image, s.drawings[image] != nil, d.where) {
		s.drawings[image] = d
	}
}

// placeByName finds the images that a file names, first in the file's own folder.
func (s *Set) placeByName(c *candidate) {
	if s.index == nil {
		paths := make([]string, len(s.images))
		for i, f := range s.images {
			paths[i] = f.Path
		}
		s.index = labelfile.NewIndex(paths)
	}
	split, _ := labelfile.SplitOf(stem(path.Base(c.Path)))
	if c.single {
		split = ""
	}
	split = cmp.Or(split, SplitOf(c.Path))
	for _, d := range c.drawings {
		d.split = cmp.Or(d.split, split)
		i := missing
		if d.image != "" {
			name := strings.ReplaceAll(d.image, `\`, "/")
			if i = s.pairing.beside(File{Path: path.Join(path.Dir(c.Path), name) + ".json"}); i < 0 || differ(d.split, SplitOf(s.images[i].Path)) {
				i = s.pairing.beside(File{Path: path.Join(d.split, name) + ".json"})
			}
			if i < 0 {
				i = s.index.Find(name, d.split)
			}
		}
		if i >= 0 && differ(d.split, SplitOf(s.images[i].Path)) && SplitOf(d.image) == "" && s.drawings[i] != nil {
			i = missing
		}
		s.place(i, d)
	}
}

// countShapes counts the shapes that are more than a box or a point, and the others.
func (s *Set) countShapes() (outlines, others int) {
	for _, d := range s.drawings {
		for _, shape := range d.shapes {
			if shape.outlined() && !shape.rectangular() {
				outlines++
			} else {
				others++
			}
		}
	}
	return outlines, others
}

// drawnClasses lists the declared classes, and then the others that are drawn. It gives the given names to those that have only a number.
func (s *Set) drawnClasses(given []string) (classes []string, drawn map[string]bool) {
	drawn = map[string]bool{}
	for _, d := range s.drawings {
		for i := range d.shapes {
			shape := &d.shapes[i]
			if n, err := strconv.Atoi(shape.class); shape.numbered && err == nil && n < len(given) && !slices.Contains(given, shape.class) {
				shape.class = given[n]
			} else if shape.numbered && len(given) == 0 {
				s.remarks.say("the classes have no names; to name them, add a classes.txt with one on each line, starting with that of 0")
			}
			drawn[shape.class] = true
		}
	}
	names := slices.SortedFunc(maps.Keys(drawn), func(a, b string) int {
		m, _ := strconv.Atoi(a)
		n, _ := strconv.Atoi(b)
		return cmp.Or(cmp.Compare(m, n), strings.Compare(a, b))
	})
	return distinct(slices.Concat(s.declared, names)), drawn
}

func (s *Set) readDrawings(ctx context.Context, out *Labels, task string, given []string) error {
	classes, drawn := s.drawnClasses(given)
	outlines, others := s.countShapes()
	out.Format = "boxes in the format of " + strings.Join(s.formats, " and ")
	if outlines > others || task == target.Masks {
		out.Format = fmt.Sprintf("outlines in the format of %s, read as %s", strings.Join(s.formats, " and "), task)
	}
	if task == target.Masks {
		if !s.hasOutline() {
			return fmt.Errorf("it has boxes or points, but no outlines to make masks of; %w boxes", ErrOtherTask)
		}
		s.remarks.say("outlines are read as masks; to find and count the objects instead, use --task boxes")
		classes = slices.DeleteFunc(classes, unknownName.MatchString)
		if at := slices.IndexFunc(classes, backgroundName.MatchString); at < 0 {
			classes = slices.Insert(classes, 0, background)
		} else {
			name := classes[at]
			classes = slices.Insert(slices.Delete(classes, at, at+1), 0, name)
		}
	} else {
		classes = slices.DeleteFunc(classes, func(name string) bool {
			return backgroundName.MatchString(name) || unknownName.MatchString(name) && !drawn[name]
		})
	}
	if out.Classes = classes; len(given) > 0 {
		s.noteUnchosen(slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return !drawn[class] }), given)
		if out.Classes = given; task == target.Masks && !slices.ContainsFunc(given, backgroundName.MatchString) {
			out.Classes = append([]string{background}, given...)
		}
	}
	if err := checkClasses(task, out.Classes); err != nil {
		return err
	}
	canvases := make([]canvas, len(s.images))
	err := each(ctx, s.drawings, func(i int) {
		d := s.drawings[i]
		if out.Images[i] = (Label{Split: d.split, Fault: d.fault}); d.fault == nil {
			canvases[i], out.Images[i].Fault = s.canvasOf(ctx, s.images[i], d)
		}
	})
	if err != nil {
		return err
	}
	p := painter{classes: out.Classes, number: numbers(out.Classes), remarks: s.remarks, pointSides: pointSides(s.drawings, canvases)}
	if task == target.Masks {
		p.setGround(drawn)
	}
	return each(ctx, s.drawings, func(i int) {
		switch {
		case canvases[i].width == 0:
		case task == target.Masks:
			out.Images[i].Target = p.mask(s.drawings[i], canvases[i])
		default:
			out.Images[i].Target = p.objects(s.drawings[i], canvases[i]).Encode()
		}
	})
}

// hasOutline reports whether any shape is outlined, or there are no shapes.
func (s *Set) hasOutline() bool {
	shapes := 0
	for _, d := range s.drawings {
		if shapes += len(d.shapes); slices.ContainsFunc(d.shapes, shape.outlined) {
			return true
		}
	}
	return shapes == 0
}

// canvas is the pixels that a drawing was made on.
type canvas struct {
	width, height int
	turn          orientation // makes it upright
}

// canvasOf returns an empty canvas if the image is broken, so that it is reported as such.
func (s *Set) canvasOf(ctx context.Context, image File, d *drawing) (canvas, error) {
	f, ok := frameOf(ctx, image)
	switch {
	case !ok:
		return canvas{}, nil
	case d.width > 0 && d.height > 0:
		turn, err := f.fit(d.width, d.height, d.where, s.remarks)
		if err != nil {
			return canvas{}, err
		}
		return canvas{d.width, d.height, turn}, nil
	case f.orientation != asStored:
		s.remarks.add(takenUpright, d.where)
	}
	width, height := f.upright()
	return canvas{width, height, asStored}, nil
}
