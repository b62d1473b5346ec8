// Package number is the task of estimating a quantity, with a range that holds for 90% of new images.
//
// The logits are a distribution over bins, each of which is named by its value; see [scale]. The estimate is that distribution's median, which has the
// least mean absolute error, and is as little moved by outliers as by the unit.
package number

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task"
	"pupil/loss"
)

// Task implements task.Targeted. Its calibration is a [spread].
type Task struct{}

// Name returns "number".
func (Task) Name() string { return target.Number }

// Read takes the numbers from a table or a packed dataset. The classes of the parts are the bins, which are chosen for the first part.
func (Task) Read(ctx context.Context, place task.Place) (dataset.Parts, error) {
	if place.Classes() != nil {
		return nil, errors.New("a number has no classes; leave out --classes")
	}
	parts, err := task.ReadTargets(ctx, target.Number, place)
	if err != nil || len(parts[0].Classes) > 0 {
		return parts, err
	}
	targets := make([]string, len(parts[0].Images))
	for i, image := range parts[0].Images {
		targets[i] = image.Target
	}
	names := Bins(targets)
	for _, s := range parts {
		s.Classes = names
	}
	return parts, nil
}

// Follow changes nothing. Nobody knows how a view changes the quantity, so it is up to the job to leave out what might.
func (Task) Follow(s dataset.Sample, _ task.View) (dataset.Sample, error) { return s, nil }

// Logits gives each bin one logit.
func (Task) Logits(m dataset.Manifest) []string { return m.Classes }

// Encoder spreads a value over the bins around it, which teaches their order.
func (Task) Encoder(names []string) func(string, []float64) error {
	s, unusable := parse(names)
	return func(label string, wanted []float64) error {
		if label == "" || unusable != nil {
			for k := range wanted {
				wanted[k] = task.Unknown
			}
			return unusable
		}
		value, err := target.DecodeNumber(label)
		s.smear(wanted, s.position(value))
		return err
	}
}

// Term makes cross_entropy learn what Encoder writes, and weighs the bins by how rare they are.
func (t Task) Term(ctx context.Context, d *dataset.Dataset, term task.Term) (loss.Config, error) {
	names := d.Manifest().Classes
	if !term.Logits {
		return term.Config, nil
	}
	if err := t.Check(names, nil); err != nil {
		return loss.Config{}, err
	}
	if term.Width != len(names) {
		return loss.Config{}, fmt.Errorf("the dataset has %s, and the student %s; leave out student.outputs",
			plural.Count(len(names), "bin"), plural.Count(term.Width, "output"))
	}
	term.Soft = term.Name == loss.CrossEntropy
	if term.Balance == 0 {
		return term.Config, nil
	}
	targets, err := d.Targets(ctx)
	if err != nil {
		return loss.Config{}, fmt.Errorf("balance: %w", err)
	}
	var bins []int
	encode, wanted := t.Encoder(names), make([]float64, len(names))
	for _, label := range targets {
		if label != "" && encode(label, wanted) == nil { // training reports a broken label, with its image
			bins = append(bins, vector.Argmax(wanted))
		}
	}
	term.ClassWeights = fewshot.ClassWeights(bins, len(names), term.Balance)
	return term.Config, nil
}
