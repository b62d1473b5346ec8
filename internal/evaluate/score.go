package evaluate

import (
	"bytes"
	"context"
	"fmt"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/card"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/teach"
)

// plotFile is in the folder of a run for a number, and shows predicted against true values.
const plotFile = "predicted.svg"

// scoringStage calibrates and scores the measured student, and adds its figures and verdict to a report. See load for the two students.
type scoringStage func(ctx context.Context, final, measured *model.Model, r *Report) error

// scoringStage chooses the stage for the job's task. It returns nil if there are no labels to score or to fit a classifier to.
func (e *evaluation) scoringStage() scoringStage {
	switch traits := e.job.Task.Traits(); {
	case traits.Dense:
		return e.scoreDense
	case !traits.ByClass:
		return e.scorePooled
	case len(e.classes) > 0 && (e.test != nil || e.Run != nil):
		return e.scoreClasses
	}
	return nil
}

// scoreLabels finds out which held-out images are new to the student, and then runs the task's stage.
func (e *evaluation) scoreLabels(ctx context.Context, score scoringStage, final, measured *model.Model, r *Report) (err error) {
	if e.network = "the student"; e.test != nil {
		if err := e.compareImages(ctx, measured); err != nil {
			return err
		}
	}
	if e.review, err = e.job.Data.Review(ctx, e.test); err != nil {
		return err
	}
	if err := e.findGroups(ctx); err != nil {
		return err
	}
	if e.review.Grouped && !e.review.Partly {
		if e.review.Partly, err = e.learnedElsewhere(ctx, measured); err != nil {
			return err
		}
	}
	if err = score(ctx, final, measured, r); err == nil && r.Verdict != nil {
		e.noteNovelty(r.Verdict)
	}
	if err != nil {
		return err
	}
	return e.keepSites(ctx, final)
}

// score measures a predictor of any task on held-out images, and draws its worst mistakes; see drawMistakes for sheet. each gets every answer, and may be nil.
func (e *evaluation) score(ctx context.Context, p *model.Predictor, results model.Results, each func(model.Answer) error) (_ task.Score, sheet string, err error) {
	e.mistakes, results.Groups = nil, e.groups
	scoring, err := p.Score(results, func(a model.Answer) error {
		if err := e.grade(p, a); err != nil || each == nil {
			return err
		}
		return each(a)
	})
	if err != nil {
		return task.Score{}, "", fmt.Errorf("dataset.test: %w", err)
	}
	score := scoring.Score()
	e.figures.parts, e.figures.effect = card.PartsOf(scoring.Scorer, scoring.Scored), score.Effect
	sheet, err = e.drawMistakes(ctx, p)
	return score, sheet, err
}

// accuracy returns a classifier's top-1 accuracy on images whose labels are indices of the training images' classes.
func (e *evaluation) accuracy(c *model.Classifier, f model.Features) (*float64, error) {
	scoring, err := c.TopClass().Score(f.Results(e.classes), nil)
	if err != nil {
		return nil, err
	}
	return new(scoring.Score().Value), nil
}

// scorePooled is the scoringStage for targets whose logits are few enough to keep, so that their calibration can be cross-validated.
func (e *evaluation) scorePooled(ctx context.Context, final, m *model.Model, r *Report) error {
	c, err := m.Classifier(nil)
	if err != nil {
		return err
	}
	p, f := &model.Predictor{Model: m, Classifier: c}, verdict.Scores{Known: e.known, Leaked: e.review.Leaked, MeasuredStep: e.measuredStep}
	var test model.Features
	if e.test != nil {
		if test, err = e.features(ctx, m, e.test, 0); err != nil {
			return err
		}
		test = test.Pick(e.unknown(test))
	}
	validation, err := e.calibrationFeatures(ctx, m, test)
	if err != nil {
		return err
	}
	t, calibrated := p.Task().(task.Targeted)
	if calibrated {
		examples, err := e.judge(ctx, t, c.Examples(e.grouped(test)), c.Examples(validation), &f)
		if err == nil && (e.Run != nil || e.Mistakes != nil) {
			c.Untempered, err = t.Calibrate(e.classes, examples)
		}
		if err != nil {
			return err
		}
	}
	var score task.Score
	if score, f.Mistakes, err = e.score(ctx, p, test.Results(e.classes), nil); err != nil {
		return err
	}
	if !calibrated {
		r.Score = &score
		return nil
	}
	if r.Score, r.TeacherScore, r.Verdict = f.Student, f.Teacher, verdict.OfScores(f); e.Run == nil {
		return nil
	}
	return e.storeCalibration(ctx, final, m, c, validation)
}

