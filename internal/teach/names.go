package teach

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/job/setup"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/model"
	"pupil/internal/task"
)

// wordsOf returns what a job with teacher.head.prompt has its teacher read. It refuses keys that name a class which the dataset lacks.
func wordsOf(j *setup.Job) (w model.Words, err error) {
	head := j.Spec.Teacher.Head
	w = model.Words{Classes: j.Data.Manifest().Classes, Prompts: []string{head.Prompt}, Annotated: true}
	if w.Descriptions, err = classname.Parse(head.Descriptions); err != nil {
		return w, fmt.Errorf("%w: teacher.head.descriptions: %w", model.ErrWords, err)
	}
	unknown := func(key, class string) error {
		return fmt.Errorf("%w: %s has %.80q, which is not a class of dataset.train; use one of %.200s", model.ErrWords, key, class, strings.Join(w.Classes, ", "))
	}
	for _, class := range slices.Sorted(maps.Keys(w.Descriptions)) {
		if !slices.Contains(w.Classes, class) {
			return w, unknown("teacher.head.descriptions", class)
		}
	}
	if head.Other != "" && !slices.Contains(w.Classes, head.Other) {
		return w, unknown("teacher.head.other", head.Other)
	}
	return w, nil
}

// hint adds the images' zero-shot scores to a problem.
func (s *Extraction) hint(ctx context.Context, p *fewshot.Problem) error {
	if s.words == nil {
		return nil
	}
	head := s.from.job.Spec.Teacher.Head
	if head.Refine = head.Refine || s.from.targets != nil; head.Refine { // tags need the scores themselves
		p.Names = &fewshot.Names{Other: slices.Index(s.words.Classes, head.Other)}
	}
	return s.from.each(ctx, s.numbers, func(_ int, features []float32) error {
		logits := s.words.Texts().Logits(features)
		p.Likeness = append(p.Likeness, float32(slices.Max(logits)))
		if head.Refine {
			p.Names.Scores = append(p.Names.Scores, vector.Convert[float32](logits)...)
		} else {
			p.Hints = append(p.Hints, portableSoftmax(logits)...)
		}
		return nil
	})
}

// noteUnfound tells the user of the classes that have neither labels nor images from the teacher.
func (s *Extraction) noteUnfound(classes []string, assigned [][]int) {
	labelled := subset.ByClass(s.from.labels, len(classes))
	if unfound := subset.Where(len(classes), func(k int) bool { return len(labelled[k])+len(assigned[k]) == 0 }); len(unfound) > 0 {
		s.Notes = append(s.Notes, fmt.Sprintf("the teacher has labelled no image as %s, so the student will never give that answer; add about ten examples",
			task.Some(subset.Pick(classes, unfound), 8)))
	}
}

// calibrate corrects the zero-shot scores of a job with teacher.head.calibrate.
func (s *Extraction) calibrate(ctx context.Context, p *fewshot.Problem) (err error) {
	if s.from.job.Spec.Teacher.Head.Calibrate && s.from.targets == nil {
		p.Likeness = nil // the labelled images tell better what belongs to no class
		p.Names, err = fewshot.Calibrate(ctx, *p)
	}
	return err
}

// scoreNames finds the share of a trial's images that the names alone get right.
func (t *Trial) scoreNames(ctx context.Context) error {
	if t.words == nil {
		return nil
	}
	return t.from.each(ctx, slices.Sorted(slices.Values(t.numbers)), func(image int, features []float32) error {
		if vector.Argmax(t.words.Texts().Logits(features)) == t.from.labels[image] {
			t.Named += 1 / float64(len(t.numbers))
		}
		return nil
	})
}

// portableSoftmax is Softmax with the same bits on every processor, which math.Exp does not give.
func portableSoftmax(logits []float64) []float64 {
	top, sum := slices.Max(logits), 0.0
	for i, v := range logits {
		logits[i] = elementary.Exp(v - top)
		sum += logits[i]
	}
	for i := range logits {
		logits[i] /= sum
	}
	return logits
}
