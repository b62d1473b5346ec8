package extract

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
	"pupil/internal/teach"
)

// Exam names the images on which a teacher of classes is scored.
type Exam struct {
	Held           *dataset.Dataset // nil: the training images must do
	Learned        map[string]bool  // the checksums of the held-out images that the teacher has learned, which do not count
	Fitted, Scored int              // the most training images that a head is fitted to, and the most held-out ones
}

// Grades are the results of an Exam. They are mean recalls if the teacher's head keeps the labels' prior apart, and otherwise accuracies.
type Grades struct {
	Images int  // that were scored
	Held   bool // they are held-out ones, and not training images

	Own    *float64 // of the teacher's own classifier; nil: it does not name all the classes
	Linear bool     // that classifier can be a head
	Fitted *float64 // of a head that is fitted to the training images; nil: no image is held out
}

// Examine scores the teacher on labelled images. Its features of them stay in the cache.
func (o Options) Examine(ctx context.Context, e Exam) (g Grades, err error) {
	j, err := o.Open(ctx)
	if err != nil {
		return g, err
	}
	m, err := teach.Teacher(j)
	if err != nil {
		return g, err
	}
	m.Int8 = o.Teacher.Quantized
	if m.Cache, err = userCache(); err != nil {
		return g, err
	}
	classes := j.Data.Manifest().Classes
	train, err := sampleFeatures(ctx, m, j.Data, classes, e.Fitted, nil)
	if err != nil || len(train.Labels) == 0 {
		return g, err
	}
	scored, err := sampleFeatures(ctx, m, e.Held, classes, e.Scored, e.Learned)
	if err != nil {
		return g, err
	}
	if g.Held = len(scored.Labels) > 0; !g.Held {
		scored = train
	}
	g.Images = len(scored.Labels)
	right := make([]float64, g.Images)
	mark := func(image, guess int) {
		if right[image] = 0; guess == scored.Labels[image] {
			right[image] = 1
		}
	}
	if own, err := m.Classifier(nil); err == nil && own.Knows(classes) {
		for image, guess := range own.Guesses(scored) {
			mark(image, slices.Index(classes, guess.Class))
		}
		g.Own, g.Linear = new(frequency.Mean(right, scored.Labels, o.Teacher.Head.LabelPrior)), m.LastLayer(classes) != nil
	}
	if !g.Held {
		return g, nil
	}
	head, err := fewshot.Train(ctx, fewshot.Problem{
		Width: train.Width, Classes: len(classes), Features: train.Values, Labels: train.Labels, LabelPrior: o.Teacher.Head.LabelPrior, Threads: system.Threads(),
	})
	if err != nil {
		return g, err
	}
	head.Logits(vector.Flat(scored.Values, scored.Width), 1, func(image int, logits []float32) { mark(image, vector.Argmax(logits)) })
	g.Fitted = new(frequency.Mean(right, scored.Labels, o.Teacher.Head.LabelPrior))
	return g, nil
}

// sampleFeatures computes those of at most so many images of a dataset, which may be nil. It takes only images of some classes, and none whose checksum is in a set.
func sampleFeatures(ctx context.Context, m *model.Model, d *dataset.Dataset, classes []string, most int, without map[string]bool) (f model.Features, err error) {
	if d == nil {
		return f, nil
	}
	labels, err := d.Labels(ctx)
	if err != nil {
		return f, err
	}
	sums, err := d.Sums(ctx)
	if err != nil {
		return f, err
	}
	places := images.Match(d.Manifest().Classes, classes)
	numbers := subset.Where(len(labels), func(i int) bool { return labels[i] >= 0 && places[labels[i]] >= 0 && !without[sums[i]] })
	if len(numbers) == 0 {
		return f, nil
	}
	numbers = subset.Pick(numbers, dataset.SpreadLabels(subset.Pick(labels, numbers), most))
	return m.Collect(ctx, images.FromNumbers(d, numbers).As(classes), model.StreamConfig{Threads: system.Threads(), SkipBroken: true})
}
