package teach

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/job/setup"
	"pupil/internal/kernel"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/task/detector"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
)

// This file holds the teacher of masks and boxes: a head on its patch features. A patch's answer is the log-probabilities of the kinds, followed by
// any principal components of its features.

// answerShape returns the names of a head's outputs, and how many sets of them an image has.
func answerShape(j *setup.Job) (names []string, places int) {
	names = j.Task.Logits(j.Data.Manifest())
	t, dense := j.Task.(scene.Task)
	if !dense || j.Spec.Teacher.Head.Detect {
		return names, 1
	}
	rows, columns, _ := j.Teacher.FeatureMap()
	if names = append(slices.Clip(names), "background")[:t.Kinds(len(names))]; !needsKinds(j) {
		names = nil
	}
	for k := range j.Spec.Teacher.Head.Components {
		names = append(names, fmt.Sprint("component ", k+1))
	}
	return names, rows * columns
}

// needsKinds is false for a job that learns nothing from its teacher but the patch features.
func needsKinds(j *setup.Job) bool {
	return j.Spec.Teacher.Head.Components == 0 || j.Scenes != nil && (j.Scenes.Guessed >= 0 || j.Scenes.Taught)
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
	labelled = x.seen(labelled)
	labelled = labelled[:min(len(labelled), scene.HeadImages)]
	grid, _, width := x.job.Teacher.FeatureMap()
	p := &patches.Problem{Width: width, Kinds: t.Kinds(len(classes)), Groups: grouping.Pick(x.groups, labelled)}
	return p, x.each(ctx, labelled, func(image int, features []float32) error {
		label, err := t.Label(x.targets[image], classes)
		if err != nil {
			return fmt.Errorf("the label of image %d: %w", image, err)
		}
		p.Add(features, label.Shares(grid), patches.Enough/len(labelled))
		return nil
	})
}

// patchComponents finds the principal components of a sample of the patches.
func (s *Extraction) patchComponents(ctx context.Context) (*patches.Head, error) {
	const most = 200 // images
	j, images := s.from.job, subset.Spread(s.numbers, most)
	rows, columns, width := j.Teacher.FeatureMap()
	var sample []float32
	err := s.from.each(ctx, images, func(image int, features []float32) error {
		order := random.New(random.PurposeLook, 3, uint64(image)).Perm(rows * columns)
		for _, patch := range order[:min(len(order), patches.Enough/len(images))] {
			sample = append(sample, features[patch*width:][:width]...)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return patches.Components(sample, width, j.Spec.Teacher.Head.Components), nil
}

// patchHeads fits the two parts of the head. A part that the job does not need has no outputs.
func (s *Extraction) patchHeads(ctx context.Context, t scene.Task) (kinds, components *patches.Head, err error) {
	kinds, components = new(patches.Head), new(patches.Head)
	if needsKinds(s.from.job) {
		var p *patches.Problem
		if p, err = s.patchProblem(ctx, t); err == nil {
			kinds, err = p.Fit(ctx)
		}
	}
	if err == nil && s.from.job.Spec.Teacher.Head.Components > 0 {
		components, err = s.patchComponents(ctx)
	}
	return kinds, components, err
}

// patchAnswers fits the head, and applies it to all patches. Those of an image that the teacher has not seen are zeros, which favour no kind.
func (s *Extraction) patchAnswers(ctx context.Context, t scene.Task) (*Answers, error) {
	j := s.from.job
	kinds, components, err := s.patchHeads(ctx, t)
	if err != nil {
		return nil, err
	}
	names, places := answerShape(j)
	a := &Answers{Extraction: s, Probabilities: make([]float32, j.Data.Count()*places*len(names)), Head: &model.Head{
		Classes: names, Width: j.Teacher.Width(graph.FeatureMap), Student: j.TeacherDigest,
		Weights: slices.Concat(kinds.Weights, components.Weights), Bias: slices.Concat(kinds.Bias, components.Bias),
	}}
	k, c := len(kinds.Bias), len(components.Bias)
	logs, reduced, ws := make([]float32, places*k), make([]float32, places*c), new(kernel.Workspace)
	return a, s.from.each(ctx, s.numbers, func(image int, features []float32) error {
		if k > 0 {
			kinds.Answer(logs, features)
		}
		if c > 0 {
			components.Apply(reduced, features, ws)
		}
		for patch := range places {
			answer := a.Probabilities[(image*places+patch)*(k+c):]
			copy(answer, logs[patch*k:][:k])
			copy(answer[k:], reduced[patch*c:][:c])
		}
		return nil
	})
}

// scorePatches gives the trial the mean IoU of the head's patches, over the classes that can be cross-validated.
func (t *Trial) scorePatches(ctx context.Context, dense scene.Task) error {
	if !needsKinds(t.from.job) {
		return nil
	}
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

// storedRow is what a store keeps of a result.
func storedRow(r *model.Result) []float32 {
	switch {
	case r.Map != nil:
		return slices.Concat(r.Pooled, r.Map)
	case r.Dense != nil:
		return r.Dense.Values
	}
	return r.Pooled
}
