package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/net/novelty"
)

// This file makes a run's quick student. No timing has a part in that, so a job gives the same one on any machines.

// sighting has the outputs of a student and of its Halved network for the same images of a dataset.
type sighting struct {
	from       *dataset.Dataset
	full, half model.Features
}

// quickTrial is a quick student with the images that have measured it.
type quickTrial struct {
	measured *model.Predictor // of the student that has not learned the held-out images, with its quick student
	learned  sighting         // the training images that it was fitted to
	scoring  sighting
}

// at returns the measured predictor with another threshold.
func (t *quickTrial) at(threshold float64) *model.Predictor {
	q := *t.measured.Classifier.Quick()
	q.Threshold = threshold
	return t.measured.WithQuick(&q)
}

// threshold is the one that is safe for every class.
func (t *quickTrial) threshold() float64 { return t.measured.Classifier.Quick().Threshold }

// passed is the share of the held-out images that go on to the student at a threshold.
func (t *quickTrial) passed(threshold float64) float64 {
	_, share := t.scoring.answers(t.at(threshold))
	return share
}

// saves reports whether the quick student saves a fifth of the student's time at a threshold.
func (t *quickTrial) saves(threshold float64) bool { return t.passed(threshold) <= cascade.MostPassed }

// answers returns the classes that a predictor gives the images, and the share of them that its student has to answer.
func (s sighting) answers(p *model.Predictor) (classes []int, passed float64) {
	for i := range s.full.Labels {
		var r model.Result
		if p.Classifier.Quick() != nil {
			r = p.Glance(s.half.Result(i))
		}
		if !r.ByQuick {
			r, passed = s.full.Result(i), passed+1
		}
		classes = append(classes, vector.Argmax(model.Shifted(r.Logits, p.Classifier.Confidence)))
	}
	return classes, passed / float64(len(classes))
}

// unquickened says why a student that has faster forms can have no quick one, or returns "".
func unquickened(m *model.Model, held heldSightings) string {
	switch config := m.Config; {
	case config.Architecture == arch.ONNX || config.Embedding:
		return "its network is made for one size"
	case config.Size < cascade.LeastQuickSize || config.Size%2 != 0:
		return fmt.Sprintf("that takes a student with an even size of %d pixels or more", cascade.LeastQuickSize)
	case len(held.home.full.Labels)+len(held.away.full.Labels) < cascade.LeastQuickImages:
		return fmt.Sprintf("its threshold takes %d held-out images", cascade.LeastQuickImages)
	}
	return ""
}

// tryQuick gives the measured student a quick one, whose threshold holds at home and at the sites.
func (e *evaluation) tryQuick(ctx context.Context, plain *model.Predictor, held heldSightings) (t *quickTrial, err error) {
	e.network = "the quick student"
	for _, s := range []*sighting{&held.home, &held.validation, &held.away} {
		if *s, err = e.halve(ctx, plain.Model, *s); err != nil {
			return nil, err
		}
	}
	q, learned, err := e.fitQuick(ctx, plain.Model, held)
	if err != nil {
		return nil, err
	}
	t = &quickTrial{measured: plain.WithQuick(q), learned: learned, scoring: held.scoring()}
	c := t.measured.Classifier
	home, away := glances(c, held.home, held.validation), glances(c, held.away)
	if q.Threshold = cascade.QuickThreshold(slices.Concat(home, away), glances(c, learned)); len(away) >= cascade.LeastImages {
		q.Threshold = max(q.Threshold, cascade.QuickThreshold(away, nil))
	}
	return t, nil
}

// heldSightings are of the held-out images that the student has not learned.
type heldSightings struct{ home, validation, away sighting }

// atSites reports whether the images from the job's sites measure the run's models.
func (h heldSightings) atSites() bool {
	return len(h.away.full.Labels) >= cascade.LeastImages || len(h.home.full.Labels) == 0
}

// scoring returns the images that measure the run's models.
func (h heldSightings) scoring() sighting {
	if h.atSites() {
		return h.away
	}
	return h.home
}

