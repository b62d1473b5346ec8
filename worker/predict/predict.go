package predict

import (
	"bytes"
	"cmp"
	"context"
	"fmt"

	"pupil/internal/base/plain"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/learn/unsure"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
)

// run is one call of Run.
type run struct {
	*inference.Runner
	Options
	model     *model.Model
	predictor *model.Predictor   // nil in RunWith
	byClass   bool               // the predictor gives each image one class
	source    Source             // of the images and their predictions
	extras    model.StreamConfig // what the outputs need besides the predictions
	videos    videos
	out       *output
	keepers   inference.Keepers
	site      *unsure.SiteCheck // nil: the classifier has no reference
}

// Run predicts the images and videos that the inputs name. The options must be valid.
func Run(ctx context.Context, r *inference.Runner, m *model.Model, inputs []string, o Options) (err error) {
	p := &run{Runner: r, Options: o, model: m, videos: videos{Video: o.Video, console: &r.Console}}
	if err := cmp.Or(o.Choice.Check(m), inference.NeedsFeatures(m, "max-novelty", o.MaxNovelty != nil)); err != nil {
		return err
	}
	m.Cache, p.Words.Threads = r.Cache, r.Threads
	if p.predictor, err = r.OpenStored(ctx, m, p.Choice); err != nil {
		return err
	}
	t := p.predictor.Task()
	if p.byClass = t.Traits().ByClass; o.OnlyClasses && !p.byClass {
		return usage.Errorf("the task of %s is %s, not classes; use pupil predict", o.Name, t.Name())
	}
	if err := cmp.Or(o.Suit(t), o.Saving.check(t, inputs), p.Overrule(o.Threshold, t)); err != nil {
		return err
	}
	p.Choice.Int8 = r.Int8
	if err := r.Adjust(p.predictor, p.Choice); err != nil {
		return err
	}
	if err := cmp.Or(p.chooseLimits(ctx), p.openKeepers()); err != nil {
		return err
	}
	p.source = predictorSource{p}
	sorter := p.newSorter()
	if sorter != nil || p.Explain != "" || p.Faces.Expects(m, nil) { // A sorter's precision was measured on the student, and a heat map explains the student.
		p.predictor = p.predictor.WithQuick(nil)
	}
	p.site = unsure.NewSiteCheck(p.predictor.Classifier.SiteReference(), p.keepers.Site)
	if err := p.tune(sorter); err != nil {
		return err
	}
	if !p.OnlyClasses {
		if err := cmp.Or(p.videos.check(), p.videos.chooseBackground(p.predictor.Classifier)); err != nil {
			return err
		}
	}
	err = p.answer(ctx, inputs, sorter, func(set *images.Set) error { return p.prepareClassifier(ctx, inputs, set) })
	if err == nil {
		p.conclude(inputs)
	}
	return err
}

// chooseLimits decides when an image shows none of the classes.
func (p *run) chooseLimits(ctx context.Context) error {
	replaced, err := p.predictor.UseLimits(ctx, p.Limits)
	if replaced {
		p.Note("--threshold replaces the novelty check; add --max-novelty 1 to use both")
	}
	return err
}

// answer opens the images and all outputs, and predicts. prepare adds to the outputs once the images are known. It may be nil, and so may the sorter.
func (p *run) answer(ctx context.Context, inputs []string, sorter *sorter, prepare func(*images.Set) error) (err error) {
	if sorter != nil && isCard(inputs) {
		p.Labels.From = cmp.Or(p.Labels.From, "none")
	}
	set, err := p.openInputs(ctx, inputs)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	form := p.source.Form()
	p.out = &output{model: p.model, lines: p.Out, json: p.JSON, video: len(p.videos.clips) > 0}
	if p.out.drawings, err = p.openDrawings(ctx, form.Drawing); err == nil && prepare != nil {
		err = prepare(set)
	}
	if err != nil {
		return err
	}
	if p.CSV != "" && p.CSV != "-" && !p.Replace {
		own := func(start []byte) bool { return isTable(start, form.Columns) && inference.Untouched(p.CSV) }
		if err := inference.CheckReplaceable("--csv", p.CSV, own); err != nil {
			return err
		}
	}
	if p.out.sorter = sorter; sorter != nil {
		if set, err = sorter.open(ctx, set, &p.videos, inputs); err != nil {
			return err
		}
		defer func() { err = sorter.finish(ctx, err) }()
	}
	defer func() { err = cmp.Or(err, p.videos.stalled) }()
	predict := func() error { return p.predict(ctx, set) }
	if inner := predict; p.Saving.COCO != "" {
		predict = func() error { return p.out.withCOCO(p.Saving.COCO, form.Labels, inner) }
	}
	if p.CSV == "" {
		return predict()
	}
	return p.out.withTable(p.CSV, form.Columns, predict)
}

// predict writes the prediction for each image, the score of the labelled ones, and then the predictions for videos.
func (p *run) predict(ctx context.Context, set *images.Set) error {
	err := p.source.Images(ctx, set, p.extras, func(r model.Result, prediction task.Prediction) error {
		return p.out.write(ctx, task.Record{Name: r.Name, Label: inference.ClassName(set.Classes, r.Label), Prediction: prediction}, r)
	})
	if err != nil {
		return err
	}
	return p.predictClips(ctx)
}

// printScore prints the score, and what it leaves out.
func (p *run) printScore(ctx context.Context, s *model.Scoring) error {
	score := s.Score()
	if score.Images > 0 {
		p.Report("score", score)
		if c, ok := s.Scorer.(task.Confuser); ok {
			p.Report("confusion", c.Confusion())
		}
		for _, line := range append([]string{score.Text}, score.Notes...) {
			p.Say(plain.Text(line))
		}
	}
	inference.SayExcluded(p.Say, p.predictor.Memory, s.Excluded, s.Scored)
	if p.byClass {
		inference.Unmeasured(s.Unknown).Print(p.Say, s.Scored, inference.UnknownClass)
	} else if score.Images == 0 && s.Scored > 0 {
		p.Note(plain.Text(score.Text))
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
