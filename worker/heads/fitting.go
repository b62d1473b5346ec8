package heads

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
	"pupil/internal/net/novelty"
	"pupil/internal/task"
)

// FitConfig says how a head is fitted to labelled images.
type FitConfig struct {
	Task    task.Targeted     // nil: the labels are classes
	Probe   model.ProbeConfig // for classes; a C of 0 is chosen by cross-validation
	Holdout float64           // share of each class by which the head is judged; 0: none
	Groups  string            // the rule that has given the images their groups
	Threads int
	Stream  model.StreamConfig // how the held-out images of the student's run are computed, if they are needed
}

// Where held-out images come from.
const (
	HeldFromImages = "images" // the given ones
	HeldFromRun    = "run"    // those of the student's job, because the student was trained on all the given ones
)

// Judged is a head that was fitted, and what is known about it.
type Judged struct {
	Head *model.Head // fitted to all images

	Seen *int  // how many of the images the student was trained on, with copies of such and others of their groups; nil: not known
	Why  error // why Seen is nil

	Predicted int // how many of the others have predicted labels, and so cannot judge the head either

	Held         model.Features // the images that the head was judged by; the student has not learned from them
	Rival        *Comparison    // with the student's present classifier; nil: there is none that can be compared
	Present, New *task.Score    // the scores behind Rival

	// For classes:
	Loss      float64 // of all images, in nat, with the penalty
	Converged bool
	C         float64       // inverse strength of the penalty
	From      string        // HeldFromImages or HeldFromRun; "": no images are held out
	Guesses   []model.Guess // for Held, by a head that was fitted without them

	Score task.Score // on Held: for classes that of the Guesses, and otherwise by cross-validation

	measured *model.Head                           // that was fitted without Held, and so has scores to set a recall by; nil: there is none
	memory   *model.Memory                         // of the student
	fresh    []int                                 // the images that can judge the head
	validate func(held []int) (task.Scorer, error) // scores some images of Held, each by a head that was fitted without it
	merit    func(task.Score) float64              // higher is better
}

// Comparison is how well the present classifier and a new one do on the same held-out images.
type Comparison struct {
	Present, New float64 // accuracies, or for a Targeted task its skill
	Images       int
}

// Better reports whether the present classifier is better than the new one.
func (r *Comparison) Better() bool { return r != nil && r.Present > r.New }

// FitTo fits a head to labelled images, judges it by images that neither it nor the student has learned from, and compares it with the student's
// present classifier. names are those of the head's logits.
func FitTo(ctx context.Context, m *model.Model, f model.Features, names []string, c FitConfig) (*Judged, error) {
	training, err := learned.TrainingOf(ctx, m)
	if err != nil && !errors.Is(err, learned.ErrNoTraining) {
		return nil, err
	}
	out := &Judged{C: c.Probe.C, Why: err}
	if out.memory, err = learned.MemoryOf(ctx, m, nil, c.Groups); err != nil {
		return nil, err
	}
	var excluded model.Excluded
	out.fresh = excluded.Admitted(out.memory, f)
	if out.Predicted = excluded.Predicted; training != nil {
		out.Seen = new(excluded.Learned + excluded.Grouped)
	}
	switch {
	case c.Task != nil:
		err = out.regress(ctx, m, f, names, c, training)
	case len(names) == 1:
		err = out.fitSingle(m, f, names[0])
	default:
		err = out.classify(ctx, m, f, names, c, training)
	}
	if err != nil {
		return nil, err
	}
	var groups []string
	for _, o := range f.Origins {
		groups = append(groups, o.Group)
	}
	out.Head.Groups = grouping.Mark(c.Groups, groups)
	return out, out.compare(ctx, m, names)
}

