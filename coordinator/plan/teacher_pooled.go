package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/stock"
)

// This file holds the teachers that give one vector of features for each image.

const (
	trialShare      = 0.15 // of the teachers' minutes, for the first trial
	compared        = 1000 // held-out images that a teacher sees at the end of a run, at most
	deliveryMinutes = 0.2  // to time a teacher, fit its last head and copy it into the run
)

// trialImages is the most labelled images that a trial takes.
func trialImages(d draft) int { return max(400, 3*len(d.split.classes)) }

// choosePooled takes the default teacher if the user has named none and one is of use, and decides whether it teaches through a head.
func (s *selector) choosePooled(ctx context.Context, d draft) (_ teaching, err error) {
	t, pretrained := d.teacher, d.student.start != nil
	unlabelled, classless := t.head, !d.survey.supervised() && len(d.split.classes) == 0
	if unlabelled && s.Teacher == None {
		return t, usage.Errorf("unlabelled images need a teacher to label them; remove either --teacher none or the unlabelled images")
	}
	if pretrained && s.tooSlow(d, bestPace(d.views.Side, s.executor.speed().whole())) { // so it is not even downloaded
		return t.dismissed(), nil
	}
	useful := pretrained || d.asked.Best.Admits(firstDelivered) // a head's answers for labelled images are of no use to a student from random weights
	if s.Teacher == "" && t.model == nil && (unlabelled || classless || useful) {
		first := stock.DINOv2
		if s.Classes != nil {
			first = stock.SigLIP
		}
		advice := offlineAdvice("--teacher", first)
		if unlabelled || classless {
			t.model, err = s.models.fetch(ctx, "the teacher", first)
		} else {
			t.model, err = s.fetchOptional(ctx, d, "the teacher", first)
		}
		switch {
		case ctx.Err() != nil:
			return t, ctx.Err()
		case err != nil && unlabelled:
			return t, fmt.Errorf("%w; %s", err, advice)
		case err != nil && classless:
			return t, usage.Errorf("the images have no classes, so they need a teacher: %w; put each class in a folder named after it, or %s", err, advice)
		case err != nil:
			s.fallBack("training on the labels only, without a teacher: %v%s", err, orCopy(err, "--teacher", first))
		}
	}
	t.head = unlabelled || t.model != nil && useful && d.survey.supervised()
	if t.expert && !unlabelled && !d.with(t).requirements().Stored() && !d.asked.Best.Admits(firstDelivered) { // its features then teach in every step
		t.head = false
	}
	if d.with(t).requirements().Extractor() && !s.Faces {
		s.notice("the images have no classes, so the student will be a feature extractor for search, clustering and galleries, without a classifier; " +
			"for a classifier, put each class in a folder named after it, or name the classes with --classes")
	}
	return s.affordHead(d.with(t))
}

// tooSlow reports whether the job had better do without an optional teacher of some pace, and tells the user if so.
func (s *selector) tooSlow(d draft, pace float64) bool {
	const fixed = 0.15 // minutes to load the teacher, try int8, fit its head and evaluate it
	_, minutes := s.share(d).afford(pace, d.split.train.images+d.split.test.images)
	if minutes += fixed; !s.optional(d) || minutes <= s.share(d).minutes {
		return false
	}
	s.notice(fmt.Sprintf("training on the labels only: a teacher would take %.0f seconds or more, too much of %v; it needs at least --minutes %g",
		60*minutes, s.budget, math.Ceil(minutes/threshold.HelpfulTeacher)))
	return true
}

// affordHead drops the default teacher where all images have labels, and so many classes that its head would take much of the time.
func (s *selector) affordHead(d draft) (teaching, error) {
	const share = 0.25 // of the minutes
	if !d.teacher.head || len(d.survey.unlabelled) > 0 {
		return d.teacher, nil
	}
	tooLarge := job.CheckHeadSize(d.split.train.images, len(d.split.byClass))
	switch minutes := d.requirements().HeadMinutes(); {
	case s.Teacher != "" && tooLarge != nil:
		return d.teacher, usage.Errorf("--teacher: %w; use --teacher none", tooLarge)
	case tooLarge != nil:
		s.notice(fmt.Sprintf("training on the labels only: %v", tooLarge))
	case s.Teacher == "" && minutes > s.budget.share(share):
		s.notice(fmt.Sprintf("training on the labels only: with %d classes, a teacher needs --minutes %.0f or more", len(d.split.byClass), minutes/share+0.5))
	default:
		return d.teacher, nil
	}
	return d.teacher.dismissed(), nil
}

