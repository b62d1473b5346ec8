package teach

import (
	"context"
	"slices"

	"pupil/internal/job/setup"
	"pupil/internal/model"
)

// A job with teacher.second fits its head to two networks' features side by side. Each network has its own Extractor and its own store.

// HeadWidth is the number of features that a job's head takes.
func HeadWidth(j *setup.Job) int {
	switch {
	case j.Spec.Teacher.Head.Detect: // a correction and its bias
		return j.TeacherConfig.Transformer.Query + 1
	case j.Second == nil:
		return j.TeacherFeatures()
	}
	return j.TeacherFeatures() + j.Second.TeacherFeatures()
}

// headFeatures reads the head's input for some images, [images, headWidth].
func (x *Extractor) headFeatures(ctx context.Context, numbers []int) ([]float32, error) {
	first, err := x.features(ctx, numbers)
	if err != nil || x.second == nil {
		return first, err
	}
	second, err := x.second.features(ctx, numbers)
	if err != nil {
		return nil, err
	}
	return SideBySide(first, second, len(numbers)), nil
}

// turn is how many images one of two teachers computes before the other does.
const turn = 64

// computeBoth is compute for both teachers. They take turns, so that both have seen every image that done was called for, whenever it stops them.
func (x *Extractor) computeBoth(ctx context.Context, numbers []int, done func(image int, r model.Result) error) error {
	if x.namer != nil {
		return x.computeAndName(ctx, numbers, done)
	}
	if x.second == nil {
		return x.compute(ctx, numbers, done)
	}
	for some := range slices.Chunk(numbers, turn) {
		cached := map[int]bool{}
		err := x.second.compute(ctx, some, func(image int, r model.Result) error {
			cached[image] = r.Cached
			return nil
		})
		if err != nil {
			return err
		}
		err = x.compute(ctx, some, func(image int, r model.Result) error {
			r.Cached = r.Cached && cached[image]
			return done(image, r)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// SideBySide joins each row of one matrix with that of another.
func SideBySide(left, right []float32, rows int) []float32 {
	joined := make([]float32, 0, len(left)+len(right))
	for i := range rows {
		l, r := len(left)/rows, len(right)/rows
		joined = append(append(joined, left[i*l:][:l]...), right[i*r:][:r]...)
	}
	return joined
}
