package exporter

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"pupil/internal/base/progress"
	"pupil/internal/base/usage"
	"pupil/internal/job/learned"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/quantize"
	"pupil/internal/net/yolo"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/worker/export"
)

// measure runs the file's network on the sample. For int8 and integer it first quantises the Config. trained are the classes' names before any renaming.
//
// A student that has learned the held-out images cannot be measured on them. The network from before that is converted in the same way and stands in.
func (e *Exporter) measure(ctx context.Context, m *model.Model, c *export.Config, trained []string) (Quality, error) {
	if len(e.Images) > 0 || c.Head != nil {
		return e.measureNetwork(ctx, m, c, trained)
	}
	before, err := learned.Measured(ctx, m)
	if err != nil {
		return Quality{}, err
	}
	if before == m {
		return e.measureNetwork(ctx, m, c, trained)
	}
	standIn := *c
	if c.Detector != nil {
		own, err := before.OwnDetector(ctx)
		if err != nil {
			return Quality{}, err
		}
		standIn.Detector = cmp.Or(own, c.Detector)
	}
	if c.Precision == export.Int8 || e.integer() {
		if _, err := e.measureNetwork(ctx, m, c, trained); err != nil {
			return Quality{}, err
		}
	}
	q, err := e.measureNetwork(ctx, before, &standIn, trained)
	if q.HeldOut {
		q.MeasuredStep = before.Config.Provenance.Step
	}
	return q, err
}

func (e *Exporter) measureNetwork(ctx context.Context, m *model.Model, c *export.Config, trained []string) (Quality, error) {
	if c.Precision == export.Float32 && len(trained) == 0 {
		return Quality{}, nil
	}
	calibrates := c.NeedsImages(m.Network, m.State)
	s, err := e.sample(ctx, m, c.Classes()[:len(trained)], trained, calibrates)
	switch {
	case err != nil:
		return Quality{}, err
	case len(s.pixels) > 0:
	case calibrates:
		return Quality{}, usage.Errorf("--precision %s needs images for calibration; give a folder of them with --images", c.Precision)
	case e.integer():
		c.Quantized, err = export.Quantize(m.Network, m.State, *c, nil)
		return Quality{}, err
	case c.Precision == export.Float16:
		e.console.Note(fmt.Sprintf("use --images FOLDER to measure how much accuracy %s costs", c.Precision))
		fallthrough
	default:
		return Quality{}, nil
	}
	work := len(s.pixels)
	if c.Precision != export.Float32 {
		work += len(s.pixels) + quantize.Passes*min(len(s.calibration), quantize.Images)
	}
	meter := e.console.Meter("measuring the exports", "images")
	defer meter.Close()
	var done atomic.Int64
	c.Progress = func() { meter.Set(int(done.Add(1)), work) }
	t := trial{sample: s, Exporter: e, model: m, config: c, meter: meter, predictor: model.PredictorOf(e.task, s.names, c.Calibration)}
	t.predictor.Memory = s.memory
	return t.run()
}

// trial measures one network on a sample.
type trial struct {
	*Exporter
	sample    sample
	model     *model.Model
	config    *export.Config
	predictor *model.Predictor // of the file's logits
	meter     *progress.Meter
}

// pass is what a file gives for the sample in one precision.
type pass struct {
	outputs  [][]float32 // logits, or features without a classifier
	features []float32
	answers  []model.Answer // nil without a classifier, like the scoring
	scoring  *model.Scoring
}

