package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/evaluate/verdict"
	"pupil/internal/job"
	"pupil/internal/learn/cascade"
	"pupil/internal/net/arch"
	"pupil/internal/net/blockwise"
	"pupil/internal/net/novelty"
	"pupil/internal/zoo/stock"
	"pupil/storage/location"
	"pupil/storage/npy"
)

// This file holds each flag against the job: at once where the images show enough, and in full once the plan is finished.

// checkClasses refuses more classes than a job can take, before any image is read. sorts says that a teacher has to sort unlabelled images.
func checkClasses(images, classes int, sorts bool) error {
	if classes > job.MaxInitClasses {
		return usage.Mark(fmt.Errorf("the images have %d classes, but init supports at most %d; merge or remove some, or write the job yourself (docs/job.md)",
			classes, job.MaxInitClasses))
	}
	if err := job.CheckHeadSize(images, classes); err != nil && sorts {
		return usage.Errorf("%w; omit the unlabelled images, or some classes", err)
	}
	return nil
}

// checkFlags refuses the flags that mean nothing for the task.
func (v *surveyor) checkFlags() error {
	switch yolox := v.start != nil && arch.IsDetector(v.start.Architecture); {
	case v.start != nil && v.start.Finds && v.start.Stride == 0:
		return usage.Errorf("--start-from: of the detectors in ONNX, only YOLOX can be trained; give this one as --teacher")
	case yolox && !v.traits().Detected:
		return usage.Errorf("--start-from: a %s learns only boxes; leave the flag out, or give one of the networks in docs/networks.md", v.start.Architecture)
	case yolox && (v.Integer || v.budgeted()):
		return misfit{usage.Errorf("--start-from: a %s cannot be trained for integers or cut for a chip; leave the flag out", v.start.Architecture), chipFlags}
	case v.Best != "" && (v.Faces || v.Shrink != 0 || v.Integer || v.budgeted()):
		return misfit{usage.Errorf("--best does not apply to a student for faces, for integers or for a chip, nor with --shrink; leave it out"), "best " + chipFlags}
	case !v.traits().Dense:
	case v.Best != "":
		return misfit{usage.Errorf("--best does not apply to %s, whose only model is the student; leave it out", v.task), "best"}
	case v.Classes != nil && !v.traits().Detected:
		return usage.Errorf("%s cannot be learned from names; leave out --classes, and annotate a few images", v.task)
	case v.start != nil && v.start.Architecture == arch.ONNX && v.start.Decoder == 0 && !v.budgeted():
		return usage.Errorf("--start-from: a network from ONNX cannot learn %s; leave the flag out, or give one of the networks in docs/networks.md", v.task)
	case v.limited() && !v.traits().Detected:
		return misfit{usage.Errorf("--max-ms and --max-mb do not apply to %s; for a smaller student use --small", v.task), "max-ms max-mb"}
	}
	return nil
}

// checkLearnable refuses images from which nothing can be learned, before any default network is downloaded.
func (p planner) checkLearnable(d draft) error {
	switch {
	case p.Update != nil:
		return checkClasses(d.split.train.images, len(d.split.classes), d.teacher.head)
	case d.traits().Dense && d.split.targets == 0 && d.teacher.prompt == "" && !p.Detections:
		return fmt.Errorf("no image has %s; annotate a few, or name their file or folder with --labels", d.survey.task)
	case !d.survey.supervised() && len(d.split.classes) == 1:
		return p.checkSingleClass(d)
	case d.split.train.images < 2 || !d.survey.supervised() && p.Teacher == None:
		_, err := d.recipe() // which says what is missing
		return err
	}
	return nil
}

