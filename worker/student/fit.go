package student

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/net/novelty"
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
	out.Why = err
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
	if len(out.Held.Labels) > 0 {
		h, _, err := FitHead(m, fit, classes, c.Probe, c.Threads)
		if err != nil {
			return nil, err
		}
		out.Guesses = (&Classifier{Classes: h.Classes, head: h}).Guesses(out.Held)
		if err := out.compare(ctx, m, classes); err != nil {
			return nil, err
		}
	}
	h, p, err := FitHead(m, f, classes, c.Probe, c.Threads)
	if err != nil {
		return nil, err
	}
	h.Threshold = ChooseThreshold(out.Guesses)
	if out.Seen != nil && *out.Seen > 0 { // what the student was trained on lies closer together than new images do
		h.Detector = novelty.Fit(fit.Values, out.Held.Values, f.Width)
	} else {
		h.Detector = novelty.Fit(f.Values, nil, f.Width)
	}
	out.Head, out.Loss, out.Converged = h, p.Loss, p.Converged
	return out, nil
}

// hold sets images aside that can judge a classifier, and returns those that it may learn from: a share of the given ones that the
// student was not trained on, and if there are none the held-out images of its job.
func (o *Fit) hold(ctx context.Context, m *Model, f Features, classes []string, c FitConfig, t *Training) (fit Features, err error) {
	var fresh []int // images that the student was not trained on, as far as is known
	for i, sum := range f.Sums {
		if t == nil || !t.Images.Has(sum) {
			fresh = append(fresh, i)
		}
	}
	if t != nil {
		seen := len(f.Labels) - len(fresh)
		o.Seen = &seen
	}
	if c.Holdout == 0 {
		return f, nil
	}
	labels := make([]int, len(fresh))
	for i, at := range fresh {
		labels[i] = f.Labels[at]
	}
	if _, test := Holdout(labels, c.Holdout); len(test) > 0 {
		held := make([]bool, len(f.Labels))
		for _, i := range test {
			held[fresh[i]] = true
		}
		var out, in []int
		for i, h := range held {
			if h {
				out = append(out, i)
			} else {
				in = append(in, i)
			}
		}
		o.From, o.Held = HeldFromImages, f.Pick(out)
		return f.Pick(in), nil
	}
	if t == nil || t.Test == nil || len(fresh) > 0 {
		return f, nil
	}
	held, err := m.Collect(ctx, images.FromDataset(t.Test, 0).As(classes), c.Stream)
	if err != nil {
		return f, fmt.Errorf("the held-out images of the student's job: %w", err)
	}
	given := NewKnown(f.Sums)
	var judge []int
	for i, l := range held.Labels {
		if l >= 0 && !given.Has(held.Sums[i]) {
			judge = append(judge, i)
		}
	}
	if len(judge) > 0 {
		o.From, o.Held = HeldFromRun, held.Pick(judge)
	}
	return f, nil
}

// compare judges the classifier that the student has by the held-out images that it has not learned from, if it knows their classes.
func (o *Fit) compare(ctx context.Context, m *Model, classes []string) error {
	present, err := m.Present(ctx)
	if err != nil || present == nil || !present.Knows(classes) {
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
	held, guesses := o.Held.Pick(judge), make([]Guess, len(judge))
	for i, at := range judge {
		guesses[i] = o.Guesses[at]
	}
	n := float64(len(judge))
	o.Rival = &Rivalled{
		Present: float64(Right(present.Guesses(held), held, classes)) / n, New: float64(Right(guesses, held, classes)) / n, Images: len(judge),
	}
	return nil
}
