// Package boxes is the task of finding and counting objects, without anchors. A cell of the map has a logit for each class, whose sigmoid says how near
// it is to the centre of such an object, and then four numbers for that object's box.
package boxes

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/loss"
	"pupil/storage/dataset"
)

// Task implements scene.Task.
type Task struct{}

// Logits names the classes.
func (Task) Logits(m dataset.Manifest) []string { return m.Classes }

// Name returns "boxes".
func (Task) Name() string { return target.Boxes }

// Read takes the boxes from labelling tools' exports or from a packed dataset.
func (Task) Read(ctx context.Context, place string, o dataset.SourceOptions) (dataset.Parts, error) {
	return task.ReadTargets(ctx, target.Boxes, place, o)
}

// Channels are the classes' logits and the box.
func (Task) Channels(classes int) int { return classes + 4 }

// Term takes cross_entropy and pseudo_labels, which are both parts of the Criterion.
func (Task) Term(_ context.Context, d *dataset.Dataset, t task.Term) (loss.Config, error) {
	switch {
	case len(d.Manifest().Classes) == 0:
		return loss.Config{}, errors.New("no image has a box; annotate a few")
	case !t.Given:
		return loss.Config{}, fmt.Errorf("the scores of boxes are not one distribution, so %s cannot compare them with the teacher's; use pseudo_labels", t.Name)
	case t.Balance > 0:
		return loss.Config{}, errors.New("boxes are not balanced, since the views seek out rare classes; leave out balance")
	}
	return t.Config, nil
}
