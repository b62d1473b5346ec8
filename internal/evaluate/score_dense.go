package evaluate

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/images"
	"pupil/internal/evaluate/verdict"
	"pupil/internal/job"
	"pupil/internal/model"
	"pupil/internal/task"
)

// scoreDense is the scoringStage for a task whose maps may be too large to keep. Each pass over the images computes those that were not kept.
func (e *evaluation) scoreDense(ctx context.Context, final, m *model.Model, r *Report) error {
	m.KeepMaps(e.Shares.mapsOf(ctx, m))
	c, err := m.Classifier(nil)
	if err != nil {
		return err
	}
	p, f := &model.Predictor{Model: m, Classifier: c}, verdict.Maps{Task: r.Task, Known: e.known, Leaked: e.review.Leaked, MeasuredStep: e.measuredStep}
	held, err := e.annotated(ctx, e.test)
	switch t := e.job.Spec.Teacher; {
	case err != nil:
	case e.validation != nil:
		f.Validated, err = true, e.validateDense(ctx, final, p)
	case len(held) > 0:
		err = e.calibrateDense(ctx, final, p, e.heldOut(ctx, p, subset.Spread(held, calibrating)))
	case e.test != nil && t != nil && t.Head.Detect:
		f.Agreement, err = e.agreeDense(ctx, final, p)
		r.Agreement = f.Agreement
	default:
		f.ByCount, err = true, e.calibrateByCount(ctx, final, p)
	}
	if err != nil {
		return err
	}
	recorder := model.NewRecorder(p.Task())
	score, mistakes, err := e.score(ctx, p, e.heldOut(ctx, p, held), recorder.Add)
	if err == nil && e.Run != nil && e.validation == nil && len(held) >= model.LeastImages {
		err = offerBoth(ctx, recorder.Record(), p.Model, final)
	}
	if err != nil {
		return err
	}
	if score.Images > 0 {
		r.Score = &score
	}
	if e.Run != nil {
		if f.Sheet, err = e.drawPredictions(ctx, p, held); err != nil {
			return err
		}
	}
	if r.StartScore, err = e.scoreStart(ctx, m, held); err != nil {
		return fmt.Errorf("evaluate the start: %w", err)
	}
	f.Start, f.Lost = r.StartScore, lost(m)
	f.Student, f.Held, f.Classes, f.Calibration, f.Mistakes = r.Score, len(held), c.Classes, c.Untempered, mistakes
	r.Verdict = verdict.OfMaps(f)
	return nil
}

// calibrating is the most images that a dense student is calibrated on.
const calibrating = 500

// validateDense calibrates a student on the job's validation set, and records how far its answers there can be trusted.
func (e *evaluation) validateDense(ctx context.Context, final *model.Model, p *model.Predictor) error {
	numbers, err := e.annotated(ctx, e.validation)
	if err != nil {
		return err
	}
	if numbers = subset.Spread(numbers, calibrating); len(numbers) == 0 {
		return p.Model.Calibrate(ctx, p.Classifier)
	}
	results := func() model.Results {
		return p.Results(ctx, images.FromNumbers(e.validation, numbers), e.counting(len(numbers), "validation images"))
	}
	if err := e.calibrateDense(ctx, final, p, results()); err != nil || e.Run == nil || len(numbers) < model.LeastImages {
		return err
	}
	recorder := model.NewRecorder(p.Task())
	if _, err := p.Score(results(), recorder.Add); err != nil {
		return fmt.Errorf("dataset.validation: %w", err)
	}
	return offerBoth(ctx, recorder.Record(), p.Model, final)
}

