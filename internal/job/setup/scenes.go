package setup

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"pupil/augment"
	"pupil/internal/job"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/task/objective"
	"pupil/internal/task/scene"
	"pupil/loss"
)

// This file holds what a job for masks or boxes builds differently.

// dense returns the job's task if that is learned from scenes, or else nil.
func (j *Job) dense() scene.Task {
	t, _ := j.Task.(scene.Task)
	return t
}

// detects reports whether the teacher labels the images with boxes.
func (j *Job) detects() bool { return j.Spec.Teacher != nil && j.Spec.Teacher.Head.Detect }

// prepareScenes lets the teacher see whole images, and says at which scale the student does.
func (j *Job) prepareScenes() {
	s, teacher := j.Spec.Student, &j.TeacherConfig
	if !j.detects() || !j.Spec.Teacher.Head.Trained { // which has a scale of its own
		teacher.Resize, teacher.Crop = teacher.Size, string(augment.CutSquash)
	}
	j.StudentConfig.Resize, j.StudentConfig.Aspect = cmp.Or(s.Resize, s.Size), s.Aspect
	j.StudentConfig.Letterbox, j.StudentConfig.CloseUps = s.Letterbox, j.Spec.Views.CloseUp > 0
}

// buildSceneLoss makes a loss whose heads are a sample of the cells: their logits, and their projections if the student learns patch features. The task's
// criterion computes the terms that look at all cells.
func (j *Job) buildSceneLoss(ctx context.Context) (err error) {
	t, classes := j.dense(), len(j.logits())
	d := &objective.Scenes{Labelled: -1, Guessed: -1, Classes: classes}
	heads := []loss.Head{{Student: classes, Positions: objective.SampledCells}}
	j.Scenes, j.Heads = d, []objective.Head{{Teacher: graph.Logits, Student: graph.Logits}}
	if n := j.StudentConfig.Projection; n > 0 {
		heads = append(heads, loss.Head{Teacher: n, Student: n, Positions: objective.SampledCells})
		j.Heads = append(j.Heads, objective.Head{Teacher: graph.FeatureMap, Student: graph.Projection})
	}
	settings := scene.Settings{Detected: j.detects(), Aligned: j.Spec.Student.Aligned, Stride: j.Spec.Student.Decoder}
	var terms []loss.Config
	for i, term := range j.Spec.Loss {
		if term.Features == job.FeaturesMap {
			if err := j.checkTerm(term, heads[1]); err != nil {
				return fmt.Errorf("loss.%d: %w", i, err)
			}
			terms = append(terms, lossConfig(term, 1, term.GroupsOf(heads[1].Student)))
			continue
		}
		c := lossConfig(term, 0, 1)
		c.Given = !term.NeedsTeacher()
		c, err := t.Term(ctx, j.Data, task.Term{Config: c, Logits: true, Width: classes, Balance: term.Balance})
		if err != nil {
			return fmt.Errorf("loss.%d: %w", i, err)
		}
		switch term.Name {
		case job.TermCrossEntropy:
			d.Labelled, settings.ClassWeights = i, c.ClassWeights
		case job.TermPseudoLabels:
			d.Guessed, settings.Confidence, settings.Trust = i, term.Confidence, term.Trust
		default:
			heads[0].Teacher, d.Taught = classes, true
		}
		terms = append(terms, c)
	}
	d.Criterion = func() scene.Criterion { return t.Criterion(settings) }
	j.Loss, err = loss.New(terms, heads, j.Spec.Batch, j.Spec.Seed)
	return err
}

// alone is the number of first steps in which only labelled images count.
func (j *Job) alone() int {
	steps := math.MaxInt
	for _, t := range j.Spec.Loss {
		switch {
		case t.Name == job.TermCrossEntropy, t.Features == job.FeaturesMap:
		case t.Ramp.From > 0:
			return 0
		default:
			steps = min(steps, int(t.Ramp.Begin*float64(j.Steps)))
		}
	}
	return steps
}

// taughtLabels decodes the answers of a detector.
func (j *Job) taughtLabels(answers []float32) []scene.Taught {
	term := j.Spec.Loss[j.Scenes.Guessed]
	return j.Task.(scene.Detected).Taught(answers, j.Data.Count(), len(j.logits()), term.Confidence)
}

// Composer returns what draws the job's scenes, given the teacher's answers if it has any. It is nil unless the job is for masks or boxes.
func (j *Job) Composer(ctx context.Context, answers []float32) (*scene.Composer, error) {
	if j.Scenes == nil {
		return nil, nil
	}
	v, strong := j.Spec.Views, j.Views.Student().Config()
	c := scene.Config{
		Task: j.dense(), Classes: j.logits(), Answers: answers, Alone: j.alone(),
		Resize: j.StudentConfig.Resize, Zoom: v.Zoom, Flip: strong.Flip, Turn: v.Turn, Paste: v.Paste, Mosaic: v.Mosaic, CloseUp: v.CloseUp,
	}
	if length := j.Scheduled(); v.MosaicStop > 0 {
		c.MosaicSteps = max(1, j.Retiming.Reaching(length-int(v.MosaicStop*float64(length)), length))
	}
	if j.detects() {
		c.Answers, c.Taught = nil, j.taughtLabels(answers)
	} else if answers != nil {
		c.Grid, _, _ = j.Teacher.FeatureMap()
	}
	var err error
	if c.Targets, err = j.Data.Targets(ctx); err != nil {
		return nil, err
	}
	strong.Flip = 0
	if c.Strong, err = augment.New(strong); err != nil {
		return nil, err
	}
	if c.Plain, err = augment.New(plainScenes(strong)); err != nil {
		return nil, err
	}
	composer, err := scene.New(c)
	if err != nil {
		return nil, fmt.Errorf("dataset.train: %w", err)
	}
	return composer, nil
}

// plainScenes is a view without its random changes.
func plainScenes(strong augment.Config) augment.Config {
	return augment.Config{Size: strong.Size, Channels: strong.Channels, Tones: strong.Tones, Mean: strong.Mean, Std: strong.Std}
}
