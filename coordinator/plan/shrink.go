package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/shrinker"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/teach/dryrun"
	"pupil/storage"
)

// This file holds the students that are cut from a larger network: from their teacher, or to fit a chip.

// checkStart refuses a start that cannot be the student, before any image is read.
func (v *surveyor) checkStart(ctx context.Context) error {
	if v.budgeted() && v.Start == None {
		return usage.Errorf("--flash and --ram cut a pretrained network; leave out --start-from none")
	}
	if v.start == nil || v.start.Architecture != arch.ONNX || v.start.Decoder > 0 {
		return nil
	}
	if _, err := shrinker.Open(ctx, v.work.place(v.start)); err != nil {
		return usage.Errorf("--start-from: %w", err)
	}
	if v.limited() {
		return usage.Errorf("--max-ms and --max-mb cannot change the network of --start-from; remove them, or pass the network to --teacher with --shrink auto")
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
	case v.start != nil && (v.start.Architecture == arch.ONNX || v.start.Widths != ""):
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
	n, err := v.openShrinkable(ctx, teacher)
	if err != nil {
		return err
	}
	for _, note := range n.Notes() {
		v.warn("--teacher: %s", note)
	}
	if teacher.Mean == nil { // a job would otherwise normalise by its dataset, unlike the commands that use the teacher
		v.warn("the teacher's config.json has no normalize, so both networks get values from 0 to 1; add it if the teacher was trained differently")
		teacher.Mean, teacher.Std = make([]float64, teacher.Channels), slices.Repeat([]float64{1}, teacher.Channels)
	}
	head := filepath.Join(v.Teacher, model.HeadFile)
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

// ShrinkAuto is the Shrink of a job that keeps as much of its teacher as MaxMilliseconds and MaxMegabytes allow, or else half.
const ShrinkAuto = -1

// Shares of a teacher's multiply-adds.
const (
	usualShare = 0.5
	mostShare  = 0.9 // that limits choose
)

// startFolder is in the job's folder, and has the student's initial weights.
const startFolder = "start"

// shrinkTeacher returns the cut teacher as the student. If the user has not asked for that and it fails, the student has no start, and the survey is ready
// for another choice.
func (p planner) shrinkTeacher(ctx context.Context, d draft) (student, error) {
	s := d.survey
	start, err := p.cut(ctx, s.uncut, *s.given.model, d.split.train.data)
	s.uncut = nil // which holds a sample of the images
	switch {
	case err == nil:
		p.notice(fmt.Sprintf("the student is the teacher, cut to %.0f%% of its multiply-adds", 100*float64(start.MultiplyAdds)/float64(s.given.model.MultiplyAdds)))
		return student{start: start}, nil
	case p.Shrink != 0 || ctx.Err() != nil:
		return student{}, fmt.Errorf("--shrink: %w", err)
	}
	p.reportUnshrunk(err)
	s.replaces = false
	if s.shortlist, err = p.withinLimits(s, 0); err != nil {
		return student{}, err
	}
	return student{}, p.work.remove(startFolder)
}

// reportUnshrunk says why a job for faces does without its best student.
func (p planner) reportUnshrunk(why error) {
	p.notice(fmt.Sprintf("the student starts from a general network, and cannot use the teacher's galleries, because the teacher is not shrunk: %v", why))
}

// cut saves the cut teacher in the workspace, and describes it.
func (p planner) cut(ctx context.Context, n *shrinker.Network, teacher recipe.Model, train *dataset.Dataset) (*recipe.Model, error) {
	bar := p.Progress("measuring the teacher's layers", "steps")
	least, err := n.Measure(ctx, train, bar.Set)
	if bar.Close(); err != nil {
		return nil, usage.Mark(err)
	}
	p.notice(n.Uncut())
	share, err := p.chooseShare(n, least)
	if err != nil {
		return nil, usage.Mark(err)
	}
	bar = p.Progress("cutting the teacher", "steps")
	err = p.work.write(ctx, startFolder, func(ctx context.Context, to storage.Bucket) error { return n.Save(ctx, share, to) })
	if bar.Close(); err != nil {
		return nil, err
	}
	start, err := p.models.openCut(ctx, "the cut teacher", startFolder, &teacher)
	if err == nil {
		start.Mean, start.Std = teacher.Mean, teacher.Std
	}
	return start, err
}

// chooseShare returns the share that the flags ask for, given the least one that the teacher can be cut to.
func (p planner) chooseShare(n *shrinker.Network, least float64) (float64, error) {
	share := cmp.Or(p.Shrink, usualShare)
	if share == ShrinkAuto && p.limited() {
		share = max(mostShare, least)
	} else if share == ShrinkAuto {
		share = max(usualShare, least)
	}
	if share < least {
		return 0, fmt.Errorf("the teacher cannot be cut to %g of its multiply-adds; the least is --shrink %g", share, least)
	}
	if !p.limited() && least == 1 {
		return 0, errors.New("no cut saves a hundredth of the teacher's multiply-adds; to cut its weights, add --max-mb")
	} else if !p.limited() {
		return share, nil
	}
	if p.MaxMegabytes > 0 {
		if err := n.Limit(p.MaxMegabytes); err != nil {
			return 0, err
		}
	}
	return limits{p.MaxMilliseconds, p.MaxMegabytes, dryrun.Student.Milliseconds}.largestShare(n.Sketch, least, share)
}

// largestShare finds, to a hundredth, the largest share in a range whose network is within the limits.
func (l limits) largestShare(sketch func(share float64) (dryrun.Student, error), least, most float64) (float64, error) {
	share := func(hundredths int) float64 { return min(float64(hundredths)/100, most) }
	found, c, err := l.largest(int(math.Round(100*least)), int(math.Round(100*most)), func(at int) (dryrun.Student, error) { return sketch(share(at)) })
	switch {
	case err != nil || l.allow(c):
		return share(found), err
	case exceeds(c.megabytes, l.megabytes):
		return 0, fmt.Errorf("--max-mb %g is too low: the deepest cut, to %g, needs --max-mb %g", l.megabytes, least, roundUp(c.megabytes))
	}
	return 0, fmt.Errorf("--max-ms %g is too low: the deepest cut, to %g, takes %g ms per image on this machine", l.milliseconds, least, roundUp(c.milliseconds))
}

// cutFolder is in the job's folder, and has the initial weights of a student that was cut to a budget or to --max-mb.
const cutFolder = "cut"

func (c Config) budgeted() bool { return c.Flash > 0 || c.RAM > 0 }

// suitChip returns the student as --integer, --flash and --ram want it. A budget needs the views, because a detector's memory depends on their shape.
func (p planner) suitChip(ctx context.Context, d draft) (_ student, err error) {
	s := d.student
	s.integer, s.budgeted = p.Integer || p.budgeted(), p.budgeted()
	if !s.budgeted {
		return s, nil
	}
	if s.start, err = p.cutToBudget(ctx, d); err != nil {
		return s, fmt.Errorf("cut %s for the chip: %w", d.student.start.Architecture, err)
	}
	return s, nil
}

// cutToBudget saves the cut student in the workspace, and describes it.
func (p planner) cutToBudget(ctx context.Context, d draft) (*recipe.Model, error) {
	w, whole := d.requirements(), d.student.start
	chip := shrinker.Chip{Name: p.Chip, Flash: p.Flash, RAM: p.RAM, Task: d.survey.task, Logits: d.split.classes, Stride: recipe.BudgetStride}
	if chip.Side, chip.Aspect = w.LargestInput(); !w.Supervised() && w.Teacher != nil { // the student learns the teacher's classes, if there are any
		chip.Logits = make([]string, w.Teacher.Outputs)
	}
	bar := p.Progress("cutting the student", "steps")
	fitted, err := shrinker.Fit(ctx, p.work.place(whole), chip, d.split.train.data, bar.Set)
	if bar.Close(); err != nil {
		return nil, err
	}
	if err := errors.Join(p.work.write(ctx, cutFolder, fitted.Save), p.work.writeHistory(ctx, cutFolder, p.models.history(whole))); err != nil {
		return nil, err
	}
	start, err := p.models.openCut(ctx, "the cut student", cutFolder, whole)
	if err != nil {
		return nil, err
	}
	start.Tuned, start.Pyramid, start.Licence = true, fitted.Pyramid, whole.Licence
	p.notice(fmt.Sprintf("the student is %s, cut to %.0f%% of its weights; at %d pixels it takes %d kB of flash and %d kB of RAM",
		whole.Architecture, 100*fitted.Share, start.Size, (fitted.Flash+999)/1000, (fitted.RAM+999)/1000))
	if p.RAM > 0 && fitted.ESP32S3RAM > p.RAM {
		p.notice(fmt.Sprintf("an ESP32-S3 would need %d kB of RAM; for that chip, add --chip %s", (fitted.ESP32S3RAM+999)/1000, shrinker.ESP32S3))
	}
	return start, nil
}

// openShrinkable opens a teacher to cut, or says why it cannot be.
func (p planner) openShrinkable(ctx context.Context, teacher *recipe.Model) (*shrinker.Network, error) {
	n, err := shrinker.Open(ctx, p.work.place(teacher))
	if err == nil && n.Task() != "" {
		return nil, fmt.Errorf("the teacher's task is %s, but only classifiers and feature extractors can be shrunk", n.Task())
	}
	return n, err
}
