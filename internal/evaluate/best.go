package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/card"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/internal/teach"
)

// This file compares the models that a run can deliver: its student and the faster forms of that, its teacher with a head, and a cascade of the two.

// clearLead is the teacher's lead from which a run shows the choice unasked.
const clearLead = 0.03

// contest is that comparison.
type contest struct {
	*evaluation
	final, measured *model.Model // see load
	choice          wire.Choice
	options         cascade.Options

	own     *confidence.Record // of the student's own classifier; may be nil
	teacher *model.Model       // nil: the run has none that can be delivered
	head    *model.Classifier  // on that teacher alone; it has learned no held-out image
	held    []pair             // the held-out images, for classes

	forms

	// These are set only for a job that asks for an accuracy.
	studentScore float64
	meanLeads    bool // That score is the mean recall.
}

// pair is an image with the outputs of both networks. Its Teacher is set whatever the threshold.
type pair struct {
	model.Result
	cascade.Trial

	student, teacher int // their answers
}

// truths returns the class of each image: its label, or else its teacher's answer.
func truths(pairs []pair) (classes []int) {
	for _, p := range pairs {
		if classes = append(classes, p.Label); p.Label < 0 {
			classes[len(classes)-1] = p.teacher
		}
	}
	return classes
}

// chooseBest adds the choice to a report, if the job asks for it, has tried a quick student, or has a teacher that is clearly ahead. It writes the chosen model
// if the job asks for that.
func (e *evaluation) chooseBest(ctx context.Context, final, measured *model.Model, r *Report) error {
	v := e.job.Spec.Evaluate
	c := &contest{evaluation: e, final: final, measured: measured, options: cascade.Options{Limit: cascade.Cost{Milliseconds: v.MaxMS, Megabytes: v.MaxMB}}}
	if err := c.setGoal(r); err != nil {
		return err
	}
	if v.Best != "" {
		var err error
		if e.inForce, err = e.recallsInForce(ctx, final); err != nil {
			return err
		}
	}
	slow, err := c.tryForms(ctx)
	keepsQuick := err == nil && v.QuickStudent && c.quickens()
	if keepsQuick {
		err = c.saveQuick(ctx, c.Run, c.quick.threshold())
	}
	if err != nil {
		return fmt.Errorf("make the quick student: %w", err)
	}
	obstacle := e.undeliverable(measured)
	taught := obstacle == "" && (v.Best != "" || teacherLeads(r))
	if v.Best == "" && !taught && c.plain == nil {
		return nil
	}
	if err := c.offer(ctx, r, taught, obstacle); err != nil {
		return err
	}
	const others = "to choose among its other models, use `pupil eval RUN --best`"
	r.Choice = &c.choice
	switch missing := v.Best != job.BestAuto && c.choice.Offer(v.Best) == nil; {
	case v.Best == "" && keepsQuick:
		return c.standForQuick(ctx)
	case v.Best == "":
		return nil
	case missing && v.Best == job.BestInt8:
		return usage.Errorf("the run cannot deliver a model in int8: %s; any model takes --int8 when it is used", slow)
	case missing && job.OfStudent(v.Best):
		return usage.Errorf("the run cannot deliver a quick student: %s; %s", slow, others)
	case missing:
		obstacle = cmp.Or(obstacle, fmt.Sprintf("that takes classes, and %d held-out images to set its threshold", cascade.LeastImages))
		return usage.Errorf("the run cannot deliver a %s: %s; %s", v.Best, obstacle, others)
	case v.Best != job.BestAuto:
		if err := c.checkNamed(v.Best); err != nil {
			return err
		}
		c.choice.Chosen, c.choice.Reason = v.Best, "it was asked for"
	}
	if c.choice.Goal != nil {
		c.meetGoal()
	}
	if err := c.deliver(ctx); err != nil {
		return fmt.Errorf("write %s: %w", wire.BestFolder, err)
	}
	return nil
}

// checkNamed refuses a model with the teacher in it that is beyond the limits. The student's own forms are the cheapest that the run has.
func (c *contest) checkNamed(name string) error {
	o := c.choice.Offer(name)
	over := c.options.Exceeded(cascade.Cost{Milliseconds: o.Milliseconds, Megabytes: o.Megabytes})
	if job.OfStudent(name) || over == "" {
		return nil
	}
	flag, _, _ := strings.Cut(over, " ")
	return usage.Errorf("the %s has %.1f MB and takes %.1f ms, which is beyond %s; for the best model within that, use `pupil eval RUN --best`, or lift it there with %s 0",
		name, o.Megabytes, o.Milliseconds, over, flag)
}

