package evaluate

import (
	"context"
	"errors"
	"slices"

	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/teach/dryrun"
	"pupil/storage"
)

// This file sets the student's faster forms among the models to choose from: with a quick student, with a quicker one, and in int8.

// forms is what those are measured with.
type forms struct {
	plain   *model.Predictor // the measured student alone; nil: it has no faster forms
	scoring sighting
	atSites bool

	quick      *quickTrial        // nil: there can be no quick student
	finalQuick *model.Quick       // that of the final student, once it is needed
	thresholds map[string]float64 // of the quick student, for each model that has one
}

// tryForms prepares the faster forms if the job asks for a quick student or for a choice. It returns why some are missing.
func (c *contest) tryForms(ctx context.Context) (obstacle string, err error) {
	v, m := c.job.Spec.Evaluate, c.measured
	if !v.QuickStudent && v.Best == "" {
		return "", nil
	}
	own, err := m.Present(ctx)
	switch {
	case err != nil:
		return "", err
	case own == nil || !own.Own() || !own.Task().Traits().ByClass || len(own.Classes) < 2 || m.ExpectsFaces(nil):
		return "only a student that tells classes by itself has one", nil
	case v.MinRecall != "" || own.Recalls() != nil || c.inForce != nil:
		return "with --min-recall, the student answers alone", nil
	case m.State.Ranges != nil:
		return "the student already runs in integers", nil
	}
	c.network = "the student"
	held, err := c.sightHeldOut(ctx, m)
	if len(held.scoring().full.Labels) == 0 || err != nil {
		return "it has no held-out images to measure one", err
	}
	c.forms = forms{plain: &model.Predictor{Model: m, Classifier: own}, scoring: held.scoring(), atSites: held.atSites(), thresholds: map[string]float64{}}
	if obstacle = unquickened(m, held); obstacle == "" {
		c.quick, err = c.tryQuick(ctx, c.plain, held)
	}
	return obstacle, err
}

// quickens reports whether a quick student is worth its stage.
func (f *forms) quickens() bool { return f.quick != nil && f.quick.saves(f.quick.threshold()) }

// saveQuick stores the final student's quick one in a folder.
func (c *contest) saveQuick(ctx context.Context, to storage.Bucket, threshold float64) (err error) {
	if c.finalQuick == nil {
		if c.finalQuick, err = c.finishQuick(ctx, c.quick, c.final); err != nil {
			return err
		}
	}
	c.finalQuick.Threshold, c.finalQuick.Share = threshold, c.quick.passed(threshold)
	return c.final.SaveQuick(ctx, to, c.finalQuick)
}

// stages are the milliseconds of a quick student and of the student, for an image.
type stages struct{ half, full float64 }

// timeForms returns the stages with the student in float32 and in int8. They are scaled so that the student has the time that the run reports for it.
func (c *contest) timeForms(rounded *model.Model) (float, integer stages, err error) {
	models := []*model.Model{c.measured, rounded}
	if c.quick != nil {
		half, err := c.measured.Halved()
		if err != nil {
			return float, integer, err
		}
		models = append(models, half)
	}
	times, err := dryrun.Milliseconds(models...)
	if err != nil {
		return float, integer, err
	}
	times, scale := append(times, 0), c.options.Student.Milliseconds/times[0]
	return stages{scale * times[2], c.options.Student.Milliseconds}, stages{scale * times[2], scale * times[1]}, nil
}

// offerForms adds the faster forms before the student.
func (c *contest) offerForms(ctx context.Context) error {
	rounded, err := c.measured.InInt8()
	if err != nil {
		return err
	}
	float, integer, err := c.timeForms(rounded)
	if err != nil {
		return err
	}
	c.network = "the student in int8"
	inInt8 := c.scoring
	if inInt8.full, err = c.seeAgain(ctx, rounded, c.scoring); err != nil {
		return err
	}
	inInt8.full.Labels = c.scoring.full.Labels
	usual := c.plain
	if c.quickens() {
		usual, inInt8.half = c.quick.measured, c.quick.scoring.half
	}
	c.scoreStudent()
	offers := []wire.Offer{c.offerForm(job.BestInt8, usual, inInt8, integer)}
	if q := c.quick; q != nil {
		best, threshold := c.job.Spec.Evaluate.Best, c.quickerThreshold(float)
		if threshold < q.threshold() || !c.quickens() || best == job.BestQuicker { // Otherwise it is the quick student over again.
			offers = slices.Insert(offers, 0, c.offerForm(job.BestQuicker, q.at(threshold), q.scoring, float))
		}
		if c.quickens() || best == job.BestQuick {
			offers = append(offers, c.offerForm(job.BestQuick, q.measured, q.scoring, float))
		}
		c.stageCascade(float)
	}
	c.choice.Models = append(offers, c.choice.Models...)
	return nil
}

