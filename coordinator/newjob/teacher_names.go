package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/internal/threshold"
	"pupil/coordinator/wire"
	"pupil/internal/app/extract"
	"pupil/internal/data/classname"
	"pupil/internal/models/stock"
)

// This file holds how a teacher reads the names of the classes.

// tryWithNames is try, and returns the teaching with its pace. A teacher that can read also tries the names of the classes. It keeps
// them if they alone come near the accuracy that the labels give it or another teacher.
func (s *selector) tryWithNames(ctx context.Context, d draft, images int, minutes, other float64) (teaching, *wire.Look, error) {
	const near = 0.2 // of accuracy
	t, named := d.teacher, d.teacher
	if s.namesMayHelp(d) {
		named.prompt, named.calibrate = stock.Prompt(s.About), true
	}
	trial, err := s.try(ctx, d.with(named), images, minutes)
	if named.calibrate && errors.Is(err, extract.ErrWords) {
		trial, err = s.try(ctx, d, images, minutes)
	} else if err == nil && trial.Tried > 0 && trial.Named >= max(other, trial.Accuracy)-near {
		t = named
	}
	if err == nil {
		t.pace = cmp.Or(pace(trial), t.pace)
	}
	return t, trial, err
}

// namesMayHelp reports whether the draft's teacher can read, and the names of the folders are worth reading. They label unlabelled images better
// where labels are few, and they show a teacher's skill where a sample has only a few images of each class.
func (s *selector) namesMayHelp(d draft) bool {
	const sampled = 5 // labels of a class
	classes, reads := d.split.classes, slices.Contains([]string{"siglip", "clip"}, d.teacher.model.Architecture)
	worth := d.split.labelled() <= min(d.split.unlabelled, threshold.FewLabels*len(classes)) || s.Teacher == "" && firstSample(d) < sampled*len(classes) || s.About != ""
	return reads && s.Classes == nil && s.Update == nil && s.knows("teacher.head.calibrate") &&
		d.traits().ByClass && worth && classname.Readable(classes)
}

// secondForNames returns DINOv2 as a second teacher beside SigLIP, if the minutes are enough for both on cores half as fast as the best.
func (s *selector) secondForNames(ctx context.Context, d draft) (_ network, err error) {
	const margin = 2
	both := margin * (1 + slower) * bestPace(d.views.Side, s.site.speed().cores)
	if s.Teacher != "" || d.split.unlabelled == 0 || !s.share(d).covers(both, d.split.train.images) {
		return network{}, nil
	}
	if d.teacher.model, err = s.models.fetch(ctx, "a second teacher", stock.DINOv2); err != nil {
		s.explain(fmt.Sprintf("using one teacher only: %v", err))
		return network{}, ctx.Err()
	}
	return s.quantize(ctx, d)
}

// readNames passes on the descriptions of the classes, and finds the one that means "none of these". Labelled images or a description make it an
// ordinary class.
func (s *selector) readNames(d draft) names {
	n := d.teacher.names
	n.descriptions = classname.Descriptions(s.Descriptions).String()
	for label, class := range d.split.classes {
		switch {
		case !d.traits().ByClass || !classname.MeansOther(class) || d.split.byClass[label] > 0 || s.Descriptions[class] != nil:
		case n.other != "":
			s.warn("%q already gets the images that no name fits, so %q is read as an ordinary name; remove it, or describe it", n.other, class)
		default:
			n.other = class
			s.explain(fmt.Sprintf("the class %q gets the images that no name fits", class))
		}
	}
	return n
}