func (t *trial) run() (q Quality, err error) {
	c, s := t.config, t.sample
	exact := *c
	exact.Precision = export.Float32
	float, err := t.compute(exact)
	written := float
	if err == nil && c.Precision != export.Float32 {
		q.Reduced, written, err = t.reduce(float)
	}
	if err != nil || written.scoring == nil {
		return q, err
	}
	if c.Shorter() == 0 || q.Reduced != nil { // Otherwise the file computes what predict does.
		if q.Recalls, err = t.compareRecalls(written, float); err != nil {
			return q, err
		}
	}
	score := brief(written.scoring)
	if score != nil {
		q.Measured, q.HeldOut = score.Images, s.heldOut
		if s.total > 0 {
			t.meter.Note(fmt.Sprintf("the %s is measured on a sample of %d of the %d images", score.Name, len(s.pixels), s.total))
		}
	}
	inference.SayExcluded(t.meter.Notice, s.memory, written.scoring.Excluded, q.Measured)
	if t.task.Traits().ByClass {
		inference.Unmeasured(written.scoring.Unknown).Print(t.meter.Notice, q.Measured, inference.UnknownClass)
		q.Accuracy, err = t.accuracy(written)
		return q, err
	}
	if q.Score = score; t.model.Dense() {
		own, err := t.predicted()
		if err != nil {
			return q, err
		}
		if q.Predict = brief(own.scoring); c.Shorter() > 0 && q.Reduced == nil { // such a file computes what predict does
			q.Score = q.Predict
		}
	}
	return q, nil
}

// predicted scores the maps that pupil predict computes for the labelled images of a dense task.
func (t *trial) predicted() (p pass, err error) {
	err = t.score(&p, slices.DeleteFunc(slices.Clone(t.sample.results), func(r model.Result) bool { return r.Dense == nil }))
	return p, err
}

// score gives a pass the answers for some results, and their scoring.
func (t *trial) score(p *pass, results []model.Result) (err error) {
	p.scoring, err = t.predictor.Score(model.ResultsOf(t.sample.classes, results), func(a model.Answer) error {
		p.answers = append(p.answers, a)
		return nil
	})
	return err
}

// compute runs the network as a file of the Config does, and scores its answers.
func (t *trial) compute(c export.Config) (p pass, err error) {
	if p.outputs, p.features, err = export.ComputeFeatures(t.model.Network, t.model.State, c, t.sample.pixels); err != nil || len(t.sample.names) == 0 {
		return p, err
	}
	results := slices.Clone(t.sample.results)
	for i, r := range results {
		if results[i].Logits = p.outputs[i]; t.model.Dense() {
			results[i].Dense = t.mapOf(p.outputs[i], r.Dense)
		}
	}
	err = t.score(&p, results)
	return p, err
}

// mapOf returns the file's logits as the map of an image. Its size is that of predict's map, which an image without labels lacks.
func (t *trial) mapOf(logits []float32, predicted *task.Map) *task.Map {
	m, whole := t.config.Model, cmp.Or(predicted, &task.Map{Width: t.input.X, Height: t.input.Y})
	if t.yolo() {
		l := t.letterbox(whole.Width, whole.Height)
		return detector.FromLogits(yolo.Exported, l, logits, m.Decoder*l.Input.X/t.input.X, len(m.Classes))
	}
	return &task.Map{Rows: t.input.Y / m.Decoder, Columns: t.input.X / m.Decoder, Channels: m.Outputs, Values: logits, Width: whole.Width, Height: whole.Height}
}

// accuracy is the share of the labelled images that get their class. An image that the file gives the class none counts as wrong.
func (t *trial) accuracy(p pass) (*float64, error) {
	right, labelled, width := 0.0, 0, len(p.features)/len(p.outputs)
	for i, a := range p.answers {
		if a.Truth == (task.Truth{}) {
			continue
		}
		grade, err := t.predictor.Grade(a)
		if err != nil {
			return nil, err
		}
		if labelled++; !t.config.NoneClass || t.config.Detector.Score(p.features[i*width:][:width]) <= 1 {
			right += grade.Right
		}
	}
	if labelled == 0 {
		return nil, nil
	}
	return new(right / float64(labelled)), nil
}

// brief is a score without its details; nil: no image was scored.
func brief(scorer task.Scorer) *task.Score {
	score := scorer.Score()
	if score.Images == 0 {
		return nil
	}
	score.Figure = cmp.Or(score.Figure, score.Text)
	score.Notes, score.Details = nil, nil // they depend on the calibration, which these images may have set
	return &score
}

// fewImages are too few to calibrate int8 with.
const fewImages = 50

