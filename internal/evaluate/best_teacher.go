package evaluate

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
	"pupil/internal/net/novelty"
	"pupil/internal/task"
	"pupil/internal/teach"
)

// This file makes a model of a job's teacher: one network with a head.

// teacherFeatures are the first teacher's, of the images of a held-out dataset that the student has not learned.
func (e *evaluation) teacherFeatures(ctx context.Context, d *dataset.Dataset) (model.Features, error) {
	f, err := e.firstFeatures(ctx, d)
	return f.Pick(e.unknown(f)), err
}

// pairs returns the images of a held-out dataset, which may be nil, that both networks have seen. Where an image has no label, the teacher's
// probabilities stand in for one.
func (c *contest) pairs(ctx context.Context, d *dataset.Dataset) ([]pair, error) {
	if d == nil {
		return nil, nil
	}
	theirs, err := c.teacherFeatures(ctx, d)
	if err != nil {
		return nil, err
	}
	var own model.Features
	if c.network = "the student"; d == c.spare {
		own, err = c.spared(ctx, c.measured)
	} else {
		own, err = c.features(ctx, c.measured, d, c.plan.Teacher.Test)
	}
	return c.pair(theirs, own), err
}

// pairsAtSites is pairs for the held-out images of the job's sites.
func (c *contest) pairsAtSites(ctx context.Context) ([]pair, error) {
	theirs, err := c.awayFeatures(ctx, c.teacher)
	if err != nil {
		return nil, err
	}
	own, err := c.awayFeatures(ctx, c.measured)
	return c.pair(theirs, own), err
}

// pair joins the teacher's features with the student's outputs of the same images.
func (c *contest) pair(theirs, own model.Features) (all []pair) {
	rows := map[string]int{}
	for i, sum := range own.Sums {
		rows[sum] = i
	}
	for i, sum := range theirs.Sums {
		row, found := rows[sum]
		if !found {
			continue
		}
		p := pair{Result: own.Result(row)}
		p.Result.Teacher = new(theirs.Result(i))
		truth := c.head.Probabilities(theirs.Row(i), nil)
		logits := model.Shifted(p.Logits, c.own)
		p.student, p.teacher = vector.Argmax(logits), vector.Argmax(truth)
		if p.Label >= 0 {
			clear(truth)
			truth[p.Label] = 1
		}
		p.Trial = cascade.Trial{Gap: cascade.Gap(logits), Student: truth[p.student], Teacher: truth[p.teacher]}
		all = append(all, p)
	}
	return all
}

// lessons are the first teacher's features of some training images, with what the job knows about each.
type lessons struct {
	model.Features
	answers []float64 // of the job's head, [images, logits]
}

// lessons samples the training images that the teacher has seen, without those of no class.
func (e *evaluation) lessons(ctx context.Context, a *teach.Answers) (l lessons, err error) {
	l.Features, l.answers, err = a.Lessons(ctx, e.job, e.extraction(ctx))
	return l, err
}

// with adds some labelled images.
func (l lessons) with(held model.Features, logits int) lessons {
	l.Values, l.Labels = slices.Concat(l.Values, held.Values), slices.Concat(l.Labels, held.Labels)
	l.answers = slices.Concat(l.answers, make([]float64, len(held.Labels)*logits))
	if l.Targets != nil {
		l.Targets = slices.Concat(l.Targets, held.Targets)
	}
	return l
}

// refitHead fits a head to the labels and, for classes, to the job's answers for the other images.
func (e *evaluation) refitHead(ctx context.Context, l lessons, names []string) (*model.Head, error) {
	spec := e.job.Spec.Teacher.Head
	p := fewshot.Problem{Width: l.Width, Classes: len(names), Features: l.Values, Labels: l.Labels, Balance: spec.Balance, Open: spec.Open, Threads: e.Threads}
	p.LabelPrior = spec.LabelPrior
	var fitted *fewshot.Head
	if t, ok := e.job.Task.(task.Targeted); ok {
		h, err := t.Fit(ctx, names, l.Targets, p)
		if err != nil {
			return nil, err
		}
		fitted = &h.Head
	} else {
		var err error
		p.Hints, p.Information = l.answers, spec.Information
		if e.job.Spec.Dataset.Sites != "" {
			fitted, err = fewshot.Imitate(ctx, p, nil)
		} else {
			fitted, err = fewshot.Fit(ctx, p)
		}
		if err != nil {
			return nil, err
		}
	}
	return &model.Head{Classes: names, Width: l.Width, Weights: fitted.Weights, Bias: fitted.Bias}, nil
}

// soleHead returns the job's head or, if that needs a second network too, one that does without.
func (e *evaluation) soleHead(ctx context.Context) (*model.Classifier, error) {
	a, err := teach.AnswersOf(ctx, e.job, e.extraction(ctx))
	if err != nil {
		return nil, err
	}
	h := a.Head
	if e.job.Second != nil {
		l, err := e.lessons(ctx, a)
		if err != nil {
			return nil, err
		}
		if h, err = e.refitHead(ctx, l, h.Classes); err != nil {
			return nil, err
		}
	}
	return h.For(e.job.Task), nil
}

// finalHead is the head to deliver, with its calibration and novelty detector. If the student has learned the held-out images in the end, so does the head.
func (c *contest) finalHead(ctx context.Context) (*model.Head, error) {
	c.network = "the teacher"
	c.report("its head")
	a, err := teach.AnswersOf(ctx, c.job, c.extraction(ctx))
	if err != nil {
		return nil, err
	}
	l, err := c.lessons(ctx, a)
	if err != nil {
		return nil, err
	}
	var held model.Features
	if c.test != nil {
		if held, err = c.teacherFeatures(ctx, c.test); err != nil {
			return nil, err
		}
	}
	measured := c.head.Head
	h := &model.Head{Classes: measured.Classes, Width: measured.Width, Weights: slices.Clone(measured.Weights), Bias: slices.Clone(measured.Bias)}
	if c.final.Refitted() && len(held.Labels) > 0 && !c.job.Spec.Teacher.Head.Own {
		l = l.with(held, len(h.Classes))
		if h, err = c.refitHead(ctx, l, h.Classes); err != nil {
			return nil, err
		}
	}
	h.Detector = novelty.Fit(l.Pick(subset.Spread(subset.All(len(l.Labels)), novelty.MostImages)).Values, nil, l.Width)
	if err = c.calibrateHead(ctx, h, c.grouped(held)); c.final.Refitted() || len(held.Labels) == 0 {
		h.Confidence = h.Confidence.Inherited()
	}
	return h, err
}

// calibrateHead gives the final head the calibration that held-out images give the measured one. Without any, tags and numbers are cross-validated.
func (c *contest) calibrateHead(ctx context.Context, h *model.Head, held model.Features) (err error) {
	t, targeted := c.job.Task.(task.Targeted)
	if !targeted {
		record, err := c.head.FitFeatures(held, c.classes)
		h.Confidence = c.head.Confidence // The head's own record has the priors, even if the images are too few.
		h.Temper(record)
		return err
	}
	examples := c.head.Examples(held)
	if len(examples) == 0 {
		if examples, err = c.teacherExamples(ctx, false); err != nil {
			return err
		}
	}
	if h.Calibration, err = t.Calibrate(h.Classes, examples); err != nil {
		return err
	}
	h.Task = t
	record, err := h.Classifier().FitExamples(examples)
	h.Temper(record)
	return err
}