// agreeDense calibrates and scores a student by its detector's boxes in the held-out images. The score is nil if these have none.
func (e *evaluation) agreeDense(ctx context.Context, final *model.Model, p *model.Predictor) (*task.Score, error) {
	e.network = "the teacher"
	numbers, targets, err := e.labelHeldOut(ctx)
	if err != nil {
		return nil, fmt.Errorf("evaluate the teacher: %w", err)
	}
	e.network = "the student"
	results := withTargets(e.heldOut(ctx, p, numbers), targets)
	if err := e.calibrateDense(ctx, final, p, results); err != nil {
		return nil, err
	}
	scoring, err := p.Score(results, nil)
	if err != nil {
		return nil, fmt.Errorf("dataset.test: %w", err)
	}
	if score := scoring.Score(); score.Images > 0 {
		return &score, nil
	}
	return nil, nil
}

// withTargets gives some results a teacher's targets, by the images' sums. With nil they keep their own.
func withTargets(results model.Results, targets map[string]string) model.Results {
	if targets == nil {
		return results
	}
	return model.Results{Each: func(take func(model.Result) error) error {
		return results.Each(func(r model.Result) error {
			r.Target = targets[r.Sum]
			return take(r)
		})
	}}
}

// calibrateByCount is calibrateDense for want of held-out images, by the annotated and the unlabelled ones that the student has learned.
func (e *evaluation) calibrateByCount(ctx context.Context, final *model.Model, p *model.Predictor) error {
	const most = 200 // unlabelled images
	counter, counts := p.Task().(task.Counter)
	if !counts || e.Run == nil {
		return p.Model.Calibrate(ctx, p.Classifier)
	}
	targets, err := e.job.Data.Targets(ctx)
	if err != nil {
		return err
	}
	numbers := subset.Spread(subset.Where(len(targets), func(i int) bool { return targets[i] == "" }), most)
	var predictions []task.Prediction
	if len(numbers) > 0 {
		_, err = p.Score(p.Results(ctx, images.FromNumbers(e.job.Data, numbers), e.counting(len(numbers), "unlabelled images")), func(a model.Answer) error {
			predictions = append(predictions, a.Prediction)
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("dataset.train: %w", err)
	}
	labels := slices.DeleteFunc(slices.Clone(targets), func(target string) bool { return target == "" })
	return keepCalibration(ctx, final, p, counter.CalibrateByCount(labels, predictions))
}

// calibrateDense fits a calibration to some held-out images, if there is a run to write to and the task has one. Otherwise the predictor gets the stored one.
func (e *evaluation) calibrateDense(ctx context.Context, final *model.Model, p *model.Predictor, held model.Results) error {
	if _, calibrates := p.Task().NewScorer().(task.Calibrator); !calibrates || e.Run == nil {
		return p.Model.Calibrate(ctx, p.Classifier)
	}
	scoring, err := p.Score(held, nil)
	if err != nil {
		return fmt.Errorf("calibrate on the held-out images: %w", err)
	}
	return keepCalibration(ctx, final, p, scoring.Scorer.(task.Calibrator).Calibrate())
}

// keepCalibration gives the predictor a calibration, and stores that with both students. For nil, the predictor gets the stored one.
func keepCalibration(ctx context.Context, final *model.Model, p *model.Predictor, c task.Calibration) error {
	if p.Classifier.Untempered = c; c == nil {
		return p.Model.Calibrate(ctx, p.Classifier)
	}
	if err := p.Model.SaveCalibration(ctx, c); err != nil || final == p.Model {
		return err
	}
	return final.SaveCalibration(ctx, c)
}

// heldOut returns the network's outputs for some held-out images.
func (e *evaluation) heldOut(ctx context.Context, p *model.Predictor, numbers []int) model.Results {
	if len(numbers) == 0 {
		return model.Features{}.Results(nil)
	}
	return p.Results(ctx, images.FromNumbers(e.test, numbers), e.counting(len(numbers), "held-out images"))
}

// counting is the configuration of a pass over some images that reports its progress.
func (e *evaluation) counting(images int, kind string) model.StreamConfig {
	return model.StreamConfig{
		SkipBroken: e.job.Spec.Dataset.Broken == job.BrokenSkip, Threads: e.Threads, Progress: func(done int) { e.report("%d of %d %s", done, images, kind) },
	}
}
