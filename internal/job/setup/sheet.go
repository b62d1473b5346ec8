package setup

import (
	"context"
	"errors"
	"fmt"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/task/detector"
	"pupil/internal/task/scene"
)

// Sheet draws images of the training data, from all classes, each with its views in the first epochs: those that
// the job trains on. A broken image is an error, or left out where the job skips them.
func (j *Job) Sheet(ctx context.Context, images, views int) ([]sheet.Row, error) {
	if images < 1 {
		return nil, nil
	}
	numbers, err := j.Data.Spread(ctx, images)
	if err != nil {
		return nil, err
	}
	var answers []float32
	if j.detects() {
		answers = detector.StandIn(numbers)
	}
	composer, err := j.Composer(ctx, answers)
	if err != nil {
		return nil, err
	}
	var rows []sheet.Row
	for _, number := range numbers {
		row, err := j.row(ctx, composer, number, views)
		if _, broken := errors.AsType[brokenImage](err); broken && j.Spec.Dataset.Broken == job.BrokenSkip {
			continue
		} else if err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// row draws an image's views, or with a composer its scenes.
func (j *Job) row(ctx context.Context, composer *scene.Composer, number, views int) (sheet.Row, error) {
	sample, img, err := j.load(ctx, number)
	if err != nil {
		return sheet.Row{}, err
	}
	key := augment.Key{Seed: j.Spec.Seed, Sample: uint64(number)}
	if j.Stored != nil {
		return j.storedRow(ctx, sheet.Row{Name: sample.Name, Original: img}, key, views)
	}
	if composer == nil {
		return sheet.NewRow(sample.Name, img, j.Views, key, views), nil
	}
	row, view, plain := sheet.Row{Name: sample.Name, Original: img}, make([]float32, composer.Strong.Len()), make([]float32, composer.Plain.Len())
	for composer.Alone = 0; key.Epoch < uint64(views); key.Epoch++ { // an odd slot then keeps its image
		if _, _, err := composer.Compose(ctx, j.load, scene.Slot{Key: key, Index: 1, Number: number, Next: (number + 1) % j.Data.Count()}, view, plain); err != nil {
			return row, err
		}
		row.Student = append(row.Student, composer.Strong.Picture(view))
	}
	return row, nil
}

// storedRow adds some of an image's stored views to its row.
func (j *Job) storedRow(ctx context.Context, row sheet.Row, key augment.Key, views int) (sheet.Row, error) {
	teacher, err := j.TeacherView()
	if err != nil {
		return row, err
	}
	plain, err := j.TeacherConfig.PlainView()
	if err != nil {
		return row, err
	}
	theirs, own := make([]float32, teacher.Len()), make([]float32, j.Views.Student().Len())
	for ; key.Epoch < uint64(views); key.Epoch++ {
		v, partner := j.Stored.At(int(key.Sample), int(key.Epoch)), (*augment.Image)(nil)
		if v.Share > 0 {
			if _, partner, err = j.load(ctx, v.Partner); err != nil {
				return row, err
			}
		}
		if v.Plain() {
			plain.Apply(theirs, row.Original, key)
		} else {
			j.Stored.Teacher(theirs, teacher, v, row.Original, partner)
		}
		j.Stored.Student(own, key, v, row.Original, partner)
		row.Teacher, row.Student = append(row.Teacher, teacher.Picture(theirs)), append(row.Student, j.Views.Student().Picture(own))
	}
	return row, nil
}

type brokenImage struct{ error }

func (b brokenImage) Unwrap() error { return b.error }

func (j *Job) load(ctx context.Context, number int) (dataset.Sample, *augment.Image, error) {
	sample, data, err := j.Data.Sample(ctx, number)
	if err != nil {
		return sample, nil, err
	}
	img, _, err := j.Views.Student().Decode(j.Data.Decoding(), data, j.Channels(), 0)
	if err != nil {
		return sample, nil, brokenImage{fmt.Errorf("%s: %w", j.Data.Describe(sample), err)}
	}
	return sample, img, nil
}
