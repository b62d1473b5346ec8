package evaluate

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/overlay"
	"pupil/storage"
	"pupil/storage/location"
)

// MistakesFile is the sheet of a run's worst mistakes, in its folder.
const MistakesFile = "mistakes.png"

// The most images on a sheet: small ones with captions, or large ones with their labels and predictions drawn over them.
const (
	mostCaptioned = 40
	mostOverlaid  = 12
)

// Mistake is a held-out image whose prediction is at least partly wrong.
type Mistake struct {
	task.Grade
	Name string

	Image    *augment.Image // nil if the task is dense
	Overlays []overlay.Cell // in its place: the label, and the prediction

	number int // in the held-out dataset
}

// grade notes a held-out image's answer if it is a mistake.
func (e *evaluation) grade(p *model.Predictor, a model.Answer) error {
	number, known := e.numbers[a.Sum]
	if !known || a.Truth == (task.Truth{}) || e.Run == nil && e.Mistakes == nil {
		return nil
	}
	g, err := p.Grade(a)
	if err == nil && g.Right < 1 {
		e.mistakes = append(e.mistakes, Mistake{Grade: g, Name: a.Name, number: number})
	}
	return err
}

// drawMistakes draws the worst of the graded mistakes into the run's folder, and returns where the sheet lies; "": there is no mistake, or no run.
func (e *evaluation) drawMistakes(ctx context.Context, p *model.Predictor) (string, error) {
	slices.SortStableFunc(e.mistakes, func(a, b Mistake) int { return task.WorseFirst(a.Grade, b.Grade) })
	if len(e.mistakes) == 0 {
		return "", nil
	}
	draw, most := e.captionMistakes, mostCaptioned
	if p.Task().Traits().Dense {
		draw, most = e.overlayMistakes, mostOverlaid
	}
	worst := e.mistakes[:min(most, len(e.mistakes))]
	png, err := draw(ctx, p, worst)
	if err != nil {
		return "", err
	}
	if e.Mistakes != nil {
		*e.Mistakes = worst
	}
	return e.save(ctx, MistakesFile, png)
}

func (e *evaluation) captionMistakes(ctx context.Context, _ *model.Predictor, worst []Mistake) ([]byte, error) {
	cells := make([]sheet.Mistake, len(worst))
	for i := range worst {
		m := &worst[i]
		sample, data, err := e.test.Sample(ctx, m.number)
		if err != nil {
			return nil, err
		}
		if m.Image, err = augment.DecodeAtLeast(data, 3, sheet.Side); err != nil {
			return nil, fmt.Errorf("%s: %w", e.test.Describe(sample), err)
		}
		cells[i] = sheet.Mistake{File: classname.OwnName(sample.Name), Class: m.Label, TakenFor: m.Answer, Probability: m.Confidence, Image: m.Image}
	}
	var png bytes.Buffer
	err := sheet.WriteMistakes(&png, cells)
	return png.Bytes(), err
}

func (e *evaluation) overlayMistakes(ctx context.Context, p *model.Predictor, worst []Mistake) ([]byte, error) {
	var cells []overlay.Cell
	for i := range worst {
		m := &worst[i]
		var err error
		if m.Overlays, err = e.overlays(ctx, p, e.test, []int{m.number}, true); err != nil {
			return nil, err
		}
		for k := range m.Overlays { // none, if the image could not be read again
			m.Overlays[k].Title += []string{"", ": " + m.Answer}[k]
		}
		cells = append(cells, m.Overlays...)
	}
	var png bytes.Buffer
	err := overlay.WriteCells(&png, cells)
	return png.Bytes(), err
}

// predictionsFile is in the folder of a run for a dense task, and shows some predictions.
const predictionsFile = "predicted.png"

// drawPredictions draws held-out images with their labels beside the predictions, or else training images, without labels if there are such. It
// returns where the sheet lies; "" if there was nothing to draw.
func (e *evaluation) drawPredictions(ctx context.Context, p *model.Predictor, held []int) (string, error) {
	d, numbers := e.test, held
	if len(held) == 0 {
		d = e.job.Data
		targets, err := d.Targets(ctx)
		if err != nil {
			return "", err
		}
		all := !slices.Contains(targets, "")
		numbers = subset.Where(len(targets), func(i int) bool { return all || targets[i] == "" })
	}
	cells, err := e.overlays(ctx, p, d, subset.Spread(numbers, mostOverlaid), len(held) > 0)
	if err != nil || cells == nil {
		return "", err
	}
	var png bytes.Buffer
	if err := overlay.WriteCells(&png, cells); err != nil {
		return "", err
	}
	return e.save(ctx, predictionsFile, png.Bytes())
}

// overlays draws the predictions for some images of a dataset over them, each after its label if that is asked for.
func (e *evaluation) overlays(ctx context.Context, p *model.Predictor, d *dataset.Dataset, numbers []int, labelled bool) (cells []overlay.Cell, err error) {
	if len(numbers) == 0 {
		return nil, nil
	}
	err = p.Results(ctx, images.FromNumbers(d, numbers), model.StreamConfig{SkipBroken: true, Encoded: true, Threads: e.Threads}).Each(func(r model.Result) error {
		own, err := Overlays(p, r, labelled)
		cells = append(cells, own...)
		return err
	})
	return cells, err
}

// Overlays draws the masks or boxes of a result over its Encoded image, after its label if that is asked for. A broken image has none.
func Overlays(p *model.Predictor, r model.Result, labelled bool) (cells []overlay.Cell, err error) {
	if r.Broken != nil {
		return nil, nil
	}
	img, _, err := p.Model.View().Decode(augment.Interpolated, r.Encoded, 3, p.Model.MaxPixels)
	if err == nil && labelled {
		var labels overlay.Picture
		labels, err = overlay.Labels(img, p.Task().Name(), r.Target, p.Classifier.Classes)
		cells = append(cells, overlay.Cell{Title: classname.OwnName(r.Name) + ", labelled", Picture: labels})
	}
	if err != nil {
		return nil, fmt.Errorf("draw %s: %w", r.Name, err)
	}
	return append(cells, overlay.Cell{Title: classname.OwnName(r.Name) + ", predicted", Picture: p.Predict(r).(overlay.Subject).Picture(img, overlay.CellSide)}), nil
}

// save writes a file into the run, and returns where it lies, for its user; "": there is no run to write to.
func (e *evaluation) save(ctx context.Context, file string, data []byte) (string, error) {
	if e.Run == nil {
		return "", nil
	}
	if err := storage.WriteAll(ctx, e.Run, file, data); err != nil {
		return "", err
	}
	if strings.Contains(e.Place, "://") { // a URL may have parameters after its path
		return location.Join(e.Place, file)
	}
	return strings.TrimSuffix(e.Place, "/") + string(filepath.Separator) + file, nil
}
