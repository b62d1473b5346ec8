// Package tags is the task of saying which of several tags apply to an image. Each tag has a logit with a sigmoid, and a threshold of its own.
package tags

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/loss"
)

// Task implements task.Targeted. Its calibration is a threshold for each tag.
type Task struct{}

// Name returns "tags".
func (Task) Name() string { return target.Tags }

// Read takes the tags from tables, labelling tools' exports, folders, XMP sidecars or a packed dataset.
func (Task) Read(ctx context.Context, place task.Place) (dataset.Parts, error) {
	return task.ReadTargets(ctx, target.Tags, place)
}

// Follow changes nothing. Nobody knows where a tagged object is, so it is up to the job to crop little.
func (Task) Follow(s dataset.Sample, _ task.View) (dataset.Sample, error) { return s, nil }

// Logits gives each tag one logit.
func (Task) Logits(m dataset.Manifest) []string { return m.Classes }

// Encoder writes 1 for yes and 0 for no. It skips tags that have no logit.
func (Task) Encoder(names []string) func(string, []float64) error {
	positions := make(map[string]int, len(names))
	for k, name := range names {
		positions[name] = k
	}
	return func(label string, wanted []float64) error {
		if label == "" {
			for k := range wanted {
				wanted[k] = task.Unknown
			}
			return nil
		}
		clear(wanted)
		set := func(tags []string, to float64) {
			for _, tag := range tags {
				if k, ok := positions[tag]; ok {
					wanted[k] = to
				}
			}
		}
		t, err := target.DecodeTags(label)
		set(t.Unknown, task.Unknown)
		set(t.Yes, 1)
		return err
	}
}

// Term makes cross_entropy and kl on the logits binary.
func (Task) Term(_ context.Context, d *dataset.Dataset, t task.Term) (loss.Config, error) {
	n := len(d.Manifest().Classes)
	switch {
	case !t.Logits:
		return t.Config, nil
	case t.Width != n:
		return loss.Config{}, fmt.Errorf("the dataset has %s, and the student %s; leave out student.outputs", plural.Count(n, "tag"), plural.Count(t.Width, "output"))
	case t.Name == loss.PriorMutualInformation:
		return loss.Config{}, errors.New("the logits of tags are not one distribution; give this term the pooled features")
	case t.Balance > 0:
		return loss.Config{}, errors.New("tags are not balanced, since each gets its own threshold; leave out balance")
	}
	t.Binary = t.Name == loss.CrossEntropy || t.Name == loss.KL
	return t.Config, nil
}

// Readout is a sigmoid. The thresholds are left to the caller.
func (Task) Readout(names []string, _ task.Calibration) *graph.Graph {
	b := graph.NewBuilder(1, len(names))
	b.Op(graph.Op{Type: graph.Sigmoid, Name: encode.Scores, In: []int{0}}, b.Values[0])
	return b.Graph
}
