package student

import (
	"context"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
)

// A job with teacher.second fits its head to two networks' features side by side. Each network has its own Extractor and its own store.

// headWidth is the number of features that a job's head takes.
func headWidth(j *setup.Job) int {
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
	return sideBySide(first, second, len(numbers)), nil
}

// computeBoth is compute for both teachers. They take turns, so that both have seen every image that done was called for, whenever it stops them.
func (x *Extractor) computeBoth(ctx context.Context, numbers []int, done func(image int, r Result) error) error {
	const turn = 64 // images
	if x.namer != nil {
		return x.computeAndName(ctx, numbers, done)
	}
	if x.second == nil {
		return x.compute(ctx, numbers, done)
	}
	for some := range slices.Chunk(numbers, turn) {
		cached := map[int]bool{}
		err := x.second.compute(ctx, some, func(image int, r Result) error {
			cached[image] = r.Cached
			return nil
		})
		if err != nil {
			return err
		}
		err = x.compute(ctx, some, func(image int, r Result) error {
			r.Cached = r.Cached && cached[image]
			return done(image, r)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// headFeatures computes the head's input for the held-out images.
func (e *evaluation) headFeatures(ctx context.Context, held *dataset.Dataset) (f Features, err error) {
	if f, err = e.firstFeatures(ctx, held); err != nil || e.job.Second == nil {
		return f, err
	}
	teacher, err := extractingTeacher(e.job.Second, e.Cache)
	if err != nil {
		return f, err
	}
	second, err := e.features(ctx, teacher, held, e.plan.Teacher.Test)
	if err != nil {
		return f, err
	}
	f.Width, f.Values = headWidth(e.job), sideBySide(f.Values, e.withRows(second).Values, len(f.Labels))
	return f, nil
}

// firstFeatures computes the first teacher's features of the held-out images, once.
func (e *evaluation) firstFeatures(ctx context.Context, held *dataset.Dataset) (Features, error) {
	if f, known := e.heldFeatures[held]; known {
		return f, nil
	}
	teacher, err := e.openTeacher()
	if err != nil {
		return Features{}, err
	}
	f, err := e.features(ctx, teacher, held, e.plan.Teacher.Test)
	if err == nil {
		e.heldFeatures[held] = f
	}
	return f, err
}

// addSecondCost adds the second teacher's cost to that of the first, since the head needs both.
func (e *evaluation) addSecondCost(total *wire.Cost) error {
	second, err := extractingTeacher(e.job.Second, nil)
	if err != nil {
		return err
	}
	cost, err := second.Cost()
	if err != nil {
		return err
	}
	total.Megabytes += cost.Megabytes
	total.Milliseconds += cost.Milliseconds
	return nil
}

// sideBySide joins each row of one matrix with that of another.
func sideBySide(left, right []float32, rows int) []float32 {
	joined := make([]float32, 0, len(left)+len(right))
	for i := range rows {
		l, r := len(left)/rows, len(right)/rows
		joined = append(append(joined, left[i*l:][:l]...), right[i*r:][:r]...)
	}
	return joined
}