// classify fits a softmax classifier, first without the held-out images and then with them.
func (o *Judged) classify(ctx context.Context, m *model.Model, f model.Features, classes []string, c FitConfig, t *learned.Training) error {
	rest, err := o.hold(ctx, m, f, classes, c, t)
	if err != nil {
		return err
	}
	if c.Probe.C == 0 {
		c.Probe.C = model.DefaultProbeConfig().C
		if v, err := model.ChoosePenalty(rest, c.Probe, c.Threads); err == nil { // else there are too few images to choose by
			c.Probe.C = v.C
		}
	}
	var record *confidence.Record
	if len(o.Held.Labels) > 0 {
		h, _, err := model.FitHead(m, rest, classes, c.Probe, c.Threads)
		if err != nil {
			return err
		}
		judged := &model.Predictor{Model: m, Classifier: h.Classifier()}
		if record, err = judged.Classifier.FitFeatures(o.Held, classes); err != nil {
			return err
		}
		h.Temper(record)
		o.measured = h
		o.Guesses, o.merit = judged.Classifier.Guesses(o.Held), func(s task.Score) float64 { return s.Value }
		o.validate = func(held []int) (task.Scorer, error) { return judged.Score(o.Held.Pick(held).Results(classes), nil) }
		scorer, err := o.validate(subset.All(len(o.Held.Labels)))
		if err != nil {
			return err
		}
		o.Score = scorer.Score()
	}
	h, p, err := model.FitHead(m, f, classes, c.Probe, c.Threads)
	if err != nil {
		return err
	}
	h.Temper(record.Inherited())
	if o.familiar() {
		h.Detector = novelty.Fit(rest.Values, o.Held.Values, f.Width)
	} else {
		h.Detector = novelty.Fit(f.Values, nil, f.Width)
	}
	o.Head, o.Loss, o.Converged, o.C = h, p.Loss, p.Converged, c.Probe.C
	return nil
}

// regress fits and calibrates the head of a Targeted task, whose own solver also cross-validates it. All images must have targets.
func (o *Judged) regress(ctx context.Context, m *model.Model, f model.Features, names []string, c FitConfig, training *learned.Training) error {
	t := c.Task
	fitted, err := t.Fit(ctx, names, f.Targets, fewshot.Problem{Width: f.Width, Features: f.Values, Groups: kinNames(f), Threads: c.Threads})
	if err != nil {
		return err
	}
	h := &model.Head{Classes: names, Width: f.Width, Weights: fitted.Weights, Bias: fitted.Bias, Student: m.Digest, Fitted: model.NewKnown(f.Sums), Task: t}
	if h.Calibration, err = t.Calibrate(names, fitted.Validated); err != nil {
		return err
	}
	var fresh model.Features
	if o.familiar() && training.Test != nil {
		if fresh, err = m.Collect(ctx, images.FromDataset(training.Test, novelty.MostImages), c.Stream); err != nil {
			return fmt.Errorf("the held-out images of the student's job: %w", err)
		}
	}
	h.Detector = novelty.Fit(f.Values, fresh.Pick(subset.Where(len(fresh.Sums), func(i int) bool { return !h.Fitted.Has(fresh.Sums[i]) })).Values, f.Width)
	unseen := slices.DeleteFunc(fitted.Validated, func(e task.Example) bool {
		_, fresh := slices.BinarySearch(o.fresh, e.Image)
		return !fresh
	})
	for i, e := range unseen {
		unseen[i].Group = f.Origin(e.Image).Group
	}
	scorer, err := task.Validate(t, names, unseen)
	if err != nil {
		return err
	}
	record, err := h.Classifier().FitExamples(unseen)
	if err != nil {
		return err
	}
	h.Temper(record.Inherited())
	rows := make([]int, len(unseen))
	for i, e := range unseen {
		rows[i] = e.Image
	}
	o.Head, o.Score, o.Held, o.merit = h, scorer.Score(), f.Pick(rows), task.Score.Skill
	o.validate = func(held []int) (task.Scorer, error) { return task.Validate(t, names, subset.Pick(unseen, held)) }
	return h.Check()
}

// familiar reports whether the student was trained on some of the images. These lie closer together than new ones, so they cannot set a detector's limit.
func (o *Judged) familiar() bool { return o.Seen != nil && *o.Seen > 0 }

