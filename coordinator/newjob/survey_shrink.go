package newjob

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pupil/coordinator/internal/threshold"
	"pupil/internal/app/shrinker"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/net/arch"
	"pupil/storage/dataset"
)

// This file holds what a survey does differently for a student that starts from the user's own network.

// checkStart refuses a start that cannot be the student, before any image is read.
func (v *surveyor) checkStart(ctx context.Context) error {
	if v.budgeted() && v.Start == None {
		return usage.Errorf("--flash and --ram cut a pretrained network; leave out --start-from none")
	}
	if v.start == nil || v.start.Architecture != arch.ONNX || v.start.Decoder > 0 {
		return nil
	}
	if v.limited() {
		return usage.Errorf("--max-ms and --max-mb cannot change the network of --start-from; remove them, or pass the network to --teacher with --shrink auto")
	}
	if _, err := shrinker.Open(ctx, v.work.place(v.start)); err != nil {
		return usage.Errorf("--start-from: %w", err)
	}
	return nil
}

// considerShrinking decides whether the student is to take its teacher's place. A job for faces does that unless the flags choose another student.
func (v *surveyor) considerShrinking(ctx context.Context) (err error) {
	switch teacher := v.given.model; {
	case v.Shrink != 0:
		if err := v.openUncut(ctx); err != nil {
			return usage.Errorf("--shrink: %w; without --shrink, a new student learns from the teacher", err)
		}
	case !v.Faces || v.Small || v.Start == None:
	case v.start != nil && v.start.Architecture == arch.ONNX:
		v.replaces, err = shrinker.SameSpace(ctx, v.Start, v.work.place(teacher))
	case v.start != nil:
	case teacher.MultiplyAdds > threshold.HeavyTeacher:
		v.reportUnshrunk(fmt.Errorf("half of it would still take %.1f billion multiply-adds; --shrink 0.5 cuts it anyway", float64(teacher.MultiplyAdds)/2e9))
	default:
		if err := v.openUncut(ctx); err != nil && ctx.Err() == nil {
			v.reportUnshrunk(err)
		}
	}
	return err
}

// openUncut opens the teacher for cutting, and says what its student will lack.
func (v *surveyor) openUncut(ctx context.Context) error {
	teacher := v.given.model
	if teacher == nil || v.file != nil {
		return errors.New("--teacher must be a network")
	}
	n, err := shrinker.Open(ctx, v.work.place(teacher))
	if err != nil {
		return err
	}
	if n.Task() != "" {
		return fmt.Errorf("the teacher's task is %s, but only classifiers and feature extractors can be shrunk", n.Task())
	}
	for _, note := range n.Notes() {
		v.warn("--teacher: %s", note)
	}
	if teacher.Mean == nil { // a job would otherwise normalise by its dataset, unlike the commands that use the teacher
		v.warn("the teacher's config.json has no normalize, so both networks get values from 0 to 1; add it if the teacher was trained differently")
		teacher.Mean, teacher.Std = make([]float64, teacher.Channels), slices.Repeat([]float64{1}, teacher.Channels)
	}
	head := filepath.Join(v.Teacher, shrinker.HeadFile)
	if _, err := os.Stat(head); err == nil && v.Teacher != "" {
		v.notice(fmt.Sprintf("the teacher's head is not part of its network; to classify with it, copy %s into the student's folder", system.Quote(head)))
	}
	v.uncut, v.replaces = n, true
	return nil
}

// keepReplacing lets the update of a shrunk student go on imitating the old teacher, or warns that it cannot.
func (v *surveyor) keepReplacing(ctx context.Context) (err error) {
	parent, changes, t := v.update.parent, v.update.changes, &v.given
	switch {
	case parent.Spec == nil || !parent.Spec.Student.Replaces:
		return nil
	case len(changes.Added)+len(changes.Dropped) > 0 || v.Teacher == None || v.file != nil:
	case t.model != nil:
		if v.replaces, err = shrinker.SameSpace(ctx, parent.Student, v.work.place(t.model)); err != nil {
			return err
		}
	default:
		if t.model, err = v.models.open(ctx, "the old teacher", localPath(parent.Spec.Teacher.Model), "teacher"); err != nil {
			return fmt.Errorf("%w; name a copy with --teacher", err)
		}
		v.replaces = true
	}
	if !v.replaces {
		v.warn("with other classes or another teacher, the student no longer takes its old teacher's place, so it needs galleries and heads of its own")
		return nil
	}
	t.inherited, t.int8, t.head, t.expert = true, parent.Spec.Teacher.Quantized, false, v.supervised()
	return nil
}

// dropForeignLabels takes the labels off the images of a student that keeps its teacher's outputs, unless they are just the teacher's classes.
func (v *surveyor) dropForeignLabels(parts dataset.Parts) error {
	train := parts[0]
	if train.Task == "" && (len(train.Classes) == 0 || v.knowsClasses(v.given.model, train.Classes)) {
		return nil
	}
	if v.sample {
		return usage.Errorf("--shrink keeps the teacher's outputs, but the workers have packed the images with other labels; add --labels none")
	}
	v.notice("the student keeps its teacher's outputs, so the images' labels are not used: they differ from the classes in the teacher's config.json")
	for _, s := range parts {
		unlabel(s)
	}
	return nil
}
