package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/app/extract"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/target"
	"pupil/internal/net/arch"
	"pupil/internal/task/detector"
	"pupil/storage/dataset"
)

// This file holds the teacher that was trained to find classes of its own: a detector in ONNX, or a student for boxes.

// ownNames is the prompt of such a teacher, which looks the names up as they are.
const ownNames = "{}"

// findClasses takes the classes that the teacher finds in a sample of the images, since neither the user nor an annotation names any.
func (v *surveyor) findClasses(ctx context.Context, s *dataset.Source) error {
	const most, clear = 100, 0.5 // images, and a score
	teacher, sample := v.given.model, subset.Spread(s.Images, most)
	bar := v.Progress("finding the classes", "images")
	defer bar.Close()
	targets, err := extract.Glance(ctx, v.work.place(teacher), extract.Words{Classes: teacher.Classes}, clear, sample, func(done int) { bar.Set(done, len(sample)) })
	if err != nil {
		return err
	}
	images := map[string]int{}
	for i := range targets {
		for class := range target.Boxed(targets[i : i+1]) {
			images[class]++
		}
	}
	least, among := 1+len(sample)/40, plural.Count(len(sample), "image") // a detector of many classes makes a stray mistake in most samples
	if v.Classes = slices.DeleteFunc(slices.Clone(teacher.Classes), func(class string) bool { return images[class] < least }); len(v.Classes) == 0 {
		return usage.Errorf("--teacher clearly finds next to nothing in a sample of %s; if the objects are rare, name their classes with --classes", among)
	}
	if len(v.Classes) < len(teacher.Classes) {
		v.notice(fmt.Sprintf("the student learns %s, which the teacher finds in %d or more of %s; --classes chooses others of its %d",
			some(v.Classes), least, among, len(teacher.Classes)))
	}
	v.measureTargets(s.Task, targets)
	return nil
}

// chooseTrained has the user's detector label the unlabelled images. It must have the classes that no annotation shows, which are named. A detector that is of
// no use for that may still lend its patch features, unless it gives nothing but boxes.
func (s *selector) chooseTrained(d draft, named []string) (teaching, error) {
	m := d.teacher.model
	t := teaching{network: network{model: m}, head: true, detects: true, inRun: true}
	t.prompt, t.descriptions = ownNames, cmp.Or(d.teacher.descriptions, classname.Descriptions(s.Descriptions).String())
	sources, err := classname.Parse(t.descriptions)
	if err != nil {
		return t, err
	}
	finder, err := detector.NewTrained(m.Classes, d.split.classes, sources)
	if err == nil {
		err = finder.Require(named)
	}
	if d.split.unlabelled == 0 {
		err = errAllAnnotated
	}
	if err != nil && (len(named) > 0 || m.Architecture == arch.ONNX && m.Stride == 0) {
		return t, usage.Errorf("--teacher: %w", err)
	} else if err != nil {
		s.notice(fmt.Sprintf("--teacher gives features, but no boxes: %v", err))
		return teaching{}, nil
	}
	if err := finder.Require(d.split.classes); err != nil {
		s.warn("some classes are learned from the annotations alone: %v", err)
	}
	t.labelled = min(1, d.split.targets) // nothing is fitted to annotations, and 0 would mean all
	s.startClock(d)
	return t, nil
}

var errAllAnnotated = errors.New("all images to train on are annotated, so a detector has none to label; add images with --unlabelled, " +
	"ignore the annotations with --labels none, or leave out --teacher")
