// Package masks is the task of giving each pixel a class. A cell of the map has a logit for each class, and a pixel takes the largest after bilinear
// interpolation.
package masks

import (
	"context"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/loss"
	"pupil/storage/dataset"
)

// Task implements task.Dense.
type Task struct{ task.Maps }

// Name returns "masks".
func (Task) Name() string { return target.Masks }

// Read takes the masks from images, from labelling tools' exports or from a packed dataset.
func (Task) Read(ctx context.Context, place string, o dataset.SourceOptions) (dataset.Parts, error) {
	return task.ReadTargets(ctx, target.Masks, place, o)
}

// Channels gives each class one logit.
func (Task) Channels(classes int) int { return classes }

// Term changes nothing.
func (Task) Term(_ context.Context, _ *dataset.Dataset, t task.Term) (loss.Config, error) {
	return t.Config, nil
}