// teachPooled races the teacher and its rivals on the labels, and then extracts the winner's features.
func (s *selector) teachPooled(ctx context.Context, d draft) (_ teaching, err error) {
	t := &d.teacher
	if s.Classes != nil && !t.inherited {
		t.names = s.readNames(d)
		if t.second, err = s.secondForNames(ctx, d); err != nil {
			return *t, err
		}
	}
	s.startClock(d)
	if t.inherited || !t.head || d.split.labelled() == 0 || d.onlyExamples() { // there is nothing to choose, or nothing to choose by
		t.distils = t.head && !t.weak // a teacher that labels every image is all that the student has
		return s.extractAll(ctx, d)
	}
	var trial *wire.Look
	if *t, trial, err = s.holdRace(ctx, d); err != nil || t.model == nil || len(t.refusals) > 0 {
		return *t, err
	}
	t.labelled = s.limitLabelled(d, labelledIn(trial))
	return s.extractAll(ctx, d)
}

// limitLabelled returns how many labelled images the teacher has time for, or 0 if it has time for all. It has seen some in its trial.
func (s *selector) limitLabelled(d draft, seen int) int {
	affordable, _ := s.left().afford(d.teacher.pace, d.split.train.images)
	limit := max(seen, affordable-min(d.split.unlabelled, threshold.LeastUnlabelled))
	if d.split.adapts() { // the student needs the teacher for these images, and has labels for the others
		limit = max(seen, affordable-d.split.unlabelled)
	}
	if d.split.unlabelled > 0 { // whose labels are only as good as the head
		limit = max(limit, d.split.enoughLabelled())
	}
	if limit >= d.split.labelled() {
		return 0
	}
	s.explain(fmt.Sprintf("the teacher has time for %d of the %d labelled images; the student learns the rest from their labels", limit, d.split.labelled()))
	return limit
}

// extractAll extracts features for the rest of the teachers' time, which fills the cache for the run. It then works out what is left for the run to do.
func (s *selector) extractAll(ctx context.Context, d draft) (_ teaching, err error) {
	if d.teacher.known, err = s.gatherKept(ctx, d); err != nil {
		return d.teacher, fmt.Errorf("gather the features of the kept images: %w", err)
	}
	o, err := s.options(d)
	if err != nil {
		return d.teacher, err
	}
	d.teacher.unmapped = o.Teacher.Patches == 0 // which must hold even if the job loses some of its images
	t, result, err := s.label(ctx, d, "extracting features")
	if err != nil {
		return t, err
	}
	if t.refusals = s.judgeLook(d, t.look); len(t.refusals) > 0 {
		return t, nil
	}
	look, each := t.look, cmp.Or(pace(t.look), t.pace+t.second.pace)
	if t.features = result.Features; result.sample { // which has few images that the trials had not
		each, look.Images = cmp.Or(t.pace+t.second.pace, each), d.split.train.images
		if t.labelled > 0 {
			look.Images = max(look.Seen, t.labelled+d.split.unlabelled)
		}
	}
	if err := s.checkFound(d, look); err != nil {
		return t, err
	}
	if t, err = s.limitUnlabelled(d.with(t), each); err != nil {
		return t, err
	}
	deferred := s.executor.speed().deferred
	t.distils = t.distils && t.omitted == 0
	t.viewSeconds = 60 * each / s.executor.speed().power
	if deferred || s.budget.spent() > s.until { // else the teacher has seen the held-out images too
		_, t.after = s.left().afford(each, min(d.split.test.images+d.split.spare.images, compared))
	}
	if d.asked.Best.Admits(firstDelivered) {
		t.after += deliveryMinutes
	}
	unseen := s.executor.ahead.unseen(o, look.Images-look.Seen, len(d.survey.all.Pictures))
	if _, t.before = s.left().afford(each, unseen); t.before >= 1 && !deferred {
		s.warn("in %.3g minutes the teacher processed %d of the %s; the run will need about %.0f more minutes for the rest before it trains",
			s.share(d).minutes, look.Seen, plural.Count(look.Images, "image"), t.before)
	}
	return t, nil
}

