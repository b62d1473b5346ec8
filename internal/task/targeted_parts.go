package task

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
)

// This file holds what targeted tasks implement alike.

// ReadTargets finds the images at a place, with their labels for a task.
func ReadTargets(ctx context.Context, name string, place Place) (dataset.Parts, error) {
	parts, err := place.Labelled(ctx, name)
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

// FitTargets implements Teacher.FitHead.
func FitTargets(ctx context.Context, t Targeted, d *dataset.Dataset, images []int, p fewshot.Problem) (*Head, error) {
	targets, err := d.Targets(ctx)
	if err != nil {
		return nil, err
	}
	names := t.Logits(d.Manifest())
	h, err := t.Fit(ctx, names, subset.Pick(targets, images), p)
	if err != nil {
		return nil, err
	}
	if h.Answers, err = Answers(t, names, targets, h.Answers, images); err != nil {
		return nil, err
	}
	for k, rows := range h.Assigned {
		h.Assigned[k] = subset.Pick(images, rows)
	}
	for i := range h.Validated {
		h.Validated[i].Image = images[h.Validated[i].Image]
	}
	return h, nil
}

// Answers returns what a student is to answer for images with some targets, given a head's answers. The first of these belong to the listed images, in
// whose answers a label has most of the say. For any other image it has all of it, and the head's mean answer fills in what is unknown.
func Answers(t Targeted, names, targets []string, head []float32, images []int) ([]float32, error) {
	const trust = 0.9
	n := len(names)
	answers, shares := slices.Repeat(vector.Flat(head, n).Mean(), len(targets)), slices.Repeat([]float64{1}, len(targets))
	for row, image := range images {
		shares[image] = trust
		copy(answers[image*n:], head[row*n:][:n])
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
	return answers, nil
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