// checkSingleClass tells the owner of a single class, such as good parts, what can be done with it. It is an error unless a teacher gives the student
// something else to learn.
func (p planner) checkSingleClass(d draft) error {
	advice := fmt.Sprintf("To flag images that are unlike these, no training is needed: run `pupil fit-head %s %s --out MODEL/` on %d images or more, "+
		"then `pupil predict MODEL NEW_IMAGES` (docs/unknown.md). For a classifier, put each class in a folder named after it, or name the classes with --classes",
		stock.DINOv2.Address(), system.Quote(location.Redact(p.Pictures)), novelty.LeastImages)
	if d.teacher.model == nil {
		return fmt.Errorf("the images have one class, %.80q, so there is nothing to learn from the labels. %s", d.split.classes[0], advice)
	}
	p.warn("the images have one class, %.80q, so the student cannot classify them, and learns only the teacher's outputs. %s", d.split.classes[0], advice)
	return nil
}

// finished is a job as it will run, after the user's overrides. Here it is held against each flag, so that nothing that the plan knows waits for the run's end.
type finished struct {
	planner
	draft
	spec *job.Spec
}

// check refuses a job that cannot give what a flag asks for, and warns of one that gives less.
func (f finished) check(ctx context.Context) error {
	known, err := f.countLearned(ctx)
	if err == nil {
		known = max(known, f.leaks.Copies)
		err = errors.Join(f.checkAccuracy(known), f.checkBest(known), f.checkCost(ctx), f.checkGroups(ctx))
	}
	f.checkHoldOut()
	f.checkTeacher()
	f.checkViews()
	return err
}

// countLearned returns how many held-out images the job's networks have learned, and warns if that leaves fewer than usual to measure the student.
func (f finished) countLearned(ctx context.Context) (int, error) {
	s, test := f.survey, f.split.test.data
	start, teacher, who := f.models.history(s.start).Images, f.models.history(f.teacher.model).Images, "the network in --start-from"
	if len(start) == 0 {
		who = "the teacher"
	} else if len(teacher) > 0 {
		who += " or the teacher"
	}
	if s.sample && len(start)+len(teacher) > 0 {
		var err error
		if test, err = f.Packed.heldOut(ctx); err != nil {
			return 0, err
		}
	}
	switch {
	case s.sample && test == nil || s.update != nil || s.replaces && !f.teacher.expert: // such a student only agrees with its teacher
	case test == nil && len(s.learned) > 0 && s.autoSplit && s.holdOut >= 0 && f.split.spare.images == 0:
		f.warn("%s has learned %d of the images, and too few others are left to hold out, so the student cannot be scored; add new images", who, len(s.learned))
	case test != nil && len(test.Manifest().Classes) > 0:
		known, err := start.With(teacher).Among(ctx, test)
		if len(known) > 0 {
			f.warn("%s has learned %d of the %s, which the score leaves out; put new images in a test folder next to train", who, len(known), plural.Count(test.Count(), "held-out image"))
		}
		return len(known), err
	}
	return 0, nil
}

// checkBest says what keeps the run from choosing among all models, if so many of its held-out images do not count. That is an error if the user has named the model.
func (f finished) checkBest(known int) error {
	const cascadeOnly = "a cascade"
	s, t, best := f.split, f.teacher.model, f.spec.Evaluate.Best
	choosing, lost, why := cmp.Or(s.validation.images, s.test.images+s.spare.images-known), "the teacher or a cascade", ""
	switch {
	case best == "" || best == job.BestStudent:
		return nil
	case best == job.BestInt8 && (choosing == 0 || !f.traits().Solvable || len(s.classes) < 2 || f.spec.Student.Integer > 0 || f.spec.Evaluate.MinRecall != ""):
		why = "it takes a student for classes, held-out images, and neither --integer nor --min-recall; any model takes --int8 when it is used"
	case best == job.BestInt8 || job.OfStudent(best) && f.spec.Evaluate.QuickStudent:
		return nil
	case job.OfStudent(best):
		why = fmt.Sprintf("it takes a pretrained student for classes with %d pixels or more, %d held-out images, and neither --max-ms nor --min-recall", cascade.LeastQuickSize, cascade.LeastQuickImages)
	case f.spec.Teacher == nil && f.Teacher == "" && exceeds(firstDelivered, f.spec.Evaluate.MaxMB):
		why = "no default teacher is within --max-mb"
	case f.spec.Teacher == nil || !f.spec.FitsHead() || len(s.classes) == 0:
		why = "the job fits no head to a teacher, for which it needs labels or --classes"
	case npy.Named(f.spec.Teacher.Model) || t != nil && t.Architecture == arch.ONNX && t.Stride == 0:
		why = "its teacher is a file of features or a network in ONNX, which a model's folder cannot hold"
	case best == job.BestTeacher || best == job.BestAuto && !f.traits().Raced:
		return nil
	case !f.traits().Raced:
		lost, why = cascadeOnly, "only classes have one; use --best or --best=teacher"
	case choosing < cascade.LeastImages:
		lost, why = cascadeOnly, fmt.Sprintf("its threshold takes %d held-out images, and there are %d; %s", cascade.LeastImages, choosing, f.adviseHoldOut())
	default:
		return nil
	}
	if best == job.BestCascade && lost == cascadeOnly {
		return misfit{usage.Errorf("--best=%s: %w, since %s", best, errNoCascade, why), "best"}
	} else if best != job.BestAuto {
		return misfit{usage.Errorf("--best=%s: the run could not deliver that, since %s", best, why), "best"}
	}
	f.warn("--best cannot choose %s, since %s", lost, why)
	return nil
}

