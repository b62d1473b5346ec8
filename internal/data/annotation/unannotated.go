package annotation

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/target"
)

// This file decides what images without annotations are, and counts the labels that are not learned.

// settleUnlocated marks the drawings that name a class without saying where it is, since its objects would be learned as background. It returns the
// names that only ever label whole images, such as "empty", which are no classes to find.
func (s *Set) settleUnlocated(given []string) (whole []string) {
	located := map[string]bool{}
	for _, d := range s.drawings {
		for _, shape := range d.shapes {
			located[shape.class] = located[shape.class] || !shape.ignored
		}
	}
	sought := slices.Collect(maps.Keys(located))
	empty := func(class string) bool { return classname.MeansEmpty(class) || classname.Negates(class, sought) }
	for _, d := range s.drawings {
		named := slices.Concat(d.present, d.tags)
		for _, shape := range d.shapes {
			if shape.ignored {
				named = append(named, shape.class)
			}
		}
		for _, class := range distinct(named) {
			present := slices.Contains(d.present, class)
			switch {
			case target.IsBackground(class), !located[class] && empty(class):
				d.vacant = true
			case len(given) > 0 && !slices.Contains(given, class):
			case slices.ContainsFunc(d.shapes, func(s shape) bool { return s.class == class && !s.ignored }):
			case located[class], present && len(d.shapes) == 0:
				d.incomplete = true
			}
			if _, drawn := located[class]; present && !drawn {
				whole = append(whole, class)
			}
		}
	}
	whole = slices.Compact(slices.Sorted(slices.Values(whole)))
	if lost := slices.DeleteFunc(slices.Clone(whole), empty); len(lost) > 0 {
		s.remarks.say("%s not learned for having no box or outline in any image (%.80q is the first)", count(len(lost), "class", "is", "are"), lost[0])
	}
	return whole
}

// settleUnannotated drops the drawings of images that nobody has looked at or finished, and gives empty ones to images of nothing.
func (s *Set) settleUnannotated() {
	var blank, listed []int
	for i, d := range s.drawings {
		if d.empty() && !d.incomplete && !d.vacant {
			if blank = append(blank, i); d.listed {
				listed = append(listed, i)
			}
		}
	}
	missing, annotated := s.missing(func(i int) bool { return s.drawings[i] != nil }), len(s.drawings)-len(blank)
	s.fillMissing(missing, func(i int) { s.drawings[i] = &drawing{where: s.images[i].String()} })
	unseen := !s.assume.BlankIsEmpty(len(listed), len(s.drawings)-len(listed))
	for _, i := range blank {
		switch d := s.drawings[i]; {
		case s.assume.Unlabelled, d.listed && unseen && annotated > 0:
			s.remarks.add(blankUnknown, d.where)
			delete(s.drawings, i)
		case !s.assume.Empty && (d.listed || len(blank) > annotated):
			s.remarks.add(blankEmpty, d.where)
		}
	}
	for i, d := range s.drawings {
		if d.incomplete && d.fault == nil {
			s.remarks.add(unlocated, d.where)
			delete(s.drawings, i)
		}
	}
}

// gap is an image without a label.
type gap struct {
	image int
	usual bool // in its folder, so few lack one that they are likely to be Ultralytics' images of nothing
}

// missing lists the images without a label that could be meant as empty. Those in a folder for unlabelled images cannot, nor those of a held-out split
// that has no labels at all.
func (s *Set) missing(labelled func(image int) bool) (gaps []gap) {
	type tally struct{ with, without int }
	folders, splits, splitOf := map[string]tally{}, map[string]bool{}, FolderSplits(paths(s.images))
	for i, f := range s.images {
		t := folders[path.Dir(f.Path)]
		if labelled(i) {
			t.with, splits[splitOf[i]] = t.with+1, true
		} else {
			t.without++
		}
		folders[path.Dir(f.Path)] = t
	}
	for i, f := range s.images {
		dir, heldOut := path.Dir(f.Path), HeldOut(splitOf[i])
		if !labelled(i) && (splits[splitOf[i]] || !heldOut) && !slices.ContainsFunc(strings.Split(dir, "/"), classname.Unlabelled) {
			gaps = append(gaps, gap{i, 2*folders[dir].without <= folders[dir].with})
		}
	}
	return gaps
}

// fillMissing calls empty for the images without a label that show nothing, and counts both kinds.
func (s *Set) fillMissing(gaps []gap, empty func(image int)) {
	ultralytics := slices.Contains(s.formats, formatYOLO) && s.masked() == 0 && slices.ContainsFunc(s.lists, func(l *classList) bool {
		return l.listed && slices.Contains([]string{".yaml", ".yml"}, filetype.Ending(l.file.Path))
	})
	for _, g := range gaps {
		switch where := s.images[g.image].String(); {
		case s.assume.Empty:
			empty(g.image)
		case s.assume.Unlabelled:
		case ultralytics && g.usual:
			empty(g.image)
			s.remarks.add(missingEmpty, where)
		default:
			s.remarks.add(missingUnknown, where)
		}
	}
}

// fillUnmasked is settleUnannotated for masks as images. The first class is the background, unless another is called so.
func (s *Set) fillUnmasked(ctx context.Context, out *Labels) {
	masked := func(i int) bool { _, ok := s.masks[i]; return ok || s.layers[i] != nil }
	for i, d := range s.drawings {
		if !masked(i) && !d.empty() {
			s.remarks.add(unusedShapes, d.where)
		}
	}
	empty := map[int]bool{}
	s.fillMissing(s.missing(masked), func(i int) { empty[i] = true })
	ground := uint8(max(0, slices.IndexFunc(out.Classes, target.IsBackground)))
	_ = each(ctx, empty, func(i int) { // Read reports the end of ctx
		if f, ok := frameOf(ctx, s.images[i]); ok && len(out.Classes) > 0 {
			width, height := stored(f.upright())
			out.Images[i].Target = target.Mask{Width: width, Height: height, Classes: out.Classes, Pixels: slices.Repeat([]uint8{ground}, width*height)}.Encode()
		}
	})
}

// noteUnused counts the masks that reading the drawings leaves out, and the drawings whose files do not know some drawn classes.
func (s *Set) noteUnused(classes []string) {
	for _, i := range slices.Concat(slices.Collect(maps.Keys(s.masks)), slices.Collect(maps.Keys(s.layers))) {
		if s.drawings[i] == nil {
			s.remarks.add(unusedMask, s.images[i].String())
		}
	}
	short := map[*string]bool{} // by the start of a list, which the drawings of a file share
	for _, d := range s.drawings {
		if len(d.declared) == 0 {
			continue
		}
		lacks, known := short[&d.declared[0]]
		if !known {
			lacks = len(subset.Without(classes, d.declared)) > 0
			short[&d.declared[0]] = lacks
		}
		if lacks {
			s.remarks.add(shortList, d.where)
		}
	}
}