// judge scores the student's examples of the test images and the teacher, and returns the examples to calibrate with. Without held-out images these are the teacher's,
// from cross-validation: the student has learned to answer as it does.
func (e *evaluation) judge(ctx context.Context, t task.Targeted, student, validation []task.Example, f *verdict.Scores) ([]task.Example, error) {
	e.network = "the teacher"
	teacher, err := e.teacherExamples(ctx, len(student) > 0)
	if err == nil {
		_, f.Teacher, err = teach.CrossScore(t, e.classes, teacher)
	}
	if err != nil {
		return nil, fmt.Errorf("evaluate the teacher: %w", err)
	}
	if f.CrossValidated = len(student) == 0; f.CrossValidated {
		if len(validation) > 0 {
			return validation, nil
		}
		return teacher, nil
	}
	var scorer task.Scorer
	if e.validation == nil {
		scorer, f.Student, err = teach.CrossScore(t, e.classes, student)
	} else {
		scorer = t.NewScorer()
		err = task.ScoreCalibrated(t, scorer, e.classes, validation, student)
		f.Student = new(scorer.Score())
	}
	if err != nil {
		return nil, fmt.Errorf("dataset.test: %w", err)
	}
	plotter, plots := scorer.(task.Plotter)
	if !plots || e.Run == nil {
		return validation, nil
	}
	var svg bytes.Buffer
	if err := plotter.Plot(&svg); err != nil {
		return nil, err
	}
	f.Plot, err = e.save(ctx, plotFile, svg.Bytes())
	return validation, err
}

// teacherExamples returns what the job's head makes of the held-out images, or else of the labelled training images by cross-validation.
func (e *evaluation) teacherExamples(ctx context.Context, heldOut bool) ([]task.Example, error) {
	if !e.job.Spec.FitsHead() || heldOut && !e.job.Spec.Evaluate.Baselines {
		return nil, nil
	}
	if !heldOut {
		if known, err := e.knowsTraining(ctx, e.job.Spec.Teacher.Model); known || err != nil {
			return nil, err
		}
		return teach.LeftOut(ctx, e.job, e.extraction(ctx))
	}
	head, test, err := e.teacherHead(ctx, e.test)
	if err != nil {
		return nil, err
	}
	return head.Examples(test), nil
}

// storeCalibration stores the classifier's calibration, a confidence and a novelty detector with the measured student, and with the final one if that is another.
func (e *evaluation) storeCalibration(ctx context.Context, final, measured *model.Model, c *model.Classifier, test model.Features) error {
	e.network = "the student"
	e.report("its novelty detector")
	if err := measured.SaveCalibration(ctx, c.Untempered); err != nil {
		return err
	}
	record, err := c.FitExamples(c.Examples(e.grouped(test)))
	if err == nil {
		err = offerConfidence(ctx, record, measured)
	}
	if err != nil {
		return err
	}
	if err := e.keepDetector(ctx, measured, c, model.Features{}, test); err != nil || final == measured {
		return err
	}
	if err := final.SaveCalibration(ctx, c.Untempered); err != nil {
		return err
	}
	return e.calibrateFinal(ctx, final, measured)
}
