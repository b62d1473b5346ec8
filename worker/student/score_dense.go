package student

import (
	"context"
	"fmt"

	"pupil/coordinator/job"
	"pupil/coordinator/wire"
	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
	"pupil/worker/student/images"
	"pupil/worker/student/verdict"
)

// scoreDense is scoreTargets for a task whose maps are too large to keep, so that each pass over the images runs the network again.
func (e *evaluation) scoreDense(ctx context.Context, final *Model, p *Predictor, f verdict.Maps, r *Report) error {
	held, err := e.annotated(ctx)
	if err == nil {
		err = e.calibrateDense(ctx, final, p, held)
	}
	if err != nil {
		return err
	}
	record := &confidence.Record{}
	scoring, err := e.score(p, e.heldOut(ctx, p, held), record)
	if err == nil && e.Run != nil && len(held) >= leastImages {
		err = offerConfidence(ctx, record, p.Model, final)
	}
	if err != nil {
		return err
	}
	if score := scoring.Score(); score.Images > 0 {
		r.Score = &score
	}
	if f.Mistakes, err = e.drawMistakes(ctx, p); err != nil {
		return err
	}
	if e.Run != nil {
		if f.Sheet, err = e.drawPredictions(ctx, p, held); err != nil {
			return err
		}
		r.Costs = &wire.Costs{}
		r.Costs.Student, err = p.Model.Cost()
	}
	f.Student, f.Held, f.Calibration = r.Score, len(held), p.Classifier.calibration
	r.Verdict = verdict.OfMaps(f)
	return err
}

// calibrateDense fits a calibration and stores it with both students, if there is a run to write to, the task has one and the images suffice. Otherwise
// the predictor gets the stored one.
func (e *evaluation) calibrateDense(ctx context.Context, final *Model, p *Predictor, held []int) error {
	const enough = 500 // images
	m, c := p.Model, p.Classifier
	if _, calibrates := p.Task().NewScorer().(task.Calibrator); !calibrates || e.Run == nil {
		return m.Calibrate(ctx, c)
	}
	scoring, err := p.Score(e.heldOut(ctx, p, subset.Spread(held, enough)), nil)
	if err != nil {
		return fmt.Errorf("dataset.test: %w", err)
	}
	if c.calibration = scoring.Scorer.(task.Calibrator).Calibrate(); c.calibration == nil {
		return m.Calibrate(ctx, c)
	}
	if err := m.saveCalibration(ctx, c.calibration); err != nil || final == m {
		return err
	}
	return final.saveCalibration(ctx, c.calibration)
}

// heldOut returns the network's outputs for some held-out images.
func (e *evaluation) heldOut(ctx context.Context, p *Predictor, numbers []int) Results {
	if len(numbers) == 0 {
		return Features{}.Results(nil)
	}
	return p.Results(ctx, images.FromNumbers(e.test, numbers), e.counting(len(numbers), "held-out images"))
}

// counting is the configuration of a pass over some images that reports its progress.
func (e *evaluation) counting(images int, kind string) StreamConfig {
	return StreamConfig{
		SkipBroken: e.job.Spec.Dataset.Broken == job.BrokenSkip, Threads: e.Threads, Progress: func(done int) { e.report("%d of %d %s", done, images, kind) },
	}
}
