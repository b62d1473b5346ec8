package annotation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
)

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

// nameClasses names the classes that have only a number: by their file's list, or else by the given names.
func (s *Set) nameClasses(given []string) (declared, unnamed []string) {
	used := map[*classList][]int{}
	for _, d := range s.drawings {
		for _, shape := range d.shapes {
			if n, err := strconv.Atoi(shape.class); shape.numbered && err == nil {
				used[shape.list] = append(used[shape.list], n)
			}
		}
	}
	lists := map[*classList]*classList{}
	for _, l := range s.lists {
		if l.fault == nil && (l.listed || used[l] != nil) {
			lists[l] = l.forValues(slices.Compact(slices.Sorted(slices.Values(used[l]))))
			declared = append(declared, lists[l].ordered()...)
			s.use(l.file)
		}
	}
	for _, d := range s.drawings {
		if len(d.shapes) > 0 && d.format == formatYOLO && lists[d.shapes[0].list] != d.shapes[0].list {
			d.declared = nil // its names have changed
		}
		for i := range d.shapes {
			shape := &d.shapes[i]
			list := lists[shape.list]
			switch n, _ := strconv.Atoi(shape.class); {
			case !shape.numbered:
			case list != nil && list.names[n] == "":
				d.fault = cmp.Or(d.fault, fmt.Errorf("%s: the class is %d, but %s has no name for that number, with %s counted from %d; add it there",
					shape.where, n, list, plural.Count(len(list.names), "name"), slices.Min(slices.Collect(maps.Keys(list.names)))))
			case list != nil:
				shape.class = list.names[n]
			case len(given) == 0:
				unnamed = append(unnamed, shape.class)
			case n < len(given) && !slices.Contains(given, shape.class):
				shape.class = given[n]
			}
		}
	}
	if unnamed != nil {
		s.remarks.say("the classes have no names; to name them, add a classes.txt with one on each line, starting with that of 0")
	}
	return declared, distinct(slices.Sorted(slices.Values(unnamed)))
}

// drawnClasses lists the declared classes, and then the others that are drawn.
func (s *Set) drawnClasses(listed []string) (classes []string, drawn map[string]bool) {
	drawn = map[string]bool{}
	for _, d := range s.drawings {
		for _, shape := range d.shapes {
			if d.fault == nil {
				drawn[shape.class] = true
			}
		}
	}
	names := slices.SortedFunc(maps.Keys(drawn), func(a, b string) int {
		m, _ := strconv.Atoi(a)
		n, _ := strconv.Atoi(b)
		return cmp.Or(cmp.Compare(m, n), strings.Compare(a, b))
	})
	return distinct(slices.Concat(listed, s.declared, names)), drawn
}

func (s *Set) readDrawings(ctx context.Context, out *Labels, task string, given []string) error {
	perPixel := target.KindOf(task).PerPixel
	listed, unnamed := s.nameClasses(given)
	classes, drawn := s.drawnClasses(listed)
	classes = subset.Without(classes, s.settleUnlocated(given))
	outlines, others := s.countShapes()
	out.Objects, out.Unnamed = outlines+others, unnamed
	out.Format = "boxes in the format of " + strings.Join(s.formats, " and ")
	if outlines > others || perPixel {
		out.Format = fmt.Sprintf("outlines in the format of %s, read as %s", strings.Join(s.formats, " and "), task)
	}
	if perPixel {
		if !s.hasOutline() {
			return fmt.Errorf("it has boxes or points, but no outlines to make masks of; %w boxes", ErrOtherTask)
		}
		s.remarks.say("outlines are read as masks; to find and count the objects instead, use --task boxes")
		classes = withBackground(slices.DeleteFunc(classes, unknownName.MatchString))
	} else {
		classes = slices.DeleteFunc(classes, func(name string) bool {
			return target.IsBackground(name) || unknownName.MatchString(name) && !drawn[name]
		})
	}
	if out.Classes = classes; len(given) > 0 {
		if out.Classes = given; perPixel && !slices.ContainsFunc(given, target.IsBackground) {
			out.Classes = append([]string{background}, given...)
		}
	}
	if err := checkClasses(task, out.Classes); err != nil {
		return err
	}
	s.noteUnused(where(out.Classes, func(class string) bool { return drawn[class] && !target.IsBackground(class) }))
	s.settleUnannotated()
	canvases := make([]canvas, len(s.images))
	err := each(ctx, s.drawings, func(i int) {
		d := s.drawings[i]
		if out.Images[i].Fault = d.fault; d.fault == nil {
			canvases[i], out.Images[i].Fault = s.canvasOf(ctx, s.images[i], d)
		}
	})
	if err != nil {
		return err
	}
	p := painter{classes: out.Classes, number: numbers(out.Classes), assume: s.assume, remarks: s.remarks, pointSides: pointSides(s.drawings, canvases)}
	if perPixel {
		p.setGround(drawn)
	}
	return each(ctx, s.drawings, func(i int) {
		switch {
		case canvases[i].width == 0:
		case perPixel:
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