// checkAccuracy refuses a --min-accuracy that the run could not measure, if so many of its held-out images do not count.
func (f finished) checkAccuracy(known int) error {
	const more = "add images, or hold out more with --hold-out"
	wanted, held := f.spec.Evaluate.MinAccuracy, f.split.test.images-known
	refuse := func(format string, args ...any) error {
		return misfit{usage.Errorf("--min-accuracy: "+format, args...), "min-accuracy"}
	}
	switch most, _ := verdict.Interval(1, max(1, held), 1); {
	case wanted == 0:
	case !f.traits().Solvable || len(f.split.classes) < 2:
		return refuse("only a student for classes has an accuracy to choose by")
	case held < cascade.LeastImages:
		return refuse("it takes %d held-out images with labels, and there are %d; %s", cascade.LeastImages, held, more)
	case most < wanted:
		f.warn("%d held-out images cannot show --min-accuracy %g, even if all are right, so the run will deliver its most accurate model; %s", held, wanted, more)
	}
	return nil
}

// teacherMegabytes is about the size of the teacher as the run would deliver it, or 0 if there is none.
func (f finished) teacherMegabytes() float64 {
	switch t := f.teacher.model; {
	case t == nil:
		return 0
	case t.Patch > 0 && f.spec.Teacher != nil && f.spec.Teacher.Quantized:
		return blockwise.Share * 4e-6 * float64(t.Weights)
	default:
		return 4e-6 * float64(t.Weights)
	}
}

// adviseHoldOut says how to get the held-out images for a cascade. It names a share only if that gives enough, and leaves as many to train on.
func (f finished) adviseHoldOut() string {
	for tenths := 2; f.survey.autoSplit && f.Update == nil && tenths <= 5; tenths++ {
		if _, held := f.survey.labelled.HoldOut(f.survey.inspection, float64(tenths)/10); len(held.Images) >= cascade.LeastImages {
			return fmt.Sprintf("use --hold-out 0.%d, or --best=teacher", tenths)
		}
	}
	return "add images, or use --best=teacher"
}

