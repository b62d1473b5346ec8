package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/job"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
	"pupil/internal/net/arch"
	"pupil/internal/net/novelty"
)

// This file makes a run's quick student. No timing has a part in that, so a job gives the same one on any machines.

// sighting has the outputs of a student and of its Halved network for the same images.
type sighting struct{ full, half model.Features }

// quickTrial is a quick student with the images that have measured it.
type quickTrial struct {
	*model.Quick // of the final student

	measured *model.Predictor // has that of the student which has not learned the held-out images
	scoring  sighting         // those of the held-out images that measure the run's models
	atSites  bool             // They are from the job's sites.
}

// passed is the share of the held-out images that go on to the student if the threshold is higher by some amount.
func (t *quickTrial) passed(more float64) float64 {
	q := *t.measured.Classifier.Quick()
	q.Threshold += more
	p, n := t.measured.WithQuick(&q), len(t.scoring.half.Labels)
	return float64(len(subset.Where(n, func(i int) bool { return !p.Glance(t.scoring.half.Result(i)).ByQuick }))) / float64(n)
}

// unquickened says why a student can have no quick one, or returns "".
func (e *evaluation) unquickened(m *model.Model, c *model.Classifier) string {
	switch config := m.Config; {
	case c == nil || !c.Own() || !c.Task().Traits().ByClass || len(c.Classes) < 2 || m.ExpectsFaces(nil):
		return "only a student that tells classes by itself has one"
	case e.job.Spec.Evaluate.MinRecall != "" || c.Recalls() != nil:
		return "with --min-recall, the student answers alone"
	case config.Architecture == arch.ONNX || config.Embedding || m.State.Ranges != nil:
		return "its network is made for one size"
	case config.Size < cascade.LeastQuickSize || config.Size%2 != 0:
		return fmt.Sprintf("that takes a student with an even size of %d pixels or more", cascade.LeastQuickSize)
	}
	return ""
}

// tryQuick returns the run's quick student, or why it has none. Unless the job names that model, it must save a fifth of the student's time.
func (e *evaluation) tryQuick(ctx context.Context, final, measured *model.Model) (_ *quickTrial, obstacle string, err error) {
	const hopeless = 0.75 // A correction has never brought so high a share down to cascade.MostPassed.
	c, err := measured.Present(ctx)
	if obstacle = e.unquickened(measured, c); obstacle != "" || err != nil {
		return nil, obstacle, err
	}
	e.network = "the quick student"
	held, err := e.sightHeldOut(ctx, measured)
	if err != nil {
		return nil, "", err
	} else if len(held.home.full.Labels)+len(held.away.full.Labels) < cascade.LeastQuickImages {
		return nil, fmt.Sprintf("its threshold takes %d held-out images", cascade.LeastQuickImages), nil
	}
	plain, asked := &model.Predictor{Model: measured, Classifier: c}, e.job.Spec.Evaluate.Best == job.BestQuick
	const slow = "too many images need the student's pixels"
	uncorrected := &model.Quick{Weights: make([]float32, len(c.Classes)*measured.FeatureWidth()), Bias: make([]float32, len(c.Classes))}
	if !asked && calibrateQuick(plain.WithQuick(uncorrected), held, sighting{}).passed(0) > hopeless {
		return nil, slow, nil
	}
	q, learned, err := e.fitQuick(ctx, measured, held)
	if err != nil {
		return nil, "", err
	}
	t := calibrateQuick(plain.WithQuick(q), held, learned)
	if q.Share = t.passed(0); !asked && q.Share > cascade.MostPassed {
		return nil, slow, nil
	}
	return t, "", e.finishQuick(ctx, t, final, learned)
}

// heldSightings are of the held-out images that the student has not learned.
type heldSightings struct{ home, validation, away sighting }

func (e *evaluation) sightHeldOut(ctx context.Context, m *model.Model) (h heldSightings, err error) {
	const enough = 1000
	look := func(d *dataset.Dataset, outputs func() (model.Features, error)) (s sighting) {
		var f model.Features
		if d != nil && err == nil {
			f, err = outputs()
		}
		if d != nil && err == nil {
			s, err = e.sight(ctx, m, d, f.Pick(e.unknown(f)))
		}
		return s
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

// sight adds the Halved network's outputs to a student's for some of a dataset's images.
func (e *evaluation) sight(ctx context.Context, m *model.Model, d *dataset.Dataset, full model.Features) (s sighting, err error) {
	sums, err := d.Sums(ctx)
	if err != nil || len(full.Sums) == 0 {
		return s, err
	}
	places := map[string]int{}
	for number, sum := range sums {
		places[sum] = number
	}
	numbers := make([]int, len(full.Sums))
	for i, sum := range full.Sums {
		numbers[i] = places[sum]
	}
	half, err := m.Halved()
	if err != nil {
		return s, err
	}
	s.full = full
	s.half, err = half.Collect(ctx, images.FromNumbers(d, numbers), e.counting(len(numbers), "images"))
	return s, err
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
	if learned, err = e.sight(ctx, m, e.job.Data, full.Pick(subset.Spread(subset.All(len(full.Labels)), enough))); err != nil {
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

// calibrateQuick gives a predictor's quick student a threshold that holds at home and at the sites.
func calibrateQuick(p *model.Predictor, held heldSightings, learned sighting) *quickTrial {
	t, q := &quickTrial{measured: p, scoring: held.home}, p.Classifier.Quick()
	if len(held.away.full.Labels) >= cascade.LeastImages || len(held.home.full.Labels) == 0 {
		t.scoring, t.atSites = held.away, true
	}
	home, away := glances(p.Classifier, held.home, held.validation), glances(p.Classifier, held.away)
	if q.Threshold = cascade.QuickThreshold(slices.Concat(home, away), glances(p.Classifier, learned)); len(away) >= cascade.LeastImages {
		q.Threshold = max(q.Threshold, cascade.QuickThreshold(away, nil))
	}
	return t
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

// finishQuick gives a trial the final student's quick one, with its reference for sites. After a refit, that inherits the limits of the measured one.
func (e *evaluation) finishQuick(ctx context.Context, t *quickTrial, final *model.Model, learned sighting) (err error) {
	measured := t.measured.Classifier.Quick()
	if t.Quick = measured; final != t.measured.Model {
		if t.Quick, learned, err = e.fitQuick(ctx, final, heldSightings{}); err != nil {
			return err
		}
		if t.Threshold, t.Share = measured.Threshold, measured.Share; t.Detector != nil && measured.Detector != nil {
			t.Detector.Inherit(measured.Detector)
		}
	}
	half, err := final.Halved()
	if err != nil {
		return err
	}
	e.familiarTo = map[*model.Model]model.Features{half: learned.half}
	t.Sites, err = e.siteReference(ctx, &model.Predictor{Model: half, Classifier: t.measured.WithQuick(nil).Classifier})
	return err
}

// answers returns the classes that the student gives the scoring images, alone and after its quick student.
func (t *quickTrial) answers() (alone, after []int) {
	bias := t.measured.Classifier.Confidence
	for i := range t.scoring.full.Labels {
		r := t.scoring.full.Result(i)
		alone = append(alone, vector.Argmax(model.Shifted(r.Logits, bias)))
		if first := t.measured.Glance(t.scoring.half.Result(i)); first.ByQuick {
			r = first
		}
		after = append(after, vector.Argmax(model.Shifted(r.Logits, bias)))
	}
	return alone, after
}
