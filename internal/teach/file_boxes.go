package teach

import (
	"slices"

	"pupil/internal/model"
	"pupil/internal/task/boxfile"
)

// This file holds the teacher that is a file of another detector's boxes. The Head of its Answers has only zeros.

// fileDetections gives each unlabelled image its boxes.
func (s *Extraction) fileDetections() (a *Answers, err error) {
	x := s.from
	classes, width := x.data.Manifest().Classes, HeadWidth(x.job)
	a = &Answers{Extraction: s, Head: &model.Head{Classes: classes, Width: width, Student: x.job.TeacherDigest}}
	a.Head.Weights, a.Head.Bias = make([]float32, len(classes)*width), make([]float32, len(classes))
	unlabelled := slices.DeleteFunc(slices.Sorted(slices.Values(s.numbers)), func(image int) bool { return x.targets[image] != "" })
	a.Probabilities, a.Assigned, err = boxfile.Answers(x.job.TeacherFile, unlabelled, x.keys, len(classes))
	return a, err
}
