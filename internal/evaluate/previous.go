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
	"pupil/internal/model/inference"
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
	if folder, err := inference.Open(ctx, e.job.Spec.Student.Init); err == nil { // a cluster may have only its weights
		oldRecord, _ = folder.OwnConfidence(ctx)
	}
	record, err := updated.OwnConfidence(ctx)
	if err != nil {
		return nil, err
	}
	networks := []struct {
		name   string
		model  *model.Model
		record *confidence.Record
		side   *comparison.Side
	}{{name: "the student", model: updated, record: record}, {name: "the old student", model: old, record: oldRecord}}
	wanted, err := e.job.Spec.Evaluate.Recalls()
	if err != nil {
		return nil, err
	}
	for i := range networks {
		n := &networks[i]
		e.network = n.name
		p, err := e.predictorAt(ctx, n.model, n.record, wanted, d, numbers)
		if err == nil {
			n.side, err = e.side(ctx, p, d, numbers)
		}
		if err != nil {
			return nil, fmt.Errorf("evaluate %s: %w", n.name, err)
		}
		wanted = n.side.Recalls // If the new student cannot reach them, the old one need not.
	}
	before, after := networks[1].side, networks[0].side
	if comparison.Regroup(before, after, comparison.Inherited(e.job.Spec.Student.Renamed, old.Config.Classes, updated.Config.Classes)) != nil {
		return nil, nil
	}
	table := comparison.Of(before, after)
	table.Decide(comparison.Bar{Intended: true, Lenient: true}) // The next update passes over a student that is refused here, and its images with it.
	return table, nil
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

// predictorAt returns that of a student with the bias of a record, which may be nil. Some images set its thresholds for the wanted recalls, if they can.
// Both students get theirs from the same images, so that neither is ahead only because more were held out for it.
func (e *evaluation) predictorAt(ctx context.Context, m *model.Model, r *confidence.Record, wanted confidence.Recalls, d *dataset.Dataset, numbers []int) (*model.Predictor, error) {
	c, err := m.Classifier(nil)
	if err != nil {
		return nil, err
	}
	if r != nil && r.Fits(len(c.Classes)) == nil {
		c.Confidence = &confidence.Record{Bias: r.Bias}
	}
	p := &model.Predictor{Model: m, Classifier: c}
	if wanted = wanted.Of(c.Classes); len(wanted) == 0 || d != e.test {
		return p, nil
	}
	calibrator := model.NewCalibrator(&model.Predictor{Model: m, Classifier: new(*c)})
	err = e.answers(ctx, calibrator.Predictor, d, numbers, func(a model.Answer) error {
		if a.Truth == (task.Truth{}) {
			return nil
		}
		a.Truth.Group = a.Origin.Group
		return calibrator.Add(a)
	})
	if _, operating, refusal := calibrator.Fit(wanted); refusal == nil { // The run's verdict reports a refusal.
		p.Classifier = operating
	}
	return p, err
}

// answers hands take those of a predictor for some images, with their groups. Training images get no label, since the students have learned it.
func (e *evaluation) answers(ctx context.Context, p *model.Predictor, d *dataset.Dataset, numbers []int, take func(model.Answer) error) error {
	_, err := p.Score(p.Results(ctx, images.FromNumbers(d, numbers), e.counting(len(numbers), "images")), func(a model.Answer) error {
		if a.Origin.Group = e.groups[a.Sum]; d != e.test {
			a.Given = task.Truth{}
		}
		return take(a)
	})
	return err
}

// side has a predictor's answers for some images.
func (e *evaluation) side(ctx context.Context, p *model.Predictor, d *dataset.Dataset, numbers []int) (*comparison.Side, error) {
	side, observe := Observe(p)
	return side, e.answers(ctx, p, d, numbers, observe)
}

// Observe returns a predictor's side of a comparison, and the function that adds an answer to it. Copies of an image count as one group.
func Observe(p *model.Predictor) (*comparison.Side, func(model.Answer) error) {
	side := comparison.NewSide(p.Task(), p.Classifier.Classes)
	side.Recalls = p.Classifier.Recalls()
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
