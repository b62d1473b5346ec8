package evaluation

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/plural"
	"pupil/internal/data/images"
	"pupil/internal/evaluate"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/worker/evaluation/report"
)

// examined is a network with its features of the training and test images.
type examined struct {
	model         *model.Model
	classifier    *model.Classifier // that classify would use; nil: there is none
	learn, judged model.Features
}

// describe scores the first network's classifier. Without one for the test images' classes, there are only its features to measure.
func (c *Comparer) describe(ctx context.Context, x examined, test *images.Set, r *report.Report) error {
	if x.classifier != nil && x.classifier.Knows(presentClasses(x.judged, r.Classes)) {
		p := x.classifier.TopClass()
		side, observe := evaluate.Observe(p)
		if _, err := p.Score(x.judged.Results(r.Classes), observe); err != nil {
			return err
		}
		r.Classifier, r.Curve = side.Profile(), side.Curve()
	}
	if c.Full = c.Full || r.Classifier == nil; r.Answers == nil {
		return nil
	}
	return c.answer(ctx, x, test, r)
}

// answer fills in what the page opens with. A network without a classifier for the test images' classes gets a head for the purpose.
func (c *Comparer) answer(ctx context.Context, x examined, test *images.Set, r *report.Report) error {
	a := r.Answers
	note := func(format string, args ...any) { a.Findings = append(a.Findings, fmt.Sprintf(format, args...)) }
	if r.Classifier == nil {
		head, _, err := model.FitHead(x.model, x.learn, r.Classes, model.DefaultProbeConfig(), c.Threads)
		if err == nil {
			x.classifier, err = x.model.Classifier(head)
		}
		if err != nil {
			return err
		}
		*a = report.Answers{} // a run's verdict is of another head
		note("The network has no classifier for these classes, so one was fitted to the %s for this report. To save one, use pupil fit-head.", plural.Count(r.Train, "training image"))
	}
	for i, guess := range x.classifier.Guesses(x.judged) {
		a.All = append(a.All, report.Answer{Name: x.judged.Names[i], Class: r.Classes[x.judged.Labels[i]], Guess: guess})
	}
	if r.Skipped > 0 {
		note("Left out: %s that could not be decoded.", plural.Count(r.Skipped, "image"))
	}
	return c.illustrate(ctx, x.model, a.Mistakes(), test)
}

// presentClasses are the classes that some images have.
func presentClasses(f model.Features, classes []string) (names []string) {
	for _, label := range slices.Compact(slices.Sorted(slices.Values(f.Labels))) {
		names = append(names, classes[label])
	}
	return names
}

// illustrate gives mistakes their thumbnails.
func (c *Comparer) illustrate(ctx context.Context, m *model.Model, mistakes []*report.Answer, test *images.Set) error {
	const side = 240
	for item, err := range test.All(ctx) {
		if err != nil {
			return err
		}
		i := slices.IndexFunc(mistakes, func(a *report.Answer) bool {
			return a.Name == item.Name && a.Class == inference.ClassName(test.Classes, item.Label) && a.Thumbnail == nil
		})
		if i < 0 {
			continue
		}
		img, err := decode(ctx, m, item)
		var thumbnail bytes.Buffer
		if err == nil {
			err = sheet.WriteThumbnail(&thumbnail, img, side)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", item.Name, err)
		}
		mistakes[i].Thumbnail = thumbnail.Bytes()
	}
	return nil
}

// decode reads an image to show it.
func decode(ctx context.Context, m *model.Model, item images.Item) (*augment.Image, error) {
	data, err := item.Read(ctx)
	if err != nil {
		return nil, err
	}
	img, _, err := m.View().Decode(item.Decoding, data, 3, m.MaxPixels)
	return img, err
}