// sightHeldOut returns the student's own outputs, without those of its Halved network.
func (e *evaluation) sightHeldOut(ctx context.Context, m *model.Model) (h heldSightings, err error) {
	const enough = 1000
	look := func(d *dataset.Dataset, outputs func() (model.Features, error)) sighting {
		var f model.Features
		if d != nil && err == nil {
			f, err = outputs()
		}
		return sighting{from: d, full: f.Pick(e.unknown(f))}
	}
	h.home = look(cmp.Or(e.test, e.spare), func() (model.Features, error) {
		if e.test == nil {
			return e.spared(ctx, m)
		}
		return e.features(ctx, m, e.test, enough)
	})
	h.validation = look(e.validation, func() (model.Features, error) { return e.features(ctx, m, e.validation, enough) })
	h.away = look(e.test, func() (model.Features, error) { return e.awayFeatures(ctx, m) })
	return h, err
}

// halve adds the outputs of a student's Halved network to a sighting.
func (e *evaluation) halve(ctx context.Context, m *model.Model, s sighting) (sighting, error) {
	half, err := m.Halved()
	if err == nil {
		s.half, err = e.seeAgain(ctx, half, s)
	}
	return s, err
}

// seeAgain returns another network's outputs for the images of a sighting.
func (e *evaluation) seeAgain(ctx context.Context, m *model.Model, s sighting) (f model.Features, err error) {
	if len(s.full.Sums) == 0 {
		return f, nil
	}
	sums, err := s.from.Sums(ctx)
	if err != nil {
		return f, err
	}
	places := map[string]int{}
	for number, sum := range sums {
		places[sum] = number
	}
	numbers := make([]int, len(s.full.Sums))
	for i, sum := range s.full.Sums {
		numbers[i] = places[sum]
	}
	return m.Collect(ctx, images.FromNumbers(s.from, numbers), e.counting(len(numbers), "images"))
}

// fitQuick fits a quick student's correction and novelty detector to a sample of the training images, and returns that sample too. The correction is a
// ridge regression on what the Halved network's logits lack of the student's.
func (e *evaluation) fitQuick(ctx context.Context, m *model.Model, held heldSightings) (q *model.Quick, learned sighting, err error) {
	const (
		enough  = 1000 // images
		penalty = 0.5  // of the mean squared length of the features
	)
	full, found := e.familiarTo[m]
	if !found {
		if full, err = e.familiarFeatures(ctx, m); err != nil {
			return nil, learned, err
		}
	}
	if learned, err = e.halve(ctx, m, sighting{from: e.job.Data, full: full.Pick(subset.Spread(subset.All(len(full.Labels)), enough))}); err != nil {
		return nil, learned, err
	}
	half, lacking := learned.half, slices.Clone(learned.full.Logits)
	for i, v := range half.Logits {
		lacking[i] -= v
	}
	fit := fewshot.WeightedRidge(slices.Clone(half.Values), half.Width, lacking, slices.Repeat([]float64{1}, len(half.Labels)), penalty*float64(half.Width))
	evidence := novelty.Evidence{HeldOut: slices.Concat(held.home.half.Values, held.validation.half.Values), Sites: [][]float32{held.away.half.Values}}
	return &model.Quick{Weights: fit.Weights, Bias: fit.Bias, Detector: novelty.FitWith(half.Values, half.Width, evidence)}, learned, nil
}

// glances returns the logits that a classifier and its quick student give some images.
func glances(c *model.Classifier, sightings ...sighting) (all []cascade.Glance) {
	for _, s := range sightings {
		for i := range s.full.Labels {
			r := s.half.Result(i)
			all = append(all, cascade.Glance{
				Quick:   model.Shifted(c.Quick().Correct(r.Pooled, r.Logits), c.Confidence),
				Student: model.Shifted(s.full.Result(i).Logits, c.Confidence),
				Novel:   !c.Quick().Familiar(r.Pooled, 1),
			})
		}
	}
	return all
}

// finishQuick returns the final student's quick one, with its reference for sites. After a refit, that inherits the limits of the measured one.
func (e *evaluation) finishQuick(ctx context.Context, t *quickTrial, final *model.Model) (q *model.Quick, err error) {
	e.network = "the quick student"
	measured, learned := t.measured.Classifier.Quick(), t.learned
	if q = new(*measured); final != t.measured.Model {
		if q, learned, err = e.fitQuick(ctx, final, heldSightings{}); err != nil {
			return nil, err
		}
		if q.Detector != nil && measured.Detector != nil {
			q.Detector.Inherit(measured.Detector)
		}
	}
	half, err := final.Halved()
	if err != nil {
		return nil, err
	}
	e.familiarTo = map[*model.Model]model.Features{half: learned.half}
	q.Sites, err = e.siteReference(ctx, &model.Predictor{Model: half, Classifier: t.measured.WithQuick(nil).Classifier})
	return q, err
}
