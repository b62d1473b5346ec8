package extract

import (
	"context"
	"errors"
	"io"

	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/kernel/transformer"
	"pupil/internal/learn/feature"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/internal/task/overlay"
	"pupil/internal/teach"
)

// This file holds what a teacher that detects adds to Teach.

// Glance returns the objects that a detector finds in a few images with at least some score, as their targets. It takes each image in the tiles that it
// needs. progress may be nil.
func Glance(ctx context.Context, address string, w model.Words, least float64, sample []dataset.Image, progress func(done int)) (targets []string, err error) {
	x, err := Open(ctx, feature.Spec{Address: address, Int8: transformer.QuantizingPays()})
	if err != nil {
		return nil, err
	}
	w.Threads, x.Model.Int8 = system.Threads(), x.Model.Int8 && x.Config.Transformer.Depth > 0 // only a transformer is known to bear it
	p := &model.Predictor{Model: x.Model, Options: task.Options{Threshold: least}}
	if p.Classifier, _, err = x.Describe(ctx, w); errors.Is(err, model.ErrWords) {
		return nil, usage.Mark(err)
	} else if err != nil {
		return nil, err
	}
	set := images.FromFunc(len(sample), func(i int) ([]byte, error) {
		data, _ := sample[i].Read(ctx) // packing reports what cannot be read
		return data, nil
	})
	err = p.Results(ctx, set, model.StreamConfig{Threads: w.Threads, SkipBroken: true, Progress: progress}).Each(func(r model.Result) error {
		if r.Broken == nil {
			targets = append(targets, detector.TargetOf(p.Predict(r)))
		}
		return nil
	})
	return targets, err
}

// describeObjects adds what a detector has found, and draws the sheet unless there is nothing to show or no file to write.
func (l *Result) describeObjects(ctx context.Context, d *dataset.Dataset, a *teach.Answers, sheet sheetWriter) error {
	if l.Targets, l.Unseen = detector.SureTargets(a.Probabilities, d.Count(), a.Head.Classes), a.CheckSeen(); sheet == nil {
		return nil
	}
	cells, drawn, err := detector.Sheet(ctx, d, a.Probabilities, a.Head.Classes)
	if l.Drawn = drawn; drawn == 0 || err != nil {
		return err
	}
	return sheet(func(w io.Writer) error { return overlay.WriteCells(w, cells) })
}

// Predict returns a student's predictions for n images, and nil for those that cannot be decoded. It calls read from several goroutines.
func Predict(ctx context.Context, address string, threads, n int, read func(i int) ([]byte, error)) (all []task.Prediction, err error) {
	m, err := inference.Open(ctx, address)
	if err != nil {
		return nil, err
	}
	p, err := m.OpenPredictor(ctx, nil)
	if err != nil {
		return nil, err
	}
	err = p.Results(ctx, images.FromFunc(n, read), model.StreamConfig{Threads: threads, SkipBroken: true}).Each(func(r model.Result) error {
		if all = append(all, nil); r.Broken == nil {
			all[len(all)-1] = p.Predict(r)
		}
		return nil
	})
	return all, err
}
