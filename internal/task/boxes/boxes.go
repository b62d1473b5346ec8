// Package boxes is the task of finding and counting objects. Package anchor says how a student's map holds their scores and boxes.
package boxes

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/loss"
)

// Task implements scene.Task.
type Task struct{}

// Logits names the classes.
func (Task) Logits(m dataset.Manifest) []string { return m.Classes }

// Name returns "boxes".
func (Task) Name() string { return target.Boxes }

// Read takes the boxes from labelling tools' exports or from a packed dataset.
func (Task) Read(ctx context.Context, place task.Place) (dataset.Parts, error) {
	return task.ReadTargets(ctx, target.Boxes, place)
}

// Channels are the classes' logits and the box, for each anchor.
func (Task) Channels(classes, stride int) int { return anchor.ByStride(stride).Channels(classes) }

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
