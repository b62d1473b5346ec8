package plan

import (
	"context"
	"fmt"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/job/wire"
	"pupil/internal/teach/extract"
)

// This file measures the user's own teacher. That may have learned the training images, on which cross-validation then flatters it, so the held-out ones
// decide how far it is followed.

// exam is how heads on the teacher and on the untrained student do on the same held-out images.
type exam struct{ teacher, untrained *wire.Look }

// specialist reports whether the user has named a teacher that may have been trained on the job's images.
func (s *selector) specialist(d draft) bool {
	t := d.teacher
	if s.Teacher == "" || t.inherited || d.survey.replaces || s.Faces || !d.traits().Raced || !d.survey.supervised() || d.split.labelled() == 0 {
		return false
	}
	return t.expert || t.model.Student || t.model.Outputs == len(d.split.classes)
}

// examine scores a specialist, tells the user the result, and returns the teaching that it deserves.
func (s *selector) examine(ctx context.Context, d draft) (teaching, error) {
	t := d.teacher
	e, err := s.chooseExam(ctx, d)
	if err != nil || e.Held == nil && !t.expert {
		return t, err
	}
	teacher, err := s.grade(ctx, d, e)
	if err != nil {
		return t, err
	}
	baseline, of := 1/float64(len(d.split.classes)), "guessing"
	if start := d.student.start; start != nil && teacher.Held && !d.survey.knowsClasses(start, d.split.classes) {
		e.Fitted *= 5 // the student will learn all labels, and is quick
		untrained, err := s.grade(ctx, d.with(teaching{model: start, head: true}), e)
		if err != nil {
			return t, err
		}
		baseline, of = *untrained.Fitted, "the untrained student"
		if !d.split.adapts() { // at a site, the race has more to go by
			t.exam = &exam{&wire.Look{Accuracy: *teacher.Fitted, Tried: teacher.Images}, &wire.Look{Accuracy: baseline, Tried: untrained.Images}}
		}
	}
	if teacher.Own == nil {
		return t, nil
	}
	if teacher.Linear && t.head && len(d.split.sites) == 0 && s.Classes == nil { // a site needs a head that adapts to it
		t.lastLayer = teacher.Own
	}
	found := fmt.Sprintf("reaches %.0f%% on %s, which it may have learned", 100**teacher.Own, plural.Count(teacher.Images, "training image"))
	if teacher.Held {
		found = fmt.Sprintf("reaches %.0f%% on %s", 100**teacher.Own, plural.Count(teacher.Images, "held-out image"))
	}
	switch {
	case 1-*teacher.Own <= threshold.WeakErrors*(1-baseline):
		s.notice("the teacher's classifier " + found)
	case *teacher.Own > baseline && teacher.Held && of != "guessing":
		t.expert = false
		s.notice(fmt.Sprintf("the teacher's classifier is weak: it %s, and %s %.0f%%", found, of, 100*baseline))
	default:
		t.expert, t.lastLayer = false, nil
		s.warn("the teacher's classifier is bad: it %s, and %s %.0f%%; the student does not learn its answers", found, of, 100*baseline)
	}
	return t, nil
}

// chooseExam takes the held-out images that may decide something, if there are any.
func (s *selector) chooseExam(ctx context.Context, d draft) (e extract.Exam, err error) {
	const usual = 200 // images
	most := max(usual, 2*len(d.split.classes))
	e = extract.Exam{Held: d.split.validation.data, Fitted: most, Scored: most}
	if e.Held == nil && !d.split.sealed {
		e.Held = d.split.test.data
	}
	e.Learned, err = s.models.history(d.teacher.model).Images.Among(ctx, e.Held)
	return e, err
}

func (s *selector) grade(ctx context.Context, d draft, e extract.Exam) (g extract.Grades, err error) {
	o, err := s.options(d)
	if err != nil {
		return g, err
	}
	o.Teacher.Head.LabelPrior = d.requirements().AimsAtRecall()
	if g, err = o.Examine(ctx, e); err != nil {
		return g, fmt.Errorf("score %s: %w", d.teacher.model.Architecture, err)
	}
	return g, nil
}

// takeExam lets the held-out images decide the race, if they have scored its only teacher.
func (r *race) takeExam() bool {
	first := r.field[0]
	if first.exam == nil {
		return false
	}
	first.trial.Accuracy, first.trial.Tried = first.exam.teacher.Accuracy, first.exam.teacher.Tried
	r.untrained = &contender{model: r.draft.student.start, head: true, trial: first.exam.untrained}
	return true
}

// chooseHead keeps the teacher's last layer, unless a fitted head does clearly better. That layer has usually learned from more images than the job has.
func (c *contender) chooseHead() {
	if c.ownHead = c.lastLayer != nil && *c.lastLayer >= c.trial.Accuracy-threshold.RivalGain; c.ownHead && c.exam != nil {
		c.trial.Accuracy = *c.lastLayer
	}
}
