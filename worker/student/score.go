package student

import (
	"bytes"
	"context"
	"fmt"

	"pupil/internal/task"
	"pupil/storage"
	"pupil/worker/student/verdict"
)

// plotFile is in the folder of a run for a number, and shows predicted against true values.
const plotFile = "predicted.svg"

// score measures a classifier on held-out images.
func (e *evaluation) score(c *Classifier, f Features) (task.Score, error) {
	scorer := c.Task().NewScorer()
	for i, label := range f.Labels {
		truth := task.Truth{Target: f.Targets[i]}
		if label >= 0 {
			truth.Class = e.classes[label]
		}
		p := c.Predict(f.Row(i), f.Logits[i*f.Outputs:][:f.Outputs], task.Options{Top: 1})
		if err := scorer.Add(p, truth); err != nil {
			return task.Score{}, fmt.Errorf("dataset.test: the label of %s: %w", f.Names[i], err)
		}
	}
	return scorer.Score(), nil
}

// scoreTargets evaluates a student whose task is not classes, on the held-out images that it was not trained on. With a run to write to, it also
// calibrates the student.
func (e *evaluation) scoreTargets(ctx context.Context, folder storage.Bucket, r *Report) error {
	final, err := Load(ctx, folder)
	if err != nil {
		return fmt.Errorf("load the student: %w", err)
	}
	m, err := final.Measured(ctx)
	if err != nil {
		return err
	}
	c, err := m.Classifier(nil)
	if err != nil {
		return err
	}
	if m.Dense() {
		return e.scoreMaps(ctx, final, m, c, r)
	}
	var test Features
	if e.network = "the student"; e.test != nil {
		if err := e.compareImages(ctx, m); err != nil {
			return err
		}
		if test, err = e.features(ctx, m, e.test, 0); err != nil {
			return err
		}
		test = test.Pick(e.unknown(test))
	}
	t, targeted := e.job.Task.(task.Targeted)
	if !targeted {
		score, err := e.score(c, test)
		r.Score = &score
		return err
	}
	review, err := e.job.Data.Review(ctx, e.test)
	if err != nil {
		return err
	}
	f := verdict.Scores{Known: e.known, Leaked: review.Leaked}
	if m != final {
		f.MeasuredStep = m.Config.Provenance.Step
	}
	examples, err := e.judge(ctx, t, c.examples(test), &f)
	if err != nil {
		return err
	}
	r.Score, r.TeacherScore, r.Verdict = f.Student, f.Teacher, verdict.OfScores(f)
	if e.Run == nil {
		return nil
	}
	calibration, err := t.Calibrate(e.classes, examples)
	if err != nil {
		return err
	}
	if r.Costs, err = e.costs(m); err != nil {
		return err
	}
	err = e.equip(ctx, final, m, c, calibration, test)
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

// judge scores the student's examples and the teacher, and returns the examples to calibrate with. Without held-out images these are the teacher's,
// from cross-validation: the student has learned to answer as it does.
func (e *evaluation) judge(ctx context.Context, t task.Targeted, student []task.Example, f *verdict.Scores) ([]task.Example, error) {
	e.network = "the teacher"
	teacher, err := e.teacherExamples(ctx, len(student) > 0)
	if err == nil {
		_, f.Teacher, err = crossScore(t, e.classes, teacher)
	}
	if err != nil {
		return nil, fmt.Errorf("evaluate the teacher: %w", err)
	}
	if f.CrossValidated = len(student) == 0; f.CrossValidated {
		return teacher, nil
	}
	var scorer task.Scorer
	if scorer, f.Student, err = crossScore(t, e.classes, student); err != nil {
		return nil, fmt.Errorf("dataset.test: %w", err)
	}
	plotter, plots := scorer.(task.Plotter)
	if !plots || e.Run == nil {
		return student, nil
	}
	var svg bytes.Buffer
	if err := plotter.Plot(&svg); err != nil {
		return nil, err
	}
	if f.Plot, err = e.place(plotFile); err != nil {
		return nil, err
	}
	return student, storage.WriteAll(ctx, e.Run, plotFile, svg.Bytes())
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
	c := LookConfig{Threads: e.Threads, Cache: e.Cache}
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

// equip stores a calibration, a confidence and a novelty detector with the measured student, and with the final one if that is another.
func (e *evaluation) equip(ctx context.Context, final, measured *Model, c *Classifier, calibration task.Calibration, test Features) error {
	e.network = "the student"
	e.report("its novelty detector")
	if err := measured.saveCalibration(ctx, calibration); err != nil {
		return err
	}
	c.calibration = calibration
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
	if err := final.saveCalibration(ctx, calibration); err != nil {
		return err
	}
	return e.calibrateFinal(ctx, final, measured)
}
