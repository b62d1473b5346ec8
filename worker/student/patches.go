package student

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/task/detector"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
	"pupil/worker/setup"
)

// This file holds the teacher of masks and boxes: a head on its patch features.

// answerShape returns the names of a head's outputs, and how many sets of them an image has.
func answerShape(j *setup.Job) (names []string, places int) {
	names = j.Task.Logits(j.Data.Manifest())
	t, dense := j.Task.(scene.Task)
	if !dense || j.Spec.Teacher.Head.Detect {
		return names, 1
	}
	rows, columns, _ := j.Teacher.FeatureMap()
	return append(slices.Clip(names), "background")[:t.Kinds(len(names))], rows * columns
}

// checkAnswers refuses a job whose answers would not fit in a worker's memory.
func checkAnswers(j *setup.Job) error {
	if j.Spec.Teacher.Head.Detect && j.Data.Count() > detector.MostImages {
		return fmt.Errorf("teacher.head.detect: dataset.train has %d images, and the limit is %d; use fewer", j.Data.Count(), detector.MostImages)
	}
	names, places := answerShape(j)
	if bytes := 4 * float64(j.Data.Count()) * float64(places*len(names)); places > 1 && bytes > scene.MaxAnswers {
		return fmt.Errorf("teacher.head: each worker would hold %.1f GB of answers, and the limit is %g GB; lower teacher.size, or use fewer images",
			bytes/1e9, scene.MaxAnswers/1e9)
	}
	return nil
}

// patchProblem reads the patches of the labelled images, or of a sample of them.
func (s *Extraction) patchProblem(ctx context.Context, t scene.Task) (*patches.Problem, error) {
	x, classes := s.from, s.from.job.Data.Manifest().Classes
	labelled, _ := priority(x.labels, 0)
	labelled = slices.DeleteFunc(labelled, func(image int) bool { return !x.store.Has(x.keys[image]) })
	labelled = labelled[:min(len(labelled), scene.HeadImages)]
	grid, _, width := x.job.Teacher.FeatureMap()
	p := &patches.Problem{Width: width, Kinds: t.Kinds(len(classes))}
	return p, x.each(ctx, labelled, func(image int, features []float32) error {
		label, err := t.Label(x.targets[image], classes)
		if err != nil {
			return fmt.Errorf("the label of image %d: %w", image, err)
		}
		p.Add(features, label.Shares(grid), patches.Enough/len(labelled))
		return nil
	})
}

// patchAnswers fits a head to the labelled patches, and applies it to all. Those of an image that the teacher has not seen are zeros, which favour no kind.
func (s *Extraction) patchAnswers(ctx context.Context, t scene.Task) (*Answers, error) {
	j := s.from.job
	p, err := s.patchProblem(ctx, t)
	if err != nil {
		return nil, err
	}
	head, err := p.Fit(ctx)
	if err != nil {
		return nil, err
	}
	names, places := answerShape(j)
	each := places * len(names)
	a := &Answers{Extraction: s, Probabilities: make([]float32, j.Data.Count()*each)}
	a.Head = &Head{Classes: names, Width: p.Width, Weights: head.Weights, Bias: head.Bias, Student: j.TeacherDigest}
	return a, s.from.each(ctx, s.numbers, func(image int, features []float32) error {
		head.Answer(a.Probabilities[image*each:][:each], features)
		return nil
	})
}

// scorePatches gives the trial the mean IoU of the head's patches, over the classes that can be cross-validated.
func (t *Trial) scorePatches(ctx context.Context, dense scene.Task) error {
	p, err := t.patchProblem(ctx, dense)
	if err != nil {
		return err
	}
	ious, err := p.Validate(ctx)
	if err != nil {
		return err
	}
	ious = slices.DeleteFunc(ious[:len(t.from.job.Data.Manifest().Classes)], func(iou float64) bool { return iou < 0 })
	for _, iou := range ious {
		t.Accuracy, t.Tried = t.Accuracy+iou/float64(len(ious)), len(t.numbers)
	}
	t.Figure = fmt.Sprintf("mIoU %.0f%% by patches", 100*t.Accuracy)
	return nil
}

// stored is what a store keeps of a result.
func (r Result) stored() []float32 {
	switch {
	case r.Map != nil:
		return r.Map
	case r.Dense != nil:
		return r.Dense.Values
	}
	return r.Pooled
}
