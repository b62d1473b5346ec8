package predict

import (
	"cmp"
	"context"

	"pupil/internal/app/inference"
	"pupil/internal/task"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// Source is where predictions come from.
type Source interface {
	// Open finds the images of the arguments that are not only videos.
	Open(ctx context.Context, args []string) (*images.Set, error)

	// Frames hands take the prediction for each frame of a video.
	Frames(ctx context.Context, frames *images.Set, c student.StreamConfig, take func(student.Result, task.Prediction) error) error

	// InPixels reports whether predictions have places in them, so that frames must keep their size.
	InPixels() bool
}

// Answerer is a Source other than a student's classifier.
type Answerer interface {
	Source

	// Images hands take the prediction for each image, and then reports on them all.
	Images(ctx context.Context, set *images.Set, c student.StreamConfig, take func(student.Result, task.Prediction) error) error
}

// Lister is a Prediction that takes several lines of text for an image. Each comes before the fields of its Text.
type Lister interface {
	Lines() [][]string
}

// RunWith is Run with the predictions of an Answerer. Of the options, only JSON, Terminal, Draw and Video apply. suffix ends the names of drawings.
func RunWith(ctx context.Context, r *inference.Runner, m *student.Model, inputs []string, o Options, a Answerer, suffix string) error {
	p := &run{Runner: r, Options: o, source: a, videos: videos{Video: o.Video, console: &r.Console}}
	if err := p.videos.check(); err != nil {
		return err
	}
	set, err := p.openInputs(ctx, inputs)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	p.out = &output{model: m, lines: p.Out, json: p.JSON, video: len(p.videos.clips) > 0}
	if p.out.drawings, err = p.openDrawings(ctx, suffix); err != nil {
		return err
	}
	err = a.Images(ctx, set, p.extras, func(result student.Result, prediction task.Prediction) error {
		return p.out.write(ctx, task.Record{Name: result.Name, Label: inference.ClassName(set.Classes, result.Label), Prediction: prediction}, result)
	})
	if err == nil {
		err = p.predictClips(ctx)
	}
	return cmp.Or(err, p.videos.stalled)
}

// predictorSource is the Source of Run.
type predictorSource struct{ run *run }

func (s predictorSource) Open(ctx context.Context, args []string) (*images.Set, error) {
	return s.run.OpenFor(ctx, s.run.predictor.Task(), args, s.run.Labels)
}

func (s predictorSource) Frames(ctx context.Context, frames *images.Set, c student.StreamConfig, take func(student.Result, task.Prediction) error) error {
	p := s.run.predictor
	return p.Results(ctx, frames, c).Each(func(r student.Result) error { return take(r, p.Predict(r)) })
}

func (s predictorSource) InPixels() bool { return s.run.predictor.Task().Traits().Dense }
