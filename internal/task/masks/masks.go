// Package masks is the task of giving each pixel a class. A cell of the map has a logit for each class, and a pixel takes the largest after bilinear
// interpolation.
package masks

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/loss"
)

// Task implements scene.Task.
type Task struct{}

// Logits names the classes.
func (Task) Logits(m dataset.Manifest) []string { return m.Classes }

// Name returns "masks".
func (Task) Name() string { return target.Masks }

// Read takes the masks from images, from labelling tools' exports or from a packed dataset.
func (Task) Read(ctx context.Context, place task.Place) (dataset.Parts, error) {
	return task.ReadTargets(ctx, target.Masks, place)
}

// Channels gives each class one logit.
func (Task) Channels(classes, _ int) int { return classes }

// Term weighs the classes of a balanced term by their areas in a sample of the masks.
func (t Task) Term(ctx context.Context, d *dataset.Dataset, term task.Term) (loss.Config, error) {
	const sample = 200
	classes := d.Manifest().Classes
	if len(classes) < 2 {
		return loss.Config{}, fmt.Errorf("the masks have %s, but need two or more, such as an object and its background", plural.Count(len(classes), "class"))
	}
	if term.Balance == 0 {
		return term.Config, nil
	}
	targets, err := d.Targets(ctx)
	if err != nil {
		return loss.Config{}, err
	}
	targets = subset.Spread(slices.DeleteFunc(targets, func(text string) bool { return text == "" }), sample)
	areas := make([]float64, len(classes))
	for _, text := range targets {
		label, err := t.Label(text, classes)
		if err != nil {
			return loss.Config{}, err
		}
		const grid = 16
		for j, share := range label.Shares(grid) {
			areas[j%len(classes)] += float64(share) / float64(len(targets)*grid*grid)
		}
	}
	for _, area := range areas {
		const least = 0.001
		term.ClassWeights = append(term.ClassWeights, elementary.Exp(-term.Balance*elementary.Log(max(area, least))))
	}
	return term.Config, nil
}
