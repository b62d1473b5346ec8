package heads

import (
	"context"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
)

// Calibrate measures the confidence of the model's classifier on the labelled images that the inputs name, and stores the new record with it.
func Calibrate(ctx context.Context, r *inference.Runner, m *model.Model, inputs []string) (*model.Calibrator, *confidence.Record, error) {
	p, err := r.OpenPredictor(ctx, m, inference.Choice{})
	if err != nil {
		return nil, nil, err
	}
	set, err := r.OpenFor(ctx, p.Task(), p.Classifier.Classes, inputs, r.Labels)
	if err != nil {
		return nil, nil, err
	}
	defer set.Close() // temporary files only
	if err := r.FindLargestFace(ctx, m, p.Classifier.Head, set); err != nil {
		return nil, nil, err
	}
	x := &model.Calibrator{Model: m, Classifier: p.Classifier}
	if err := feed(ctx, r, p, set, x); err != nil {
		return nil, nil, err
	}
	record, err := x.Save(ctx)
	return x, record, err
}

// feed adds each image that can judge the predictor, once, and says what it leaves out.
func feed(ctx context.Context, r *inference.Runner, p *model.Predictor, set *images.Set, x *model.Calibrator) error {
	var err error
	if p.Memory, err = learned.MemoryOf(ctx, p.Model, p.Classifier.Head); err != nil {
		return err
	} else if p.Memory.Incomplete {
		r.Note("the student has no full record of the images that it has learned; make sure that none of them is among these")
	}
	copies, seen := 0, map[string]bool{}
	s, err := r.Score(ctx, p, set, model.StreamConfig{}, func(a model.Answer) error {
		switch {
		case a.Truth == task.Truth{}:
		case seen[a.Sum]:
			copies++
		default:
			seen[a.Sum] = true
			return x.Add(a.Result, a.Truth)
		}
		return nil
	})
	unlabelled := s.Answered - len(s.Sums) - s.Learned - s.Predicted
	var left inference.Remarks
	left.Add(unlabelled, "%s without a label that the classifier knows", plural.Count(unlabelled, "image"))
	left.Add(s.Learned, "%s that the classifier has learned from", plural.Count(s.Learned, "image"))
	left.Add(s.Predicted, "%s with predicted labels (if you have checked them all, pass --assume checked)", plural.Count(s.Predicted, "image"))
	left.Add(copies, "%s", plural.Count(copies, "duplicate"))
	if left != nil {
		r.Say("left out: " + strings.Join(left, "; "))
	}
	return err
}