// reduce readies the Config for its precision, and compares what it then computes with the pass in float32.
func (t *trial) reduce(before pass) (r *Reduction, after pass, err error) {
	c, s := t.config, t.sample
	quantised := c.Precision == export.Int8
	if quantised || t.integer() {
		if s.calibration != nil && len(s.calibration) < fewImages && !t.model.Dense() {
			t.meter.Note(fmt.Sprintf("%s should be calibrated on at least 100 images, but there are only %d", c.Precision, len(s.calibration)))
		}
		if c.Quantized, err = export.Quantize(t.model.Network, t.model.State, *c, s.calibration); err != nil {
			return nil, after, err
		}
	}
	if after, err = t.compute(*c); err != nil {
		return nil, after, err
	}
	if err := t.reread(&after, c.Quantized.Integer()); err != nil {
		return nil, after, err
	}
	r = &Reduction{Precision: c.Precision, Images: len(s.pixels), HeldOut: s.heldOut}
	t.compare(r, before, after)
	if quantised {
		r.Spared = c.Quantized.Spared()
	}
	if d := c.Detector; d != nil {
		c.Detector = d.Shifted(before.features, after.features)
		r.Refused = &[2]float64{refused(d.Scores(before.features)), refused(c.Detector.Scores(after.features))}
		if c.Detector.Limit > 1.1*d.Limit && quantised {
			t.meter.Note(fmt.Sprintf("%s makes the novelty score less precise, so more unknown images pass; --precision %s does not", export.Int8, export.Float16))
		}
	}
	if r.Before-r.After > 0.02 && quantised {
		t.meter.Note(fmt.Sprintf("%s costs accuracy; --precision %s hardly does", export.Int8, export.Float16))
	}
	if r.Before-r.After > 0.02 && t.integer() && t.model.State.Ranges == nil {
		t.meter.Note("rounding costs this student accuracy, because it was not trained for integers; use pupil train --integer")
	}
	return r, after, nil
}

// compare measures how far the answers in the reduced precision are from those in float32, and puts that into words.
func (t *trial) compare(r *Reduction, before, after pass) {
	n, both, images := float64(r.Images), fmt.Sprint(export.Float32, " and ", r.Precision), imageCount(r.Images, r.HeldOut)
	if before.scoring == nil {
		for i, a := range before.outputs {
			b := after.outputs[i]
			r.Cosine += vector.Dot(a, b) / math.Sqrt(vector.Dot(a, a)*vector.Dot(b, b)) / n
		}
		r.text = fmt.Sprintf("cosine of the features in %s: %.4f on average (of %s)", both, r.Cosine, images)
		return
	}
	same, parts, traits := 0, 0, t.task.Traits()
	for i, was := range before.answers {
		a := t.task.Agreement(after.answers[i].Prediction, was.Prediction)
		same, parts, r.Difference = same+a.Same, parts+a.Parts, r.Difference+a.Distance/n
	}
	switch {
	case traits.Dense:
		r.Same = 1 - float64(parts-same)/float64(max(parts, 1))
		r.text = fmt.Sprintf("the same %s with %s: %.1f%% (in %s)", traits.Compared, both, 100*r.Same, images)
	case parts > 0:
		r.Same = float64(same) / float64(parts)
		r.text = fmt.Sprintf("the same %s with %s: %.1f%% (of %s)", traits.Compared, both, 100*r.Same, images)
	default:
		r.text = fmt.Sprintf("the %s with %s differ by %.2g on average (of %s)", traits.Compared, both, r.Difference, images)
	}
	switch score := brief(before.scoring); {
	case score == nil:
	case traits.ByClass:
		r.Known, r.Before, r.After = score.Images, score.Value, after.scoring.Score().Value
		r.text = fmt.Sprintf("right with %s: %.1f%%, with %s: %.1f%%; the same class: %.1f%%", export.Float32, 100*r.Before, r.Precision, 100*r.After, 100*r.Same)
	default:
		r.Float32, r.text = score, fmt.Sprintf("%s; with %s: %s", r.text, export.Float32, score.Figure)
	}
}

// refused is the share of some novelty scores that are above 1.
func refused(scores []float64) float64 {
	n := len(scores)
	return float64(len(slices.DeleteFunc(scores, func(s float64) bool { return s <= 1 }))) / float64(n)
}
