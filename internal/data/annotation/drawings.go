package annotation

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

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
		if out.Images[i].Fault = d.fault; d.fault == nil {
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