// limitUnlabelled takes the unlabelled images out of the job for which teachers of some pace have no time. The student learns the others with the whole loss.
func (s *selector) limitUnlabelled(d draft, pace float64) (teaching, error) {
	const tolerated = 0.1 // of the minutes, to see all images after all
	t, look, unlabelled, left := d.teacher, d.teacher.look, d.split.unlabelled, s.left()
	if d.requirements().Extractor() {
		unlabelled = d.split.train.images
	}
	if !s.Inclusive { // the run has minutes of its own
		left = allowance{s.budget.share(threshold.NeededTeacher), s.executor.speed().power}
	}
	more, minutes := left.afford(pace, look.Images-look.Seen)
	kept := max(threshold.LeastUnlabelled, look.Seen+more-(look.Images-unlabelled))
	if minutes <= left.minutes+s.budget.share(tolerated) || kept >= unlabelled || s.Update != nil || d.split.final {
		return t, nil
	}
	t.advice = s.reportPartlySeen(d, pace, kept, unlabelled)
	t.kept, t.omitted, t.seen = kept, unlabelled-kept, map[string]bool{}
	look.Images -= t.omitted
	look.Seen = min(look.Seen, look.Images)
	return t, t.features(func(sum string, _ []float32) error {
		t.seen[sum] = true
		return nil
	})
}

// tryWithNames is try, and returns the teaching with its pace. A teacher that can read also tries the names of the classes. It keeps
// them if they alone come near the accuracy that the labels give it or another teacher.
func (s *selector) tryWithNames(ctx context.Context, d draft, images int, minutes, other float64) (teaching, *wire.Look, error) {
	near := 0.2                                   // of accuracy
	if d.split.adapts() && !d.split.fewLabels() { // at a site, the names outweigh the labels
		near = 0.05
	}
	t, named := d.teacher, d.teacher
	if s.namesMayHelp(d) {
		named.prompt, named.calibrate = stock.Prompt(s.About), true
	}
	trial, err := s.try(ctx, d.with(named), images, minutes)
	if named.calibrate && errors.Is(err, model.ErrWords) {
		if hub.Failed(err) {
			s.warn("the teacher does not read the names of the classes: %v", err)
		}
		trial, err = s.try(ctx, d, images, minutes)
	} else if err == nil && trial.Tried > 0 && trial.Named >= max(other, trial.Accuracy)-near {
		t = named
	} else if err == nil && named.calibrate && len(trial.Sites) > 0 { // whose coherence was measured with the names
		t.pace = cmp.Or(pace(trial), t.pace)
		trial, err = s.try(ctx, d, images, minutes)
	}
	if err == nil {
		t.pace = cmp.Or(pace(trial), t.pace)
	}
	return t, trial, err
}

// namesMayHelp reports whether the draft's teacher can read, and the names of the folders are worth reading. They label unlabelled images better
// where labels are few, they hold at any site, and they show a teacher's skill where a sample has only a few images of each class.
func (s *selector) namesMayHelp(d draft) bool {
	const sampled = 5 // labels of a class
	classes, reads := d.split.classes, slices.Contains([]string{"siglip", "clip"}, d.teacher.model.Architecture)
	worth := d.split.labelled() <= min(d.split.unlabelled, threshold.FewLabels*len(classes)) || s.Teacher == "" && firstSample(d) < sampled*len(classes) || s.About != ""
	return reads && s.Classes == nil && (s.Update == nil && worth || d.split.adapts()) &&
		d.traits().Raced && classname.Readable(classes)
}

// secondForNames returns DINOv2 as a second teacher beside SigLIP, if the minutes are enough for both on cores half as fast as the best.
func (s *selector) secondForNames(ctx context.Context, d draft) (_ network, err error) {
	const margin = 2
	both := margin * (1 + slower) * bestPace(d.views.Side, s.executor.speed().whole())
	if s.Teacher != "" || d.split.unlabelled == 0 || !s.share(d).covers(both, d.split.train.images) {
		return network{}, nil
	}
	if d.teacher.model, err = s.fetchOptional(ctx, d, "a second teacher", stock.DINOv2); ctx.Err() != nil {
		return network{}, ctx.Err()
	} else if err != nil {
		s.fallBack("using one teacher only: %v", err)
		return network{}, nil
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
