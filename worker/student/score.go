package student

import (
	"bytes"
	"context"
	"fmt"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/worker/student/verdict"
)

// plotFile is in the folder of a run for a number, and shows predicted against true values.
const plotFile = "predicted.svg"

// score measures a predictor on held-out images, and notes its mistakes. record, which may be nil, gets its answers.
func (e *evaluation) score(p *Predictor, results Results, record *confidence.Record) (*Scoring, error) {
	e.mistakes = nil
	scoring, err := p.Score(results, func(a Answer) error {
		if err := e.grade(p, a); err != nil || record == nil {
			return err
		}
		return recordAnswers(record, a.Prediction, a.Truth)
	})
	if err != nil {
		return nil, fmt.Errorf("dataset.test: %w", err)
	}
	return scoring, nil
}

// scoreTargets evaluates a student whose labels are targets, on the held-out images that it was not trained on. With a run to write to, it also
// calibrates the student.
func (e *evaluation) scoreTargets(ctx context.Context, folder storage.Bucket, r *Report) error {
	final, m, err := e.load(ctx, folder)
	if err != nil {
		return err
	}
	p := &Predictor{Model: m}
	if p.Classifier, err = m.Classifier(nil); err != nil {
		return err
	}
	if e.network = "the student"; e.test != nil {
		if err := e.compareImages(ctx, m); err != nil {
			return err
		}
	}
	review, err := e.job.Data.Review(ctx, e.test)
	if err != nil {
		return err
	}
	if p.Task().Traits().Dense {
		return e.scoreDense(ctx, final, p, verdict.Maps{Task: r.Task, Known: e.known, Leaked: review.Leaked, MeasuredStep: e.measuredStep}, r)
	}
	return e.scorePooled(ctx, final, p, verdict.Scores{Known: e.known, Leaked: review.Leaked, MeasuredStep: e.measuredStep}, r)
}

// scorePooled is scoreTargets for a task whose logits are few enough to keep, so that its calibration can be cross-validated.
func (e *evaluation) scorePooled(ctx context.Context, final *Model, p *Predictor, f verdict.Scores, r *Report) (err error) {
	var test Features
	if e.test != nil {
		if test, err = e.features(ctx, p.Model, e.test, 0); err != nil {
			return err
		}
		test = test.Pick(e.unknown(test))
	}
	validation, err := e.calibrationFeatures(ctx, p.Model, test)
	if err != nil {
		return err
	}
	c := p.Classifier
	t, calibrated := p.Task().(task.Targeted)
	if calibrated {
		examples, err := e.judge(ctx, t, c.examples(test), c.examples(validation), &f)
		if err == nil && (e.Run != nil || e.Mistakes != nil) {
			c.calibration, err = t.Calibrate(e.classes, examples)
		}
		if err != nil {
			return err
		}
	}
	scoring, err := e.score(p, test.Results(e.classes), nil)
	if err != nil {
		return err
	}
	if f.Mistakes, err = e.drawMistakes(ctx, p); err != nil {
		return err
	}
	if !calibrated {
		r.Score = new(scoring.Score())
		return nil
	}
	if r.Score, r.TeacherScore, r.Verdict = f.Student, f.Teacher, verdict.OfScores(f); e.Run == nil {
		return nil
	}
	if r.Costs, err = e.costs(p.Model); err != nil {
		return err
	}
	err = e.storeCalibration(ctx, final, p.Model, c, validation)
	e.noteNovelty(r.Verdict)
	return err
}

// examples returns the classifier's logits for some images that have targets.
func (c *Classifier) examples(f Features) (all []task.Example) {
	for i, target := range f.Targets {
		all = append(all, task.Example{Image: i, Logits: c.rawLogits(f.Row(i), f.Logits[i*f.Outputs:][:f.Outputs]), Target: target})
	}
	return all
}

// judge scores the student's examples of the test images and the teacher, and returns the examples to calibrate with. Without held-out images these are the teacher's,
// from cross-validation: the student has learned to answer as it does.
func (e *evaluation) judge(ctx context.Context, t task.Targeted, student, validation []task.Example, f *verdict.Scores) ([]task.Example, error) {
	e.network = "the teacher"
	teacher, err := e.teacherExamples(ctx, len(student) > 0)
	if err == nil {
		_, f.Teacher, err = crossScore(t, e.classes, teacher)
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
		scorer, f.Student, err = crossScore(t, e.classes, student)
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

// crossScore is task.Validate with its score, which is nil if there is nothing to measure.
func crossScore(t task.Targeted, names []string, examples []task.Example) (task.Scorer, *task.Score, error) {
	scorer, err := task.Validate(t, names, examples)
	if err != nil {
		return nil, nil, err
	}
	if score := scorer.Score(); score.Images > 0 {
		return scorer, &score, nil
	}
	return scorer, nil, nil
}

// teacherExamples returns what the job's head makes of the held-out images, or else of the labelled training images by cross-validation.
func (e *evaluation) teacherExamples(ctx context.Context, heldOut bool) ([]task.Example, error) {
	c := ExtractConfig{Threads: e.Threads, Cache: e.Cache}
	if !e.job.Spec.FitsHead() || heldOut && !e.job.Spec.Evaluate.Baselines {
		return nil, nil
	}
	if !heldOut {
		return leftOut(ctx, e.job, c)
	}
	a, err := AnswersOf(ctx, e.job, c)
	if err != nil {
		return nil, err
	}
	test, err := e.headFeatures(ctx, e.test)
	if err != nil {
		return nil, err
	}
	return (&Classifier{Classes: e.classes, head: a.Head}).examples(test.Pick(e.unknown(test))), nil
}

// storeCalibration stores the classifier's calibration, a confidence and a novelty detector with the measured student, and with the final one if that is another.
func (e *evaluation) storeCalibration(ctx context.Context, final, measured *Model, c *Classifier, test Features) error {
	e.network = "the student"
	e.report("its novelty detector")
	if err := measured.saveCalibration(ctx, c.calibration); err != nil {
		return err
	}
	record, err := c.fitExamples(c.examples(test))
	if err == nil {
		err = offerConfidence(ctx, record, measured)
	}
	if err != nil {
		return err
	}
	if err := e.keepDetector(ctx, measured, c, Features{}, test); err != nil || final == measured {
		return err
	}
	if err := final.saveCalibration(ctx, c.calibration); err != nil {
		return err
	}
	return e.calibrateFinal(ctx, final, measured)
}
