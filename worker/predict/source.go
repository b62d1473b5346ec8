package predict

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/data/framename"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
)

// Source is where predictions come from: a student's classifier, or a gallery.
type Source interface {
	// Open finds the images of the arguments that are not only videos.
	Open(ctx context.Context, args []string) (*images.Set, error)

	// Images hands take the prediction for each image, and then reports on them all.
	Images(ctx context.Context, set *images.Set, c model.StreamConfig, take func(model.Result, task.Prediction) error) error

	// Frames hands take the prediction for each frame of a video.
	Frames(ctx context.Context, frames *images.Set, c model.StreamConfig, take func(model.Result, task.Prediction) error) error

	// Form describes the predictions.
	Form() Form
}

// Form is what the outputs need to know about a Source's predictions.
type Form struct {
	Labels   []string // all that a prediction can have
	Columns  []string // of a table
	Drawing  string   // ends the name of a drawing
	InPixels bool     // predictions have places in them, so frames must keep their size
}

// Lister is a Prediction with several parts, such as the faces of a photograph.
type Lister interface {
	// Lines has a line of text for each part, which comes before the fields of the prediction's Text.
	Lines() [][]string

	// Rows has the Cells of each part.
	Rows() [][]any
}

// Decided is a Prediction that says itself how its file is sorted. Its sure labels have a confidence of 1.
type Decided interface {
	Decision() task.Findings
}

// RunWith is Run for a Source whose predictions are Decided. The options that choose or tune a classifier do not apply.
func RunWith(ctx context.Context, r *inference.Runner, m *model.Model, inputs []string, o Options, s Source) error {
	p := &run{Runner: r, Options: o, model: m, source: s, videos: videos{Video: o.Video, console: &r.Console}}
	if err := p.videos.check(); err != nil {
		return err
	}
	return p.answer(ctx, inputs, p.newSorter(), nil)
}

// predictorSource is the Source of Run.
type predictorSource struct{ run *run }

func (s predictorSource) Open(ctx context.Context, args []string) (*images.Set, error) {
	p, labels := s.run.predictor, s.run.Labels
	labels.Trained = learned.Grouped(ctx, p.Model, p.Classifier.Head)
	return s.run.OpenFor(ctx, p.Task(), p.Classifier.Classes, args, labels)
}

func (s predictorSource) Images(ctx context.Context, set *images.Set, c model.StreamConfig, take func(model.Result, task.Prediction) error) error {
	p := s.run
	if set.MayHaveLabels() {
		var err error
		if p.predictor.Memory, err = learned.MemoryOf(ctx, p.model, p.predictor.Classifier.Head, set.GroupRule()); err != nil {
			return err
		}
	}
	scoring, err := p.Score(ctx, p.predictor, set, c, func(a model.Answer) error {
		p.site.Add(p.predictor.Classifier.SiteFeatures(a.Result), a.Encoded)
		return take(a.Result, a.Prediction)
	})
	if err == nil {
		err = p.printScore(ctx, scoring)
	}
	sayShare := func(stage string, images int) {
		if err == nil && scoring.Answered > 1 {
			p.Say(fmt.Sprintf("the %s answered %d of %d images (%.0f%%)", stage, images, scoring.Answered, 100*float64(images)/float64(scoring.Answered)))
		}
	}
	if p.predictor.Classifier.Quick() != nil {
		sayShare("quick student", scoring.ByQuick)
	}
	if p.predictor.Classifier.Cascade() != nil {
		sayShare("teacher", scoring.ByTeacher)
	}
	if err == nil && scoring.Broken > 0 {
		p.Say(plural.Count(scoring.Broken, "image") + " left out: decoding failed")
	}
	return err
}

func (s predictorSource) Frames(ctx context.Context, frames *images.Set, c model.StreamConfig, take func(model.Result, task.Prediction) error) error {
	p, due := s.run.predictor, 0.0
	return p.Results(ctx, frames, c).Each(func(r model.Result) error {
		if errors.Is(r.Broken, face.ErrNone) {
			s.run.videos.faceless++
			return nil
		}
		if time := framename.Time(r.Name); time >= due {
			due = time + frameGap
			s.run.site.Add(p.Classifier.SiteFeatures(r), r.Encoded)
		}
		return take(r, p.Predict(r))
	})
}

func (s predictorSource) Form() Form {
	p := s.run.predictor
	names := p.Classifier.Classes
	return Form{Labels: names, Columns: p.Task().Columns(names, p.Options), Drawing: ".predicted.jpg", InPixels: p.Task().Traits().Dense}
}
