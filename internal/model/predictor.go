package model

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/learn/cascade"
	"pupil/internal/task"
)

// Predictor takes images to their task's predictions. Whether its network is pooled, dense or a cascade is its own matter.
type Predictor struct {
	Model      *Model
	Classifier *Classifier // with its head, calibration and novelty detector
	Options    task.Options
	Memory     *Memory // Score leaves out its images; nil: the caller gives only new ones
}

// OpenPredictor returns the predictor with a head or, if h is nil, with the network's own classifier. It has the calibration, the novelty detector,
// the sites, the cascade and the quick student that are stored with either.
func (m *Model) OpenPredictor(ctx context.Context, h *Head) (*Predictor, error) {
	c, err := m.Classifier(h)
	if err != nil {
		return nil, usage.Mark(err)
	}
	if err = m.Calibrate(ctx, c); err == nil && c.Own() {
		c.Detector, err = m.OwnDetector(ctx)
	}
	if err == nil {
		err = m.openSites(ctx, c)
	}
	if err == nil {
		err = usage.Mark(cmp.Or(m.openCascade(ctx, c), m.openQuick(ctx, c)))
	}
	return &Predictor{Model: m, Classifier: c}, err
}

// StoredThreshold returns the probability below which an image seems to show none of the classes, or 0 if none is stored with the classifier.
func (p *Predictor) StoredThreshold(ctx context.Context) (_ float64, err error) {
	var t *Threshold
	if c := p.Classifier; c.Own() && c.Task().Traits().ByClass {
		t, err = p.Model.ownThreshold(ctx)
	} else if c.Head != nil {
		t = c.Head.Threshold
	}
	if t == nil {
		return 0, err
	}
	return t.Probability, err
}

// PredictorOf returns the predictor for logits that come from elsewhere, such as an exported file. It has no Model.
func PredictorOf(t task.Task, names []string, c task.Calibration) *Predictor {
	return &Predictor{Classifier: &Classifier{Classes: names, task: t, Untempered: c}}
}

// Task says what the predictions mean.
func (p *Predictor) Task() task.Task { return p.Classifier.Task() }

// Predict returns the prediction for a network's outputs.
func (p *Predictor) Predict(r Result) task.Prediction {
	o := p.Options
	o.Top, o.Scored = max(1, o.Top), r.Target != ""
	c, by := p.Classifier, cascade.Student
	switch {
	case r.Dense != nil:
		return c.PredictMap(r.Dense, o)
	case c.cascade == nil && c.quick == nil:
		return c.Predict(r.Pooled, r.Logits, o)
	case r.ByQuick:
		c, by, r.Pooled = new(*c), cascade.Quick, r.Glance
		c.Detector = c.quick.Detector
	case r.Teacher != nil:
		c, by, r = c.cascade.Teacher.Classifier, cascade.Teacher, *r.Teacher
	}
	out := c.outputs(r.Pooled, r.Logits)
	out.AnsweredBy = by
	return c.Task().Predict(out, o)
}

// network takes a set of images to the outputs that Predict needs.
type network interface {
	Stream(ctx context.Context, set *images.Set, c StreamConfig, take func(Result) error) error
}

func (p *Predictor) network() network {
	if c := p.Classifier.cascade; c != nil {
		return cascaded{p.Model, c}
	}
	return p.Model
}

// Results are a network's outputs for some images, whether they are computed now, were stored, or come from an exported file.
type Results struct {
	Classes []string                            // that a Result's Label is an index of
	Each    func(take func(Result) error) error // hands them to take in their order, and ends with its error
	Groups  map[string]string                   // of the images, by their sums; nil: those of their Origin
}

// Results computes what Predict needs of a set of images, when Each is called.
func (p *Predictor) Results(ctx context.Context, set *images.Set, c StreamConfig) Results {
	c.finder, c.Sign = p.Classifier.Finder(), c.Sign || p.Memory.Signs()
	c.Dense = p.Model.Dense() || c.finder != nil
	if p.Classifier.quick != nil && c.Explain == nil { // A heat map explains the student's answer.
		c.quick = p
	}
	return Results{Classes: set.Classes, Each: func(take func(Result) error) error { return p.network().Stream(ctx, set, c, take) }}
}

// ResultsOf are results that have been computed already, whose labels are indices of classes.
func ResultsOf(classes []string, list []Result) Results {
	return Results{Classes: classes, Each: func(take func(Result) error) error {
		for _, r := range list {
			if err := take(r); err != nil {
				return err
			}
		}
		return nil
	}}
}

