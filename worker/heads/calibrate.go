package heads

import (
	"context"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
)

// CalibrateOptions are the user's choices for Calibrate.
type CalibrateOptions struct {
	MinRecall confidence.Recalls // become the classifier's default; nil: it keeps those that it has
	Groups    string             // see dataset.Parts.UseGroups
}

// Calibration is what Calibrate has stored.
type Calibration struct {
	Images        int                // 0: only the recalls have changed
	Before, After *confidence.Record // of the answers for those images
	Points        []confidence.Point
}

// Calibrate measures the confidence of the model's classifier on the labelled images that the inputs name, and stores the new record with it.
// Without inputs, it only stores the recalls, which rest on the images of the last calibration.
func Calibrate(ctx context.Context, r *inference.Runner, m *model.Model, inputs []string, o CalibrateOptions) (*Calibration, error) {
	p, err := r.OpenStored(ctx, m, inference.Choice{})
	if err != nil {
		return nil, err
	}
	if err := p.Classifier.CheckRecalls(o.MinRecall); err != nil {
		return nil, usage.Errorf("--min-recall: %w", err)
	}
	if len(inputs) == 0 {
		stored := *p.Classifier
		if err := (inference.Choice{MinRecall: o.MinRecall}).Adjust(p.Classifier); err != nil {
			return nil, err
		}
		if err := m.SaveRecalls(ctx, &stored, o.MinRecall); err != nil {
			return nil, err
		}
		return &Calibration{Points: p.Classifier.Points()}, refresh(ctx, r, m)
	}
	set, err := openNew(ctx, r, p, inputs, o.Groups)
	if err != nil {
		return nil, err
	}
	defer set.Close() // temporary files only
	if err := r.FindLargestFace(ctx, m, p.Classifier.Head, set); err != nil {
		return nil, err
	}
	x := model.NewCalibrator(p)
	if err := feed(ctx, r, x.Predictor, set, x); err != nil {
		return nil, err
	}
	c := &Calibration{Images: x.Images, Before: x.Before.Record()}
	if c.After, c.Points, err = x.Save(ctx, o.MinRecall); err != nil {
		return c, err
	}
	return c, refresh(ctx, r, m)
}

// openNew opens the images that are to calibrate a predictor, in their groups.
func openNew(ctx context.Context, r *inference.Runner, p *model.Predictor, inputs []string, rule string) (*images.Set, error) {
	o, labels := inference.EveryImage(p.Task().Traits().ByClass), r.Labels
	o.Known, labels.Task = p.Classifier.Classes, p.Task().Name()
	set, _, err := r.OpenGrouped(ctx, inputs, labels, o, rule, learned.Grouped(ctx, p.Model, p.Classifier.Head)())
	return set, err
}

// feed adds each image that can judge the predictor, once, and says what it leaves out.
func feed(ctx context.Context, r *inference.Runner, p *model.Predictor, set *images.Set, x *model.Calibrator) error {
	var err error
	if p.Memory, err = learned.MemoryOf(ctx, p.Model, p.Classifier.Head, set.GroupRule()); err != nil {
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
			return x.Add(a)
		}
		return nil
	})
	unlabelled := s.Answered - s.Scored - s.Learned - s.Grouped - s.Predicted
	var left inference.Remarks
	left.Add(unlabelled, "%s without a label that the classifier knows", plural.Count(unlabelled, "image"))
	left.Add(s.Learned, "%s that the classifier has learned from", plural.Count(s.Learned, "image"))
	left.Add(s.Grouped, "%s of groups that it has learned (--groups none keeps them)", plural.Count(s.Grouped, "image"))
	left.Add(s.Predicted, "%s with predicted labels (if you have checked them all, pass --assume checked)", plural.Count(s.Predicted, "image"))
	left.Add(copies, "%s", plural.Count(copies, "duplicate"))
	if left != nil {
		r.Say("left out: " + strings.Join(left, "; "))
	}
	return err
}
