package model

import (
	"cmp"
	"context"

	"pupil/internal/base/plain"
	"pupil/internal/base/usage"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// This file holds what a user may change about a classifier's answers. The commands and package student share it, and its errors name the flags.

// Adjustment changes how a classifier weighs its classes, and when a cascade asks its teacher.
type Adjustment struct {
	Prior        string             // see Classifier.UsePrior; "": the classifier's own
	TeacherShare *float64           // see Cascade.SetShare; nil: the stored one
	MinRecall    confidence.Recalls // see Classifier.UseRecalls; nil: the classifier's default
	Int8         bool               // The network is to run with --int8.
}

// Overrule lets a threshold for all tags or boxes, which may be nil, take the place of the model's default recalls.
func (a *Adjustment) Overrule(threshold *float64, t task.Task) error {
	_, gated := t.(task.Gated)
	switch {
	case threshold == nil || !gated:
	case len(a.MinRecall) > 0:
		return usage.Errorf("--threshold and --min-recall both set the thresholds; use only one of them")
	default:
		a.MinRecall = confidence.Recalls{}
	}
	return nil
}

// Apply adjusts a classifier, which may be nil.
func (a Adjustment) Apply(classifier *Classifier) error {
	if a.Int8 && classifier != nil && classifier.Confidence != nil && !classifier.Confidence.Int8 && a.wantsRecalls(classifier) {
		return usage.Errorf("--int8 moves the scores that the recall rests on; leave it out, or measure them again with pupil calibrate --int8")
	}
	if a.Prior != "" && classifier == nil {
		return usage.Errorf("--prior needs a classifier, and there is none; leave it out")
	} else if a.Prior != "" {
		if err := classifier.UsePrior(a.Prior); err != nil {
			return usage.Errorf("--prior: %w", err)
		}
	}
	switch share := a.TeacherShare; {
	case share == nil:
	case !(*share >= 0 && *share <= 1):
		return usage.Errorf("--teacher-share is %v; it must be 0 to 1", *share)
	case classifier == nil || classifier.Cascade() == nil:
		return usage.Errorf("--teacher-share is for a cascade, which this model is not; leave it out, or make one with pupil eval RUN --best=cascade")
	default:
		classifier.Cascade().SetShare(*share)
	}
	return a.useRecalls(classifier)
}

func (a Adjustment) wantsRecalls(c *Classifier) bool {
	return len(a.MinRecall) > 0 || a.MinRecall == nil && len(c.Recalls()) > 0
}

func (a Adjustment) useRecalls(classifier *Classifier) error {
	if classifier == nil && len(a.MinRecall) > 0 {
		return usage.Errorf("--min-recall needs a classifier, and there is none; leave it out")
	} else if classifier == nil {
		return nil
	}
	switch err := classifier.UseRecalls(a.MinRecall); {
	case err == nil:
		return nil
	case a.MinRecall == nil:
		return usage.Errorf("the model has --min-recall %s, but %w; --min-recall %s does without", plain.Text(classifier.Recalls().String()), err, confidence.NoRecalls)
	default:
		return usage.Errorf("--min-recall: %w", err)
	}
}

// DefaultTop is the usual number of classes for each image.
const DefaultTop = 5

// Limits say how many classes an answer has, and when it is accepted. A nil pointer is a choice that was not made.
type Limits struct {
	Top        *int     // most classes for each image; nil: DefaultTop
	Threshold  *float64 // see task.Options; nil: the classifier's own
	MaxNovelty *float64 // see task.Options; nil: 1
}

// Check refuses the limits that are wrong for any model.
func (l Limits) Check() error {
	switch {
	case l.Top != nil && *l.Top < 1:
		return usage.Errorf("--top is %d; it must be at least 1", *l.Top)
	case l.Threshold != nil && !(*l.Threshold >= 0 && *l.Threshold <= 1):
		return usage.Errorf("--threshold is %v; it must be 0 to 1", *l.Threshold)
	case l.MaxNovelty != nil && !(*l.MaxNovelty > 0):
		return usage.Errorf("--max-novelty is %v; it must be above 0", *l.MaxNovelty)
	}
	return nil
}

// Suit refuses the limits that mean nothing for a task.
func (l Limits) Suit(t task.Task) error {
	switch traits := t.Traits(); {
	case l.Threshold != nil && *l.Threshold == 0 && traits.ZeroThreshold != "":
		return usage.Errorf("--threshold is 0, which %s", traits.ZeroThreshold)
	case l.Top != nil && !traits.ByClass:
		return Inapplicable("top", t.Name())
	case l.Threshold != nil && !traits.ByClass && traits.ZeroThreshold == "":
		return Inapplicable("threshold", t.Name())
	}
	return nil
}

// UseLimits decides when an image shows none of the classes: by the limits, or else by its novelty, or else by the classifier's threshold. It reports
// whether a threshold has replaced the check of the novelty.
func (p *Predictor) UseLimits(ctx context.Context, l Limits) (replaced bool, err error) {
	detects := p.Classifier.Detector != nil
	if !detects && l.MaxNovelty != nil {
		return false, usage.Errorf("--max-novelty: %s", NoDetector)
	}
	err = p.UseOwnLimits(ctx, *cmp.Or(l.Top, new(DefaultTop)))
	o := &p.Options
	o.Threshold, o.MaxNovelty = *cmp.Or(l.Threshold, &o.Threshold), *cmp.Or(l.MaxNovelty, &o.MaxNovelty)
	_, gated := p.Task().(task.Gated)
	if replaced = detects && l.Threshold != nil && l.MaxNovelty == nil && !gated; replaced {
		o.MaxNovelty = 0
	}
	return replaced, err
}

// NoDetector says why a classifier has no novelty, and what to do.
const NoDetector = "this classifier has no novelty score; add one with pupil eval RUN --write, or fit a head on 20 or more images with pupil fit-head"

// Inapplicable is the error for a flag that means nothing for a task.
func Inapplicable(flag, task string) error {
	return usage.Errorf("--%s does not apply to the task %s; leave it out", flag, task)
}