// scoreStudent gives the student's offer its figures, unless it has those from the comparison with a teacher.
func (c *contest) scoreStudent() {
	labels := c.scoring.full.Labels
	if c.choice.Images == 0 {
		c.choice.Images, c.choice.AtSites = len(labels), c.atSites
	}
	switch student := c.choice.Offer(job.BestStudent); {
	case student.Accuracy != nil || student.Agreement != nil:
	case slices.Contains(labels, -1):
		student.AsStudent = new(1.0)
	default:
		alone, _ := c.scoring.answers(c.plain)
		c.rate(student, alone, labels)
	}
}

// offerForm describes the model that a predictor makes of some outputs.
func (c *contest) offerForm(name string, p *model.Predictor, s sighting, t stages) wire.Offer {
	o := *c.choice.Offer(job.BestStudent)
	answers, passed := s.answers(p)
	alone, _ := c.scoring.answers(c.plain)
	o.Model, o.Milliseconds, o.Agreement, o.AsStudent = name, t.full, nil, new(frequency.Mean(matches(answers, alone), alone, false))
	if q := p.Classifier.Quick(); q != nil {
		o.Milliseconds, o.Worst, o.StudentShare, c.thresholds[name] = t.half+passed*t.full, t.half+t.full, passed, q.Threshold
	}
	c.noteAnswers(name, answers, c.scoring.full.Labels)
	if c.charge(&o, answers); slices.Contains(c.scoring.full.Labels, -1) {
		o.Accuracy, o.MeanRecall = nil, nil
	}
	return o
}

// charge moves an offer's accuracy by what some answers gain or lose against the student's. So the models stay comparable where the teacher has seen only
// some of the held-out images.
func (c *contest) charge(o *wire.Offer, answers []int) {
	labels := c.scoring.full.Labels
	if o.Accuracy == nil || slices.Contains(labels, -1) {
		return
	}
	alone, _ := c.scoring.answers(c.plain)
	moved := func(from float64, byClass bool) *float64 {
		change := frequency.Mean(matches(answers, labels), labels, byClass) - frequency.Mean(matches(alone, labels), labels, byClass)
		return new(min(max(from+change, 0), 1))
	}
	if o.Accuracy = moved(*o.Accuracy, false); o.MeanRecall != nil {
		o.MeanRecall = moved(*o.MeanRecall, true)
	}
}

// quickerThreshold treats the quick student and the student as a cascade's student and teacher. Where an image has no label, the student counts as right.
func (c *contest) quickerThreshold(t stages) float64 {
	alone, _ := c.scoring.answers(c.plain)
	boldest, unfamiliar := c.quick.scoring.answers(c.quick.at(0))
	truth := c.scoring.full.Labels
	if slices.Contains(truth, -1) {
		truth = alone
	}
	first, second := matches(boldest, truth), matches(alone, truth)
	var trials []cascade.Trial
	for i, g := range glances(c.quick.measured.Classifier, c.quick.scoring) {
		trials = append(trials, cascade.Trial{Gap: cascade.Gap(g.Quick), Student: first[i], Teacher: second[i]})
	}
	c.weigh(trials, truth)
	o := cascade.Options{Limit: c.options.Limit, Curve: new(cascade.NewCurve(trials))}
	o.Student.Milliseconds, o.Teacher.Milliseconds = t.half+unfamiliar*t.full, t.full
	if lacking := c.options.Lacking; lacking != nil {
		o.Lacking = new(*lacking + max(0, cascade.Lead(trials))) // A quick student that seems better than the student has been lucky.
	}
	return min(o.QuickerThreshold(), c.quick.threshold())
}

// stageCascade puts the quick student before a cascade, if it saves as much of the student's time there. It must then also be sure that the teacher is not needed.
func (c *contest) stageCascade(t stages) {
	both := c.choice.Offer(job.BestCascade)
	if both == nil {
		return
	}
	if threshold := c.quick.threshold() + c.options.Threshold(); c.quick.saves(threshold) {
		answers, passed := c.quick.scoring.answers(c.quick.at(threshold))
		both.Milliseconds += t.half - (1-passed)*t.full
		both.Worst, both.StudentShare, c.thresholds[job.BestCascade] = both.Worst+t.half, passed, c.quick.threshold()
		c.charge(both, answers)
	}
}

// standForQuick tells the choice that the run's own folder is now the model with the quick student. That is not so if an earlier choice has left a best model.
func (c *contest) standForQuick(ctx context.Context) error {
	_, err := storage.ReadAll(ctx, c.Run, wire.BestFolder+"/"+nn.ConfigFile, 16<<20)
	if errors.Is(err, storage.ErrNotFound) {
		c.choice.Chosen, c.choice.Reason, c.choice.Folder = job.BestQuick, cascade.QuickReason, c.Place
		return nil
	}
	return err
}