// checkCost warns of models that cost more than the limits allow, or than the specialist that the student learns from.
func (f finished) checkCost(ctx context.Context) error {
	s, t, e, w := f.spec.Student, f.teacher.model, f.spec.Evaluate, f.requirements()
	if f.student.budgeted {
		w.MaxSize = w.Start.Size
	}
	if side := cmp.Or(s.Resize, s.Size); 0 < w.MaxSize && w.MaxSize < side {
		f.warn("--set gives the student %d pixels, but its limits allow only %d", side, w.MaxSize)
	}
	if f.student.integer && s.Integer == 0 {
		f.warn("--set student.integer=0 leaves a student that is not trained for integers")
	}
	if megabytes := f.teacherMegabytes(); (e.Best == job.BestTeacher || e.Best == job.BestCascade) && exceeds(megabytes, e.MaxMB) {
		return usage.Errorf("--best=%s goes beyond --max-mb %g, since the teacher has %.0f MB; to keep to that limit, use --best", e.Best, e.MaxMB, megabytes)
	}
	if t == nil || w.Replaces || w.Budgeted || f.Teacher == "" || t.MultiplyAdds == 0 || w.Supervised() && !f.survey.given.expert {
		return nil
	}
	own := w.Start
	if s.Architecture != arch.ONNX {
		c := s.Backbone()
		c.Outputs = t.Outputs
		g, err := arch.New(c)
		if err != nil {
			return err
		}
		own = new(recipe.Model)
		own.Weights, own.MultiplyAdds = costOf(g)
	}
	const clearly = 1.05
	if weights, work := float64(own.Weights)/float64(t.Weights), float64(own.MultiplyAdds)/float64(t.MultiplyAdds); max(weights, work) > clearly {
		f.warn("the student is larger than its teacher, with %.1f times its weights and %.1f times its multiply-adds; for a smaller one, use %s", weights, work,
			f.adviseSmaller(ctx))
	}
	return nil
}

// adviseSmaller names the flags that give a smaller student when they are added to the user's own.
func (f finished) adviseSmaller(ctx context.Context) string {
	alone := !f.Faces && !f.Small && f.Start == "" && f.Best == "" && f.Classes == nil && f.split.targets == 0 && len(f.Sites) == 0 && f.Update == nil
	if t := f.teacher.model; alone && t.Patch == 0 {
		if _, err := f.openShrinkable(ctx, t); err == nil {
			return "--shrink 0.5, which cuts the teacher itself"
		}
	}
	if f.split.targets > 0 { // with which --max-mb may not apply
		return "--small"
	}
	return "--small or --max-mb"
}

// checkHoldOut says why the job holds out clearly more or fewer images than --hold-out asks for.
func (f finished) checkHoldOut() {
	held := f.split.test.images - f.split.heldAtSites()
	all := f.split.labelled() + held
	switch wanted := f.HoldOut * float64(all); {
	case f.HoldOut != 0 && (f.survey.ownSplit || f.Packed != nil && f.Packed.Report.Split != ""):
		f.warn("--hold-out has no effect, because the images come with their own split")
	case f.HoldOut <= 0 || held > 0 && math.Abs(float64(held)-wanted) <= max(1, wanted/4):
	case held == 0:
		f.warn("--hold-out %g holds out no image; it takes only labelled ones, and leaves each class and each series something to train on", f.HoldOut)
	default:
		f.warn("--hold-out %g holds out %d of %s, not %.0f: each class keeps at least one and usually gives up one, copies, series and groups stay whole, "+
			"and images that a network has learned stay in training", f.HoldOut, held, plural.Count(all, "image"), wanted)
	}
}

// checkTeacher warns of flags for a teacher that the job has no use for.
func (f finished) checkTeacher() {
	t := f.spec.Teacher
	if t == nil && f.Teacher != "" && f.Teacher != None {
		f.warn("--teacher has no effect, because the student learns from the labels alone")
	}
	if f.About != "" && (t == nil || t.Head.Prompt == "") {
		f.warn("--about has no effect on the student, because no teacher labels images by the names of these classes")
	}
}

// checkViews warns of views that differ from what the flags, the images or the student's start call for.
func (f finished) checkViews() {
	if lost := f.views.Matters &^ f.asked.Overrides.Matters &^ intent.Kept(f.spec); lost != 0 && f.Set != nil {
		f.warn("%s, but the views that --set asks for change that", lost.Clause())
	}
	if f.For == Frigate && f.spec.Views.CloseUp == 0 {
		f.warn("--for %s has no effect, because --set turns off the close-ups or the zoom", Frigate)
	}
	if old, now := f.student.start, f.spec.Student.Resize; old != nil && old.Student && old.Decoder > 0 && old.Resize > 0 && now > 0 && now != old.Resize {
		f.notice(fmt.Sprintf("the student will see images at %d pixels on the shorter side, where its start has learned %d; to keep that, use --set student.resize=%[2]d",
			now, old.Resize))
	}
}
