package student

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/novelty"
	"pupil/internal/task/tasks"
	"pupil/worker/student/images"
)

// FitConfig says how a classifier is fitted to labelled images.
type FitConfig struct {
	Probe   ProbeConfig // a C of 0 is chosen by cross-validation
	Holdout float64     // share of each class by which the classifier is judged; 0: none
	Threads int
	Stream  StreamConfig // how held-out images of the student's run are computed, where the given ones cannot judge
}

// Where held-out images come from.
const (
	HeldFromImages = "images" // the given ones
	HeldFromRun    = "run"    // those of the student's job: it was trained on all that are given
)

// Fit is a classifier that was fitted, and what is known about it.
type Fit struct {
	Head      *Head   // fitted to all images
	Loss      float64 // of all images, in nat, with the penalty
	Converged bool
	C         float64 // inverse strength of the penalty

	Seen *int  // of the images, those that the student was trained on; nil: not known
	Why  error // then: why not

	From    string    // HeldFromImages or HeldFromRun; "": no images are held out
	Held    Features  // the images by which it was judged, with labels of the given classes; the student has not learned from them
	Guesses []Guess   // for them, by a classifier that was fitted without them
	Rival   *Rivalled // the classifier that the student has, nil: none that can be compared
}

// Rivalled is how a new classifier and the present one name the same held-out images.
type Rivalled struct {
	Present, New float64 // accuracies
	Images       int
}

// Better says whether the present classifier is.
func (r *Rivalled) Better() bool { return r != nil && r.Present > r.New }

// Fit fits a head to images with labels, judges it by images that neither it nor the student has learned from, and compares it with the
// classifier that the student has.
func (m *Model) Fit(ctx context.Context, f Features, classes []string, c FitConfig) (*Fit, error) {
	out := &Fit{C: c.Probe.C}
	training, err := m.Training(ctx)
	if err != nil && !errors.Is(err, ErrNoTraining) {
		return nil, err
	}
	if out.Why = err; len(classes) == 1 {
		return out, out.fitSingle(m, f, classes[0], training)
	}
	fit, err := out.hold(ctx, m, f, classes, c, training)
	if err != nil {
		return nil, err
	}
	if c.Probe.C == 0 {
		c.Probe.C = DefaultProbeConfig().C
		if v, err := ChoosePenalty(fit, c.Probe, c.Threads); err == nil { // else there are too few images to choose by
			c.Probe.C = v.C
		}
		out.C = c.Probe.C
	}
	var record *confidence.Record
	if len(out.Held.Labels) > 0 {
		h, _, err := FitHead(m, fit, classes, c.Probe, c.Threads)
		if err != nil {
			return nil, err
		}
		judged := &Classifier{Classes: h.Classes, head: h}
		if record, err = judged.fitFeatures(out.Held, classes); err != nil {
			return nil, err
		}
		h.temper(record)
		out.Guesses = judged.Guesses(out.Held)
		if err := out.compare(ctx, m, classes); err != nil {
			return nil, err
		}
	}
	h, p, err := FitHead(m, f, classes, c.Probe, c.Threads)
	if err != nil {
		return nil, err
	}
	h.temper(record)
	if out.Seen != nil && *out.Seen > 0 { // what the student was trained on lies closer together than new images do
		h.Detector = novelty.Fit(fit.Values, out.Held.Values, f.Width)
	} else {
		h.Detector = novelty.Fit(f.Values, nil, f.Width)
	}
	out.Head, out.Loss, out.Converged = h, p.Loss, p.Converged
	return out, nil
}

// ErrSingle says that the images of a single class do not suffice for a head. Test for it with errors.Is.
var ErrSingle = fmt.Errorf("a head for one class only flags what is unlike it, and needs %d different images for that", novelty.LeastImages)

// fitSingle makes the head of a single class. It always names that class, so its detector is all that it knows.
func (o *Fit) fitSingle(m *Model, f Features, class string, t *Training) error {
	d := novelty.Fit(f.Values, nil, f.Width)
	if d == nil {
		return ErrSingle
	}
	if t != nil {
		o.Seen = new(t.Images.Count(f.Sums))
	}
	o.Converged, o.Head = true, &Head{
		Classes: []string{class}, Width: f.Width, Weights: make([]float32, f.Width), Bias: []float32{0}, Student: m.Digest, Fitted: NewKnown(f.Sums), Detector: d,
	}
	return nil
}

// hold sets images aside that can judge a classifier, and returns those that it may learn from: a share of the given ones that the
// student was not trained on, and if there are none the held-out images of its job.
func (o *Fit) hold(ctx context.Context, m *Model, f Features, classes []string, c FitConfig, t *Training) (fit Features, err error) {
	fresh := subset.Where(len(f.Sums), func(i int) bool { return t == nil || !t.Images.Has(f.Sums[i]) }) // not known to have been trained on
	if t != nil {
		seen := len(f.Labels) - len(fresh)
		o.Seen = &seen
	}
	if c.Holdout == 0 {
		return f, nil
	}
	if _, test := Holdout(subset.Pick(f.Labels, fresh), c.Holdout); len(test) > 0 {
		held := make([]bool, len(f.Labels))
		for _, i := range test {
			held[fresh[i]] = true
		}
		o.From, o.Held = HeldFromImages, f.Pick(subset.Pick(fresh, test))
		return f.Pick(subset.Where(len(held), func(i int) bool { return !held[i] })), nil
	}
	if t == nil || t.Test == nil || len(fresh) > 0 {
		return f, nil
	}
	held, err := m.Collect(ctx, images.FromDataset(t.Test, 0).As(classes), c.Stream)
	if err != nil {
		return f, fmt.Errorf("the held-out images of the student's job: %w", err)
	}
	given := NewKnown(f.Sums)
	judge := subset.Where(len(held.Labels), func(i int) bool { return held.Labels[i] >= 0 && !given.Has(held.Sums[i]) })
	if len(judge) > 0 {
		o.From, o.Held = HeldFromRun, held.Pick(judge)
	}
	return f, nil
}

// compare judges the classifier that the student has by the held-out images that it has not learned from, if it knows their classes.
func (o *Fit) compare(ctx context.Context, m *Model, classes []string) error {
	present, err := m.Present(ctx)
	if err != nil || present == nil || present.Task() != tasks.Default || !present.Knows(classes) {
		return err
	}
	var judge []int
	for i, sum := range o.Held.Sums {
		if present.Own() && o.Seen != nil || !present.Own() && present.head.Fitted != nil && !present.head.Fitted.Has(sum) {
			judge = append(judge, i)
		}
	}
	if len(judge) == 0 {
		return nil
	}
	held, guesses := o.Held.Pick(judge), subset.Pick(o.Guesses, judge)
	n := float64(len(judge))
	o.Rival = &Rivalled{
		Present: float64(Right(present.Guesses(held), held, classes)) / n, New: float64(Right(guesses, held, classes)) / n, Images: len(judge),
	}
	return nil
}
