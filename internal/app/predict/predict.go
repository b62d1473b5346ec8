package predict

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"

	"pupil/internal/app/inference"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/task"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// run is one call of Run.
type run struct {
	*inference.Runner
	Options
	predictor *student.Predictor
	source    Source               // of the images and the predictions for frames
	extras    student.StreamConfig // what the outputs need besides the predictions
	videos    videos
	out       *output
}

// Run predicts the images and videos that the inputs name. The options must be valid.
func Run(ctx context.Context, r *inference.Runner, m *student.Model, inputs []string, o Options) (err error) {
	p := &run{Runner: r, Options: o, videos: videos{Video: o.Video, console: &r.Console}}
	if err := cmp.Or(o.Check(m), inference.NeedsFeatures(m, "max-novelty", o.MaxNovelty != nil)); err != nil {
		return err
	}
	m.Cache, p.Words.Threads = r.Cache, r.Threads
	if p.predictor, err = r.OpenPredictor(ctx, m, p.Choice); err != nil {
		return err
	}
	t := p.predictor.Task()
	if o.OnlyClasses && !t.Traits().ByClass {
		return usage.Errorf("the task of %s is %s, not classes; use worker predict", o.Name, t.Name())
	}
	if err := o.checkTask(t, inputs); err != nil {
		return err
	}
	if err := p.chooseLimits(ctx); err != nil {
		return err
	}
	p.source = predictorSource{p}
	return p.answer(ctx, inputs)
}

// chooseLimits decides when an image shows none of the classes: by the options, or else by its novelty, or else by the classifier's threshold.
func (p *run) chooseLimits(ctx context.Context) (err error) {
	o, byClass := &p.predictor.Options, p.predictor.Task().Traits().ByClass
	*o = task.Options{Top: valueOr(p.Top, DefaultTop), Threshold: valueOr(p.Threshold, 0), MaxNovelty: valueOr(p.MaxNovelty, 1)}
	switch {
	case p.predictor.Classifier.Detector != nil:
		if byClass && p.Threshold != nil && p.MaxNovelty == nil {
			p.Note("--threshold replaces the novelty check; add --max-novelty 1 to use both")
			o.MaxNovelty = 0
		}
	case p.MaxNovelty != nil:
		return usage.Errorf("--max-novelty: %s", inference.NoDetector)
	case byClass && p.Threshold == nil:
		o.Threshold, err = p.predictor.StoredThreshold(ctx)
	}
	return err
}

// answer opens the images and all outputs, and predicts.
func (p *run) answer(ctx context.Context, inputs []string) (err error) {
	sorter, err := p.newSorter()
	if err != nil {
		return err
	}
	if !p.OnlyClasses {
		if err := cmp.Or(p.videos.check(), p.videos.chooseBackground(p.predictor.Classifier)); err != nil {
			return err
		}
	}
	if sorter != nil && isCard(inputs) {
		p.Labels.From = cmp.Or(p.Labels.From, "none")
	}
	set, err := p.openInputs(ctx, inputs)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	if p.out, err = p.openOutput(ctx, inputs); err != nil {
		return err
	}
	p.out.labels.plan(ctx, set)
	if p.out.sorter = sorter; sorter != nil {
		if set, err = sorter.open(ctx, set, &p.videos, inputs); err != nil {
			return err
		}
		defer func() { err = sorter.finish(ctx, err) }()
	}
	defer func() { err = cmp.Or(err, p.videos.stalled) }()
	names, predict := p.predictor.Classifier.Classes, func() error { return p.predict(ctx, set) }
	if inner := predict; p.Saving.COCO != "" {
		predict = func() error { return p.out.withCOCO(p.Saving.COCO, names, inner) }
	}
	if p.CSV == "" {
		return predict()
	}
	return p.out.withTable(p.CSV, p.predictor.Task().Columns(names, p.predictor.Options), predict)
}

// predict writes the prediction for each image, the score of the labelled ones, and then the predictions for videos.
func (p *run) predict(ctx context.Context, set *images.Set) error {
	s, err := p.Score(ctx, p.predictor, set, p.extras, func(a student.Answer) error {
		return p.out.write(ctx, task.Record{Name: a.Name, Label: inference.ClassName(set.Classes, a.Label), Prediction: a.Prediction}, a.Result)
	})
	if err != nil {
		return err
	}
	if err := p.printScore(ctx, s); err != nil {
		return err
	}
	if s.Broken > 0 {
		p.Say(plural.Count(s.Broken, "image") + " left out: decoding failed")
	}
	return p.predictClips(ctx)
}

// printScore prints the score, with what limits its worth.
func (p *run) printScore(ctx context.Context, s *student.Scoring) error {
	score := s.Score()
	if score.Images > 0 {
		for _, line := range append([]string{score.Text}, score.Notes...) {
			p.Say(plain.Text(line))
		}
		if t, err := p.predictor.Model.Training(ctx); err != nil && !errors.Is(err, student.ErrNoTraining) {
			return err
		} else if err == nil && t.Images.Count(s.Sums) > 0 {
			p.Say(fmt.Sprintf("the student was trained on %d of them, so expect lower accuracy on new images", t.Images.Count(s.Sums)))
		}
	}
	switch h := p.predictor.Classifier.Head(); {
	case p.predictor.Task().Traits().ByClass:
		inference.Unmeasured(s.Unknown).Print(p.Say, len(s.Sums), inference.UnknownClass)
	case score.Images == 0 && len(s.Sums) > 0:
		p.Note(plain.Text(score.Text))
	case h != nil && h.Fitted.Count(s.Sums) > 0:
		p.Say(fmt.Sprintf("the head was fitted to %d of them, so expect worse results on new images", h.Fitted.Count(s.Sums)))
	}
	if plotter, ok := s.Scorer.(task.Plotter); ok && score.Images > 0 && p.out.drawings != nil {
		return p.plot(ctx, plotter)
	}
	return nil
}

// PlotFile is the plot of predicted against true values, among the drawings.
const PlotFile = "predicted.svg"

func (p *run) plot(ctx context.Context, plotter task.Plotter) error {
	var svg bytes.Buffer
	if err := plotter.Plot(&svg); err != nil {
		return err
	}
	file, err := p.out.drawings.store(ctx, PlotFile, svg.Bytes())
	if err != nil {
		return fmt.Errorf("--draw: %w", err)
	}
	p.Say(file + ": predicted against true values")
	return nil
}
