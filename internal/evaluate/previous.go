package evaluate

import (
	"cmp"
	"context"
	"fmt"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/comparison"
	"pupil/storage"
)

// compareWithPrevious sets the student in a folder beside the one that its job continues. It returns nil if they cannot be compared.
func (e *evaluation) compareWithPrevious(ctx context.Context, folder storage.Bucket) (*comparison.Table, error) {
	start, err := e.job.Previous(ctx)
	if err != nil || len(start.Config.Classes) == 0 || len(e.job.StudentConfig.Classes) == 0 {
		return nil, err
	}
	old, err := model.NewModel(start.Network, start.State, start.Config)
	if err != nil {
		return nil, err
	}
	_, updated, err := e.load(ctx, folder)
	if err != nil {
		return nil, err
	}
	d, numbers, err := e.commonImages(ctx)
	if err != nil || len(numbers) == 0 {
		return nil, err
	}
	var oldRecord *confidence.Record
	if folder, err := model.Open(ctx, e.job.Spec.Student.Init); err == nil { // a cluster may have only its weights
		oldRecord, _ = folder.OwnConfidence(ctx)
	}
	record, err := updated.OwnConfidence(ctx)
	if err != nil {
		return nil, err
	}
	e.network = "the old student"
	before, err := e.side(ctx, old, oldRecord, d, numbers)
	if err != nil {
		return nil, err
	}
	e.network = "the student"
	after, err := e.side(ctx, updated, record, d, numbers)
	if err != nil {
		return nil, err
	}
	return comparison.Of(before, after), nil
}

// commonImages returns the held-out images that measure the student. Without any, classifiers are compared on a sample of the training images.
func (e *evaluation) commonImages(ctx context.Context) (*dataset.Dataset, []int, error) {
	const sample = 500
	byClass := e.job.Task.Traits().ByClass
	if e.homeImages() > 0 {
		sums, err := e.test.Sums(ctx)
		return e.test, subset.Where(len(sums), func(i int) bool {
			return !e.seen[sums[i]] && e.atHome(i) && (!byClass || e.labels == nil || e.labels[i] >= 0)
		}), err
	} else if !byClass {
		return nil, nil, nil
	}
	numbers, err := e.job.Data.Spread(ctx, sample)
	return e.job.Data, numbers, err
}

// side has the answers of a student with the bias of a record, which may be nil.
func (e *evaluation) side(ctx context.Context, m *model.Model, r *confidence.Record, d *dataset.Dataset, numbers []int) (*comparison.Side, error) {
	c, err := m.Classifier(nil)
	if err != nil {
		return nil, err
	}
	if r != nil && r.Fits(len(c.Classes)) == nil {
		c.Confidence = &confidence.Record{Bias: r.Bias}
	}
	p := &model.Predictor{Model: m, Classifier: c}
	side, observe := Observe(p)
	_, err = p.Score(p.Results(ctx, images.FromNumbers(d, numbers), e.counting(len(numbers), "images")), func(a model.Answer) error {
		if a.Origin.Group = e.groups[a.Sum]; d != e.test { // the students have learned these labels
			a.Given = task.Truth{}
		}
		return observe(a)
	})
	if err != nil {
		return nil, fmt.Errorf("evaluate %s: %w", e.network, err)
	}
	return side, nil
}

// Observe returns a predictor's side of a comparison, and the function that adds an answer to it. Copies of an image count as one group.
func Observe(p *model.Predictor) (*comparison.Side, func(model.Answer) error) {
	side := comparison.NewSide(p.Task(), p.Classifier.Classes)
	p.Options.Top = max(p.Options.Top, 2) // The AUC needs both probabilities, since the larger is often rounded to 1.
	return side, func(a model.Answer) (err error) {
		image := comparison.Image{Name: a.Name, Sum: a.Sum, Truth: a.Given}
		if image.Truth.Group = cmp.Or(a.Origin.Group, a.Sum); image.Labelled() {
			if image.Grade, err = p.Grade(a); err != nil {
				return err
			}
		}
		return side.Add(a.Prediction, image)
	}
}