// ErrSingle says that the images of a single class do not suffice for a head. Test for it with errors.Is.
var ErrSingle = fmt.Errorf("a head for one class only flags what is unlike it, and needs %d different images for that", novelty.LeastImages)

// fitSingle makes the head of a single class. It always names that class, so its detector is all that it knows.
func (o *Judged) fitSingle(m *model.Model, f model.Features, class string) error {
	d := novelty.Fit(f.Values, nil, f.Width)
	if d == nil {
		return ErrSingle
	}
	o.Converged, o.Head = true, &model.Head{
		Classes: []string{class}, Width: f.Width, Weights: make([]float32, f.Width), Bias: []float32{0}, Student: m.Digest, Fitted: model.NewKnown(f.Sums), Detector: d,
	}
	return nil
}

// hold fills Held, and returns the other images. Held is a share of the given images that are new to the student or, if none are new, the held-out
// images of the student's job.
func (o *Judged) hold(ctx context.Context, m *model.Model, f model.Features, classes []string, c FitConfig, t *learned.Training) (fit model.Features, err error) {
	if c.Holdout == 0 {
		return f, nil
	}
	if test := holdOut(f, o.fresh, c.Holdout); len(test) > 0 {
		held := make([]bool, len(f.Labels))
		for _, i := range test {
			held[i] = true
		}
		o.From, o.Held = HeldFromImages, f.Pick(test)
		return f.Pick(subset.Where(len(held), func(i int) bool { return !held[i] })), nil
	}
	if t == nil || t.Test == nil || len(o.fresh) > 0 {
		return f, nil
	}
	held, err := m.Collect(ctx, images.FromDataset(t.Test, 0).As(classes), c.Stream)
	if err != nil {
		return f, fmt.Errorf("the held-out images of the student's job: %w", err)
	}
	given := model.NewKnown(f.Sums)
	judge := subset.Where(len(held.Labels), func(i int) bool {
		return held.Labels[i] >= 0 && !given.Has(held.Sums[i]) && !o.memory.Has(held.Sums[i], model.Origin{})
	})
	if len(judge) > 0 {
		o.From, o.Held = HeldFromRun, held.Pick(judge)
	}
	return f, nil
}

// compare scores the student's present classifier and the new head on the held-out images that are new to both, if they answer the same question.
func (o *Judged) compare(ctx context.Context, m *model.Model, names []string) error {
	if len(o.Held.Labels) == 0 {
		return nil
	}
	present, err := m.Present(ctx)
	if err != nil || present == nil || present.Task() != o.Head.Classifier().Task() {
		return err
	}
	if _, binned := present.Task().(task.Binned); !binned && !present.Knows(names) {
		return nil
	}
	held := subset.Where(len(o.Held.Sums), func(i int) bool {
		return present.Own() && o.Seen != nil || !present.Own() && present.Head.Fitted != nil && !present.Head.Fitted.Has(o.Held.Sums[i])
	})
	if len(held) == 0 {
		return nil
	}
	before, err := (&model.Predictor{Model: m, Classifier: present}).Score(o.Held.Pick(held).Results(names), nil)
	if err != nil {
		return err
	}
	after, err := o.validate(held)
	if err != nil {
		return err
	}
	if was, is := before.Score(), after.Score(); was.Images > 0 && is.Images > 0 {
		o.Present, o.New, o.Rival = &was, &is, &Comparison{Present: o.merit(was), New: o.merit(is), Images: len(held)}
	}
	return nil
}

// keepRecalls gives the new head some recalls, and returns what they cost. Only a head that has not learned the held-out images can promise one, so that takes
// the place of the Head.
func (o *Judged) keepRecalls(wanted confidence.Recalls) ([]confidence.Point, error) {
	h := o.measured
	if h == nil || h.Confidence == nil {
		return nil, errors.New("no held-out images can set its threshold")
	}
	h.Detector, h.Groups, h.Confidence.MinRecall = o.Head.Detector, o.Head.Groups, wanted
	points, err := h.Classifier().PointsAt(wanted)
	if err == nil {
		o.Head = h
	}
	return points, err
}