// offer makes an offer of each model, and chooses one. The teacher counts only if the run is taught. obstacle is what undeliverable has said.
func (c *contest) offer(ctx context.Context, r *Report, taught bool, obstacle string) error {
	c.options.Student = cascade.Cost{Milliseconds: r.Costs.Student.Milliseconds, Megabytes: r.Costs.Student.Megabytes}
	c.choice.Models, c.choice.Chosen, c.choice.Reason = []wire.Offer{offerOf(job.BestStudent, c.options.Student)}, job.BestStudent, obstacle
	if taught {
		if err := c.compare(ctx, r); err != nil {
			return fmt.Errorf("compare the student with its teacher: %w", err)
		}
		c.choice.Chosen, c.choice.Reason = c.options.Choose()
	}
	if c.job.Spec.Evaluate.Best != job.BestCascade { // One that never asks its teacher is only a larger student.
		c.choice.Models = slices.DeleteFunc(c.choice.Models, func(o wire.Offer) bool { return o.Model == job.BestCascade && o.TeacherShare == 0 })
	}
	if c.plain == nil {
		return nil
	}
	if err := c.offerForms(ctx); err != nil {
		return fmt.Errorf("measure the student's faster forms: %w", err)
	}
	if c.choice.Chosen != job.BestStudent {
		return nil
	}
	if form, reason := c.options.WithoutTeacher(c.candidates(byAccuracy...)); form != job.BestStudent || c.choice.Reason == "" {
		c.choice.Chosen, c.choice.Reason = form, reason
	}
	return nil
}

// undeliverable says why the job's teacher cannot be a model of its own, or returns "".
func (e *evaluation) undeliverable(student *model.Model) string {
	switch j := e.job; {
	case j.TeacherFile != nil:
		return "its teacher is a file of features"
	case j.Teacher == nil:
		return "the job has no teacher"
	case student.CheckFeatures() != nil || !j.Spec.FitsHead() || len(student.Config.Classes) == 0:
		return "the job fits no head to its teacher"
	}
	if _, err := nn.New(e.job.TeacherConfig.Config); err != nil {
		return "its teacher's design is not one that a model's folder can hold"
	}
	return ""
}

// teacherLeads reports whether a report has the teacher clearly ahead.
func teacherLeads(r *Report) bool {
	switch c := r.Classifier.Leading(); {
	case slices.ContainsFunc(r.Sites, func(s task.Site) bool { return s.Teacher != nil && *s.Teacher >= s.Score.Value+clearLead }):
		return true
	case c != nil && c.Teacher != nil && c.Accuracy != nil:
		return *c.Teacher >= *c.Accuracy+clearLead
	case c != nil && c.CrossValidated != nil && c.CrossValidated.Compared > 0:
		return c.CrossValidated.Agreement <= 1-3*clearLead // the teacher is not right wherever they differ
	}
	return r.Score != nil && r.TeacherScore != nil && r.TeacherScore.Skill() >= r.Score.Skill()+clearLead
}

func offerOf(model string, c cascade.Cost) wire.Offer {
	return wire.Offer{Model: model, Milliseconds: c.Milliseconds, Megabytes: c.Megabytes}
}

// compare measures the teacher as it would be delivered, and the cascade.
func (c *contest) compare(ctx context.Context, r *Report) (err error) {
	c.network = "the teacher"
	if c.teacher, err = c.openTeacher(); err != nil {
		return err
	}
	if c.head, err = c.soleHead(ctx); err != nil {
		return err
	}
	c.report("its speed")
	cost, err := c.costOfTeacher()
	if err != nil {
		return err
	}
	c.options.Teacher, c.choice.Int8 = cascade.Cost{Milliseconds: cost.Milliseconds, Megabytes: cost.Megabytes}, cost.Int8
	c.choice.Models = append(c.choice.Models, offerOf(job.BestTeacher, c.options.Teacher))
	if t, ok := c.job.Task.(task.Targeted); ok {
		return c.compareScores(ctx, t, r.Score)
	}
	if c.own, err = c.measured.OwnConfidence(ctx); err != nil {
		return err
	}
	if c.head.Confidence, _, err = c.priors(ctx); err != nil {
		return err
	}
	return c.compareAnswers(ctx)
}

