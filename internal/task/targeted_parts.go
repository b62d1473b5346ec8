package task

import (
	"context"
	"errors"
	"fmt"
	"io"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/subset"
	"pupil/internal/learn/fewshot"
	"pupil/storage/dataset"
)

// This file holds what targeted tasks implement alike.

// ReadTargets finds the images at a place, with their labels for a task.
func ReadTargets(ctx context.Context, name, place string, o dataset.SourceOptions) (dataset.Parts, error) {
	o.Task = name
	parts, err := dataset.OpenParts(ctx, place, o)
	if err != nil {
		return nil, err
	}
	for _, s := range parts {
		if s.Task != name {
			return nil, errors.Join(fmt.Errorf("%s was packed for another task than %s; leave out --task, or use the original images", s.Place, name), parts.Close())
		}
	}
	return parts, nil
}

// Labelled returns the labels for a fewshot.Regression: 0 for an image with a target, and -1 for the others.
func Labelled(targets []string) []int {
	labels := make([]int, len(targets))
	for i, target := range targets {
		if target == "" {
			labels[i] = -1
		}
	}
	return labels
}

// FitTargets implements Teacher.FitHead. A label makes up a share of its image's answer, or all of it if the image has no features.
func FitTargets(ctx context.Context, t Targeted, d *dataset.Dataset, images []int, p fewshot.Problem) (*Head, error) {
	const trust = 0.9
	targets, err := d.Targets(ctx)
	if err != nil {
		return nil, err
	}
	names := t.Logits(d.Manifest())
	h, err := t.Fit(ctx, names, subset.Pick(targets, images), p)
	if err != nil {
		return nil, err
	}
	n := len(names)
	answers, shares, usual := make([]float32, len(targets)*n), make([]float64, len(targets)), make([]float32, n)
	for i, a := range h.Answers {
		usual[i%n] += a / float32(len(images))
	}
	for image := range targets {
		shares[image] = 1
		copy(answers[image*n:], usual)
	}
	for row, image := range images {
		shares[image] = trust
		copy(answers[image*n:], h.Answers[row*n:][:n])
	}
	encode, wanted := t.Encoder(names), make([]float64, n)
	for image, target := range targets {
		if err := encode(target, wanted); err != nil {
			return nil, fmt.Errorf("the label of image %d: %w", image, err)
		}
		for k, w := range wanted {
			if a := &answers[image*n+k]; w != Unknown {
				*a += float32(shares[image] * (w - float64(*a)))
			}
		}
	}
	h.Answers = answers
	for k, rows := range h.Assigned {
		h.Assigned[k] = subset.Pick(images, rows)
	}
	for i := range h.Validated {
		h.Validated[i].Image = images[h.Validated[i].Image]
	}
	return h, nil
}

// Familiarity is the part of a prediction that says whether the image is like the training images.
type Familiarity struct {
	None    bool     `json:"none,omitempty"` // it is not, so the prediction means little
	Novelty *float64 `json:"novelty,omitempty"`
}

// Familiarity judges the outputs' novelty.
func (out Outputs) Familiarity(o Options) Familiarity {
	return Familiarity{out.Novelty != nil && o.MaxNovelty > 0 && *out.Novelty > o.MaxNovelty, out.Novelty}
}

// Warning is that of Prediction.Text.
func (f Familiarity) Warning() string {
	if f.None {
		return "none of these?"
	}
	return ""
}

// AppendCells appends the columns "none" and "novelty".
func (f Familiarity) AppendCells(cells []any) []any {
	if f.Novelty == nil {
		return append(cells, f.None, nil)
	}
	return append(cells, f.None, *f.Novelty)
}

// Caption implements Prediction.Draw, with the prediction's text below the image.
func Caption(w io.Writer, img *augment.Image, p Prediction) error {
	const most = 10
	lines, warning := p.Text()
	lines = lines[:min(most, len(lines))]
	if warning != "" {
		lines = append(lines, warning)
	}
	return sheet.WriteCaptioned(w, img, lines)
}