// Results are those of stored features, whose labels are indices of classes.
func (f Features) Results(classes []string) Results {
	return Results{Classes: classes, Each: func(take func(Result) error) error {
		for i := range f.Labels {
			if err := take(f.Result(i)); err != nil {
				return err
			}
		}
		return nil
	}}
}

// Result is the inverse of Add.
func (f Features) Result(i int) Result {
	at := func(texts []string) string {
		if texts == nil {
			return ""
		}
		return texts[i]
	}
	return Result{Name: at(f.Names), Label: f.Labels[i], Target: at(f.Targets), Sum: at(f.Sums), Origin: f.Origin(i), Pooled: f.Row(i), Logits: f.Logits[i*f.Outputs:][:f.Outputs]}
}

// Answer is the prediction for one image, beside the image's label.
type Answer struct {
	Result
	Prediction task.Prediction
	Truth      task.Truth // zero: the image has no label that the predictor could give, or cannot measure it
	Given      task.Truth // the label also if the predictor lacks its class
	Index      int        // among the results, the broken ones included
}

// Grade judges the answer for an image whose Given is not zero.
func (p *Predictor) Grade(a Answer) (task.Grade, error) {
	out := task.Outputs{Names: p.Classifier.Classes, Map: a.Dense}
	if a.Dense == nil {
		out.Logits = p.Classifier.RawLogits(a.Pooled, p.Classifier.Settle(a.Result).Logits)
	}
	g, err := p.Task().Grade(a.Prediction, out, a.Given)
	if err != nil {
		return g, fmt.Errorf("the label of %s: %w", a.Name, err)
	}
	return g, nil
}

// Scoring is what Predictor.Score found.
type Scoring struct {
	task.Scorer
	Scored  int            // images that have a Truth
	Unknown map[string]int // the other images, by a class that the predictor lacks; "": they have no label
	Broken  int            // images that could not be decoded
	Excluded

	Answered           int // images that were not broken
	ByQuick, ByTeacher int // those of them that a cascade's first and last stage have answered
}

// Score predicts each image, and scores the labelled ones that are new. It is the only such loop: evaluation, validation in training, exports, heads and predict all use
// it. each is called for every image that is not broken, before that is scored, and may be nil.
func (p *Predictor) Score(results Results, each func(Answer) error) (*Scoring, error) {
	s := &Scoring{Scorer: p.Task().NewScorer(), Unknown: map[string]int{}}
	byClass, places := p.Task().Traits().ByClass, images.Match(results.Classes, p.Classifier.Classes)
	index := -1
	return s, results.Each(func(r Result) error {
		if index++; r.Broken != nil {
			s.Broken++
			return nil
		}
		if s.Answered++; r.Teacher != nil {
			s.ByTeacher++
		} else if r.ByQuick {
			s.ByQuick++
		}
		a := Answer{Result: r, Prediction: p.Predict(r), Index: index}
		switch {
		case !byClass && r.Target != "":
			a.Truth.Target, a.Given.Target = r.Target, r.Target
		case !byClass || r.Label < 0:
			s.Unknown[""]++
		case places[r.Label] < 0:
			a.Given.Class = results.Classes[r.Label]
			s.Unknown[a.Given.Class]++
		default:
			a.Truth.Class = p.Classifier.Classes[places[r.Label]]
			a.Given = a.Truth
		}
		if a.Truth != (task.Truth{}) && !s.Admits(p.Memory, r.Sum, r.Origin) {
			a.Truth = task.Truth{}
		}
		if a.Truth != (task.Truth{}) {
			a.Truth.Group = cmp.Or(results.Groups[r.Sum], r.Origin.Group)
		}
		if each != nil {
			if err := each(a); err != nil {
				return err
			}
		}
		if a.Truth == (task.Truth{}) {
			return nil
		}
		s.Scored++
		if err := s.Add(a.Prediction, a.Truth); err != nil {
			return fmt.Errorf("the label of %s: %w", r.Name, err)
		}
		return nil
	})
}

// UseOwnLimits gives each answer up to top classes, and lets the classifier decide when an image shows none of them: by its novelty, or else by its threshold.
func (p *Predictor) UseOwnLimits(ctx context.Context, top int) (err error) {
	p.Options = task.Options{Top: top, MaxNovelty: 1}
	if p.Classifier.Detector == nil {
		p.Options.Threshold, err = p.StoredThreshold(ctx)
	}
	return err
}
