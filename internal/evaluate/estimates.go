package evaluate

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/fewshot"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
	"pupil/internal/teach"
)

// addEstimates adds to the figures what the run knows of new images besides the held-out ones.
func (e *evaluation) addEstimates(ctx context.Context, m *model.Model, c *model.Classifier, f *verdict.Figures) error {
	const most = 1000 // labels that are cross-validated; with more, some should be held out
	if e.homeImages() > 0 || !e.job.Spec.FitsHead() {
		return nil
	}
	labels, err := e.job.Data.Labels(ctx)
	if err != nil {
		return err
	}
	labelled := len(slices.DeleteFunc(slices.Clone(labels), func(label int) bool { return label < 0 }))
	if f.Unlabelled, f.OnlyExamples = labelled == 0, e.onlyExamples(labels); f.Unlabelled || f.OnlyExamples || labelled > most {
		return nil
	}
	v, err := e.crossValidate(ctx)
	if err != nil {
		return fmt.Errorf("cross-validate: %w", err)
	} else if v == nil {
		return nil
	}
	own, err := e.features(ctx, m, e.job.Data, 0)
	if err != nil {
		return err
	}
	learned, err := e.accuracy(c, own)
	if err != nil {
		return err
	}
	if v.Learned, f.Classifier.CrossValidated = *learned, v; e.job.Spec.AimsAtRecall() {
		v.MeanRecall, f.Worth = true, frequency.Worth(own.Labels)
	}
	if f.Effect, err = e.effectOfLabels(ctx, labels); err != nil {
		return err
	}
	if err := e.addAgreement(ctx, m, c, v); err != nil {
		return fmt.Errorf("compare the student with its teacher: %w", err)
	}
	return e.estimateConfidence(ctx, m, c, v)
}

// onlyExamples reports whether a class was learned from its name alone. The labels of the others then say nothing about the accuracy.
func (e *evaluation) onlyExamples(labels []int) bool {
	head, classes := e.job.Spec.Teacher.Head, e.job.Data.Manifest().Classes
	for label, members := range subset.ByClass(labels, len(classes)) {
		if len(members) == 0 && head.Prompt != "" && classes[label] != head.Other {
			return true
		}
	}
	return false
}

// effectOfLabels returns the design effect of the labelled training images. It goes by the sizes of their groups alone.
func (e *evaluation) effectOfLabels(ctx context.Context, labels []int) (float64, error) {
	groups, err := e.job.Data.Groups(ctx)
	var g confidence.Groups
	for i, group := range groups {
		if labels[i] >= 0 {
			g.Add(group, 0)
		}
	}
	return g.Effect(), err
}

// addAgreement counts how often the student gives its teacher's answer for the unlabelled images that were held out.
func (e *evaluation) addAgreement(ctx context.Context, m *model.Model, c *model.Classifier, v *wire.CrossValidation) error {
	own, err := e.taughtSpare(ctx, m)
	if err != nil || len(own.Labels) == 0 {
		return err
	}
	agreement, err := e.accuracy(c, own)
	if err == nil {
		v.Compared, v.Agreement = len(own.Labels), *agreement
	}
	return err
}

// taughtSpare is spared, with the teacher's answers for labels.
func (e *evaluation) taughtSpare(ctx context.Context, m *model.Model) (model.Features, error) {
	own, err := e.spared(ctx, m)
	if err != nil || len(own.Labels) == 0 {
		return own, err
	}
	head, theirs, err := e.teacherHead(ctx, e.spare)
	if err != nil {
		return own, err
	}
	answers := map[string]int{}
	for i, sum := range theirs.Sums {
		answers[sum] = 1 + vector.Argmax(head.RawLogits(theirs.Row(i), nil))
	}
	own.Labels = make([]int, len(own.Sums))
	for i, sum := range own.Sums {
		own.Labels[i] = answers[sum] - 1
	}
	return own.Labelled(), nil
}

// spared returns the trained student's features of the unlabelled held-out images that are no training images too.
func (e *evaluation) spared(ctx context.Context, m *model.Model) (model.Features, error) {
	if e.spare == nil {
		return model.Features{}, nil
	}
	if e.spareFeatures == nil {
		trained, err := e.learnedAmong(ctx, m, e.spare)
		if err != nil {
			return model.Features{}, err
		}
		f, err := e.features(ctx, m, e.spare, e.plan.Teacher.Test)
		if err != nil {
			return f, err
		}
		e.spareFeatures = new(f.Pick(subset.Where(len(f.Sums), func(i int) bool { return !trained[f.Sums[i]] })))
	}
	return *e.spareFeatures, nil
}

// crossValidate measures heads on the features of two networks that have not learned the labels: the teacher, and the student before its first step.
func (e *evaluation) crossValidate(ctx context.Context) (*wire.CrossValidation, error) {
	j := e.job
	if known, err := e.knowsTraining(ctx, j.Spec.Teacher.Model); known || j.Spec.Dataset.Assisted || err != nil {
		return nil, err
	}
	trial, err := teach.Try(ctx, j, e.extraction(ctx))
	if err != nil || trial.Tried == 0 {
		return nil, err
	}
	if known, err := e.knowsTraining(ctx, j.Spec.Student.Init); err != nil {
		return nil, err
	} else if known || j.Spec.Student.Continues { // The first student has already learned these images.
		return &wire.CrossValidation{Labels: trial.Tried, Teacher: trial.Accuracy}, nil
	}
	student, err := e.openUntrained(ctx)
	if err != nil {
		return nil, err
	}
	f, err := e.features(ctx, student, j.Data, 0)
	if err != nil {
		return nil, err
	}
	p := fewshot.Problem{Width: f.Width, Classes: len(e.classes), Features: f.Values, Labels: f.Labels, Threads: e.Threads}
	p.Groups, p.LabelPrior = trial.GroupsOf(f.Sums), j.Spec.Teacher.Head.LabelPrior
	untrained, _, err := fewshot.Validate(ctx, p)
	return &wire.CrossValidation{Labels: trial.Tried, Teacher: trial.Accuracy, Untrained: untrained}, err
}