// compareScores sets the teacher's score for tags or a number beside the student's, which may be nil.
func (c *contest) compareScores(ctx context.Context, t task.Targeted, student *task.Score) error {
	if student == nil {
		return nil
	}
	held, err := c.teacherFeatures(ctx, c.test)
	if err != nil {
		return err
	}
	examples := c.head.Examples(held)
	scorer, teacher, err := teach.CrossScore(t, c.classes, examples)
	if teacher != nil {
		c.figures.offered[job.BestTeacher] = card.OfScore(*teacher, card.PartsOf(scorer, len(examples)), c.classes)
		c.choice.Models[0].Figure, c.choice.Models[1].Figure, c.choice.Images = student.Figure, teacher.Figure, teacher.Images
		c.options.Lead = new(teacher.Skill() - student.Skill())
	}
	return err
}

// compareAnswers sets the cascade's threshold, and scores all three models for classes. The validation images choose, if there are any.
// Images from the sites take the place of both, since the model will be used there.
func (c *contest) compareAnswers(ctx context.Context) (err error) {
	if c.held, err = c.pairs(ctx, cmp.Or(c.test, c.spare)); err != nil {
		return err
	}
	choosing, scoring := c.held, c.held
	if c.validation != nil {
		if choosing, err = c.pairs(ctx, c.validation); err != nil {
			return err
		}
	}
	away, err := c.pairsAtSites(ctx)
	if c.choice.AtSites = len(away) >= cascade.LeastImages; c.choice.AtSites {
		choosing, scoring = away, away
	}
	if len(choosing) < cascade.LeastImages || len(scoring) == 0 || err != nil {
		return err
	}
	var trials []cascade.Trial
	for _, p := range choosing {
		trials = append(trials, p.Trial)
	}
	c.weigh(trials, truths(choosing))
	c.options.Lead, c.options.Curve = new(cascade.Lead(trials)), new(cascade.NewCurve(trials))
	gaps, threshold := c.options.Curve.Gaps, c.options.Threshold()
	both := offerOf(job.BestCascade, c.options.Both(gaps.Share(threshold)))
	both.TeacherShare, both.Worst = gaps.Share(threshold), c.options.Both(1).Milliseconds
	if both.FamiliarShare, err = c.familiarShare(ctx, threshold); err != nil {
		return err
	}
	c.choice.Images, c.choice.Models = len(scoring), []wire.Offer{
		c.scored(c.choice.Models[0], scoring, 0), c.scored(both, scoring, threshold), c.scored(c.choice.Models[1], scoring, gaps.Threshold(1)),
	}
	return nil
}

// weigh makes all classes count the same, if the job aims at the mean recall.
func (c *contest) weigh(trials []cascade.Trial, classes []int) {
	if c.job.Spec.AimsAtRecall() {
		for i, weight := range frequency.Weights(classes) {
			trials[i].Weight = weight
		}
	}
}

// familiarShare is the teacher's share of the images of learned series, or nil if too few were set aside. The student is surer of these, so the share of
// the others alone would be too high for a user whose images come from the same series.
func (c *contest) familiarShare(ctx context.Context, threshold float64) (*float64, error) {
	if c.choice.AtSites {
		return nil, nil
	}
	own, err := c.familiarOutputs(ctx, c.measured)
	if err != nil || len(own.Sums) == 0 {
		return nil, err
	}
	gaps := make(cascade.Gaps, len(own.Sums))
	for i := range gaps {
		gaps[i] = cascade.Gap(model.Shifted(own.Result(i).Logits, c.own))
	}
	slices.Sort(gaps)
	return new(gaps.Share(threshold)), nil
}

// scored adds the figure that a threshold gives on some held-out images. It is an accuracy if all have labels, and otherwise the agreement with the teacher.
func (c *contest) scored(o wire.Offer, held []pair, threshold float64) wire.Offer {
	var answers, teachers []int
	for _, p := range held {
		answer := p.student
		if p.Gap < threshold {
			answer = p.teacher
		}
		answers, teachers = append(answers, answer), append(teachers, p.teacher)
	}
	if slices.ContainsFunc(held, func(p pair) bool { return p.Label < 0 }) {
		o.Agreement = new(frequency.Mean(matches(answers, teachers), truths(held), false))
	} else {
		c.rate(&o, answers, truths(held))
		c.noteAnswers(o.Model, answers, truths(held))
	}
	return o
}

// rate gives an offer the accuracy of some answers.
func (c *contest) rate(o *wire.Offer, answers, labels []int) {
	right := matches(answers, labels)
	if o.Accuracy = new(frequency.Mean(right, labels, false)); c.job.Spec.AimsAtRecall() {
		o.MeanRecall = new(frequency.Mean(right, labels, true))
	}
}

// matches has 1 where two lists agree, and 0 elsewhere.
func matches(a, b []int) []float64 {
	same := make([]float64, len(a))
	for i := range a {
		if a[i] == b[i] {
			same[i] = 1
		}
	}
	return same
}
