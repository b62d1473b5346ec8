package student

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"pupil/augment"
	"pupil/coordinator/job"
	"pupil/coordinator/wire"
	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
	"pupil/internal/task/overlay"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/worker/student/images"
	"pupil/worker/student/verdict"
)

// sheetFile is in the folder of a run for masks or boxes, and shows some predictions.
const sheetFile = "predicted.png"

// scoreMaps is scoreTargets for masks and boxes. m is the final student as it was before its refit, if it had one.
func (e *evaluation) scoreMaps(ctx context.Context, final, m *Model, c *Classifier, r *Report) error {
	e.network = "the student"
	held, err := e.annotated(ctx, m)
	if err != nil {
		return err
	}
	review, err := e.job.Data.Review(ctx, e.test)
	if err != nil {
		return err
	}
	f := verdict.Maps{Task: r.Task, Known: e.known, Leaked: review.Leaked}
	if m != final {
		f.MeasuredStep = m.Config.Provenance.Step
	}
	if e.Run == nil {
		err = m.Calibrate(ctx, c)
	} else {
		err = e.calibrateMaps(ctx, final, m, c, held)
	}
	if err != nil {
		return err
	}
	scorer, record, err := e.scan(ctx, m, c, held)
	if err == nil && e.Run != nil && len(held) >= leastImages {
		err = offerConfidence(ctx, record, m, final)
	}
	if err != nil {
		return err
	}
	if score := scorer.Score(); score.Images > 0 {
		r.Score = &score
	}
	if e.Run != nil {
		if f.Sheet, err = e.drawPredictions(ctx, m, c, held); err != nil {
			return err
		}
		r.Costs = &wire.Costs{}
		r.Costs.Student, err = m.Cost()
	}
	f.Student, f.Held, f.Calibration = r.Score, len(held), c.calibration
	r.Verdict = verdict.OfMaps(f)
	return err
}

// annotated lists the held-out images that have a label, and that the student has not learned from.
func (e *evaluation) annotated(ctx context.Context, m *Model) ([]int, error) {
	if e.test == nil {
		return nil, nil
	}
	if err := e.compareImages(ctx, m); err != nil {
		return nil, err
	}
	targets, err := e.test.Targets(ctx)
	if err != nil {
		return nil, err
	}
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return nil, err
	}
	return subset.Where(len(targets), func(i int) bool { return targets[i] != "" && !e.seen[sums[i]] }), nil
}

// calibrateMaps fits the classifier's calibration, if its task has one and the images suffice, and stores it with both students.
func (e *evaluation) calibrateMaps(ctx context.Context, final, m *Model, c *Classifier, held []int) error {
	const enough = 500 // images
	if _, calibrates := c.Task().NewScorer().(task.Calibrator); !calibrates {
		return nil
	}
	scorer, _, err := e.scan(ctx, m, c, subset.Spread(held, enough))
	if err != nil {
		return err
	}
	if c.calibration = scorer.(task.Calibrator).Calibrate(); c.calibration == nil {
		return m.Calibrate(ctx, c)
	}
	if err := m.saveCalibration(ctx, c.calibration); err != nil || final == m {
		return err
	}
	return final.saveCalibration(ctx, c.calibration)
}

// scan shows some held-out images to a new scorer, and records the answers.
func (e *evaluation) scan(ctx context.Context, m *Model, c *Classifier, numbers []int) (task.Scorer, *confidence.Record, error) {
	scorer, record := c.Task().NewScorer(), &confidence.Record{}
	config := StreamConfig{SkipBroken: e.job.Spec.Dataset.Broken == job.BrokenSkip}
	config.Progress = func(done int) { e.report("%d of %d held-out images", done, len(numbers)) }
	return scorer, record, e.predictMaps(ctx, m, c, e.test, numbers, config, func(r Result, p task.Prediction) error {
		if err := scorer.Add(p, task.Truth{Target: r.Target}); err != nil {
			return fmt.Errorf("dataset.test: the label of %s: %w", r.Name, err)
		}
		return recordAnswers(record, p, task.Truth{Target: r.Target})
	})
}

func (e *evaluation) predictMaps(ctx context.Context, m *Model, c *Classifier, d *dataset.Dataset, numbers []int, config StreamConfig,
	take func(Result, task.Prediction) error,
) error {
	if len(numbers) == 0 {
		return nil
	}
	config.Dense, config.Threads = true, e.Threads
	return m.Stream(ctx, images.FromNumbers(d, numbers), config, func(r Result) error {
		if r.Broken != nil {
			return nil
		}
		return take(r, c.PredictMap(r.Dense, task.Options{}))
	})
}

// drawPredictions draws held-out images with their labels beside the predictions, or else training images, without labels if there are such. It
// returns where the sheet lies; "" if there was nothing to draw.
func (e *evaluation) drawPredictions(ctx context.Context, m *Model, c *Classifier, held []int) (string, error) {
	const most = 12
	d, numbers := e.test, held
	if len(held) == 0 {
		d = e.job.Data
		targets, err := d.Targets(ctx)
		if err != nil {
			return "", err
		}
		all := !slices.Contains(targets, "")
		numbers = subset.Where(len(targets), func(i int) bool { return all || targets[i] == "" })
	}
	var cells []overlay.Cell
	err := e.predictMaps(ctx, m, c, d, subset.Spread(numbers, most), StreamConfig{SkipBroken: true, Encoded: true}, func(r Result, p task.Prediction) error {
		img, _, err := m.view.Decode(augment.Interpolated, r.Encoded, 3, m.MaxPixels)
		if err == nil && len(held) > 0 {
			var labels overlay.Picture
			labels, err = overlay.Labels(img, c.Task().Name(), r.Target, c.Classes)
			cells = append(cells, overlay.Cell{Title: r.Name + ", labelled", Picture: labels})
		}
		if err != nil {
			return fmt.Errorf("draw %s: %w", r.Name, err)
		}
		cells = append(cells, overlay.Cell{Title: r.Name + ", predicted", Picture: p.(overlay.Subject).Picture(img, overlay.CellSide)})
		return nil
	})
	if err != nil || cells == nil {
		return "", err
	}
	var sheet bytes.Buffer
	if err := overlay.WriteCells(&sheet, cells); err != nil {
		return "", err
	}
	if err := storage.WriteAll(ctx, e.Run, sheetFile, sheet.Bytes()); err != nil {
		return "", err
	}
	return e.place(sheetFile)
}
