package student

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/learn/featurefile"
	"pupil/internal/task/boxfile"
)

// This file holds the teacher that is a file of another detector's boxes. The Head of its Answers has only zeros.

// fileDetections gives each unlabelled image its boxes.
func (s *Extraction) fileDetections() (a *Answers, err error) {
	x := s.from
	classes, width := x.data.Manifest().Classes, headWidth(x.job)
	a = &Answers{Extraction: s, Head: &Head{Classes: classes, Width: width, Student: x.job.TeacherDigest}}
	a.Head.Weights, a.Head.Bias = make([]float32, len(classes)*width), make([]float32, len(classes))
	unlabelled := slices.DeleteFunc(slices.Sorted(slices.Values(s.numbers)), func(image int) bool { return x.targets[image] != "" })
	a.Probabilities, a.Assigned, err = boxfile.Answers(x.teacher.file, unlabelled, x.keys, len(classes))
	return a, err
}

// labelHeldOut is detectHeldOut for a teacher that may be a file.
func (e *evaluation) labelHeldOut(ctx context.Context) (numbers []int, targets map[string]string, err error) {
	file := e.job.TeacherFile
	if file == nil {
		return e.detectHeldOut(ctx)
	}
	sums, err := e.test.Sums(ctx)
	if err != nil {
		return nil, nil, err
	}
	numbers = subset.Spread(subset.Where(len(sums), func(i int) bool { return !e.seen[sums[i]] && file.Has(featurefile.Key(sums[i])) }), calibrating)
	targets = map[string]string{}
	for _, sum := range subset.Pick(sums, numbers) {
		if targets[sum], err = boxfile.Target(file, featurefile.Key(sum), e.job.Data.Manifest().Classes); err != nil {
			return nil, nil, err
		}
	}
	return numbers, targets, nil
}
