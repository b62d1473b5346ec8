package partition

import (
	"errors"
	"fmt"
	"slices"

	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// separateTargets is Separate for a source whose labels are targets.
func separateTargets(s *dataset.Source, named []string) (unlabelled []dataset.Image, dropped []string, err error) {
	kind := target.KindOf(s.Task)
	if named != nil && kind.PerPixel {
		return nil, nil, usage.Mark(fmt.Errorf("the classes of %s come from their labels; leave out --classes, and name them in a classes.txt", s.Task))
	}
	if named != nil && (kind.MultiLabel || kind.Located) {
		if dropped, err = rename(s, named); err != nil {
			return nil, nil, err
		}
	}
	s.Images = slices.DeleteFunc(s.Images, func(image dataset.Image) bool {
		if image.Target == "" {
			unlabelled = append(unlabelled, image)
		}
		return image.Target == ""
	})
	switch {
	case kind.Foreign && len(s.Images) == 0:
		return nil, nil, usage.Errorf("no image has a label for the task %s", s.Task)
	case kind.Numeric && len(s.Classes) < 2:
		return nil, nil, usage.Mark(errors.New("there is no quantity to learn: give a table with at least two different numbers, with --labels and --label-columns"))
	case kind.Located && named != nil: // a detector finds them
	case kind.Located && !kind.PerPixel && len(s.Images) == 0:
		return nil, nil, usage.Errorf("no image has boxes: name the objects with --classes, label a few images, or give their labels with --labels; see docs/boxes.md")
	case kind.Located && (len(s.Images) == 0 || len(s.Classes) == 0):
		return nil, nil, usage.Mark(fmt.Errorf("no image has %s: label a few, or give their labels with --labels; see docs/annotations.md", s.Task))
	case kind.Located && !kind.PerPixel && !slices.ContainsFunc(s.Images, hasObject):
		return nil, nil, usage.Mark(errors.New("all labels are empty, or have only crowds: draw a box around some single objects"))
	case kind.PerPixel && len(s.Classes) < 2:
		return nil, nil, usage.Mark(fmt.Errorf("the masks have only the class %s: label what is around it too", s.Classes[0]))
	case kind.MultiLabel && len(s.Classes) == 0:
		return nil, nil, usage.Mark(errors.New("no image has a tag: give a table of tags with --labels, or name the tags with --classes"))
	}
	return unlabelled, dropped, nil
}

func hasObject(image dataset.Image) bool {
	o, err := target.DecodeObjects(image.Target)
	return err != nil || slices.ContainsFunc(o.Boxes, func(b target.Box) bool { return !b.Crowd }) // whoever reads a damaged one names it
}

// rename gives a source the named tags or kinds of object, and returns those that it loses. The labels say nothing of a new one, and nothing at all if none is kept.
func rename(s *dataset.Source, named []string) (dropped []string, err error) {
	without := func(a, b []string) []string {
		return slices.DeleteFunc(slices.Clone(a), func(tag string) bool { return slices.Contains(b, tag) })
	}
	added, dropped := without(named, s.Classes), without(s.Classes, named)
	for i, image := range s.Images {
		if s.Images[i].Target = ""; image.Target == "" || len(added) == len(named) {
			continue
		}
		if target.KindOf(s.Task).Located {
			o, err := target.DecodeObjects(image.Target)
			if err != nil {
				return nil, err
			}
			o.Boxes = slices.DeleteFunc(o.Boxes, func(b target.Box) bool { return !slices.Contains(named, b.Class) })
			s.Images[i].Target = target.Objects{Boxes: o.Boxes, Unsought: append(without(o.Unsought, dropped), added...)}.Encode()
			continue
		}
		t, err := target.DecodeTags(image.Target)
		if err != nil {
			return nil, err
		}
		s.Images[i].Target = target.Tagging{Yes: without(t.Yes, dropped), Unknown: append(without(t.Unknown, dropped), added...)}.Encode()
	}
	s.Classes = named
	return dropped, nil
}

// Measures reports whether a split has the labels that it takes to measure a student of the training images.
func Measures(split, train *dataset.Source) bool {
	if !target.KindOf(split.Task).ByClass {
		return Targets(split) > 0
	}
	return len(split.Classes) > 0 || len(train.Classes) == 0
}

// Targets counts the images that have a target.
func Targets(s *dataset.Source) (n int) {
	for _, image := range s.Images {
		if image.Target != "" {
			n++
		}
	}
	return n
}
