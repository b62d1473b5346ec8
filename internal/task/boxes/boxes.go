// Package boxes is the task of finding and counting objects, without anchors. A cell of the map has a logit for each class, whose sigmoid says how near
// it is to the centre of such an object, and then four numbers for that object's box.
package boxes

import (
	"context"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/loss"
	"pupil/storage/dataset"
)

// Task implements task.Dense.
type Task struct{ task.Maps }

// Name returns "boxes".
func (Task) Name() string { return target.Boxes }

// Read takes the boxes from labelling tools' exports or from a packed dataset.
func (Task) Read(ctx context.Context, place string, o dataset.SourceOptions) (dataset.Parts, error) {
	return task.ReadTargets(ctx, target.Boxes, place, o)
}

// Channels are the classes' logits and the box.
func (Task) Channels(classes int) int { return classes + 4 }

// Term changes nothing.
func (Task) Term(_ context.Context, _ *dataset.Dataset, t task.Term) (loss.Config, error) {
	return t.Config, nil
}
