// Package refit plans the last steps of a job with dataset.refit, in which the student also learns the held-out images.
//
// Those images first measure the student as it is before these steps. A run keeps that network beside the finished one.
package refit

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/job"
)

// Folder is where a run keeps the student as it was measured.
const Folder = "measured"

// Plan is a job's refit. The zero value is none.
type Plan struct {
	dataset.Refit
	Data     *dataset.Dataset // the held-out images
	Labels   []int            // theirs
	Checksum string           // see [Checksum]
	Skipped  string           // why a job that asks for a refit has none

	order dataset.Order
}

// New plans a job's refit, given the order of its training images and its number of steps. It calls open if it needs dataset.test.
func New(ctx context.Context, s *job.Spec, train *dataset.Dataset, o dataset.Order, steps int, open func(context.Context) (*dataset.Dataset, error)) (Plan, error) {
	labelled := s.FitsHead() || slices.ContainsFunc(s.Loss, func(t job.Term) bool { return t.Name == job.TermCrossEntropy })
	switch {
	case !s.Dataset.Refit || s.Dataset.Test == "" || !s.Trains():
		return Plan{}, nil
	case s.Plateau.Patience > 0:
		return Plan{Skipped: "plateau.patience may end the run before its last steps"}, nil
	case !labelled || !s.Uses(job.FeaturesLogits):
		return Plan{Skipped: "no term of the loss learns from labels"}, nil
	case o.Count != train.Count():
		return Plan{Skipped: "dataset.train has fewer images than a batch"}, nil
	case steps < 2:
		return Plan{Skipped: "the job has only one step"}, nil
	}
	test, err := open(ctx)
	if err != nil {
		return Plan{}, err
	}
	p := Plan{Data: test}
	if p.Checksum, err = Checksum(ctx, test); err != nil {
		return Plan{}, err
	}
	if Foreign(s, p.Checksum) {
		return Plan{Skipped: "its images are not those of dataset.refit_sha256"}, nil
	}
	if p.Labels, err = labels(ctx, test, train.Manifest().Classes, s.Dataset.Sites != ""); err != nil {
		return Plan{}, err
	}
	o.Refit.Count = test.Count()
	p.order, p.Count = o, test.Count()
	p.From = steps - p.Length(steps)
	return p, nil
}

// Length returns how many of a run's steps are the refit: the held-out images' share in whole epochs, but at most half of the run.
func (p Plan) Length(steps int) int {
	if p.Count == 0 {
		return 0
	}
	o := p.order
	share := float64(o.Refit.Count) / float64(o.Count+o.Refit.Count)
	epochs := max(1, int(math.Round(share*float64(steps)/float64(o.RefitSteps()))))
	return min(epochs*o.RefitSteps(), steps/2)
}

// CheckRetime refuses a change of length that comes after the last steps have begun, be they the refit or those for integers.
func (p Plan) CheckRetime(s *job.Spec, o dataset.Order) error {
	before, err := s.Retimed(0).TotalSteps(o.Count)
	if err != nil {
		return err
	}
	for i := range s.Retime.After {
		after, steps := int(s.Retime.After[i]), int(s.Retime.Steps[i])
		last := min(before-p.Length(before), steps-p.Length(steps))
		if last -= int(math.Ceil(s.Student.Integer * float64(last))); after >= last {
			return fmt.Errorf("retime.after: step %d is too late to change the length from %d steps to %d; use a step before %d", after, before, steps, last)
		}
		before = steps
	}
	return nil
}

// Shortened returns the length that the job's cooldown has given a run, from the metadata of a checkpoint. It is 0 if the run keeps its planned length.
func Shortened(meta []byte) int {
	var state struct{ Cooling struct{ Steps int } }
	_ = json.Unmarshal(meta, &state) // the trainer reports damage
	return state.Cooling.Steps
}

// Start returns the refit's first step in a run that was shortened to so many steps, or with 0 in one that was not.
func (p Plan) Start(shortened int) int {
	if shortened == 0 {
		return p.From
	}
	return shortened - p.Length(shortened)
}

// labels returns the held-out images' labels, as indices into the training classes. With sites, some may have none.
func labels(ctx context.Context, test *dataset.Dataset, classes []string, sites bool) ([]int, error) {
	labels, err := test.Labels(ctx)
	if err != nil || !target.KindOf(test.Manifest().Task).ByClass { // targets go by name or value
		return labels, err
	}
	index, own := map[string]int{}, test.Manifest().Classes
	for i, class := range classes {
		index[class] = i
	}
	for i, label := range labels {
		if label < 0 && sites {
			continue
		} else if label < 0 {
			return nil, errors.New("dataset.refit: dataset.test has images without a label; label them, or set it to false")
		}
		at, known := index[own[label]]
		if !known {
			return nil, fmt.Errorf("dataset.refit: dataset.train lacks the class %.80q of dataset.test; add images of it, or set it to false", own[label])
		}
		labels[i] = at
	}
	return labels, nil
}

// Checksum identifies a dataset's images, however they are packed.
func Checksum(ctx context.Context, d *dataset.Dataset) (string, error) {
	sums, err := d.Sums(ctx)
	slices.Sort(sums)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(sums, "\n")))), err
}

// Foreign reports whether the images with this checksum have replaced those that the job held out. They are then somebody's test set, which must not
// shape the student.
func Foreign(s *job.Spec, checksum string) bool {
	return s.Dataset.RefitSHA256 != "" && !strings.EqualFold(s.Dataset.RefitSHA256, checksum)
}

// Digest extends the digest of the training images to all that the job learns from.
func (p Plan) Digest(train string) string {
	if p.Data == nil {
		return train
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(train+p.Data.Digest())))
}

// Complete adds the refit to an Order, and for a contrastive term the classes by which images are paired.
func (p Plan) Complete(ctx context.Context, s *job.Spec, train *dataset.Dataset, o dataset.Order) (dataset.Order, error) {
	if o.Refit = p.Refit; !s.Contrasts() {
		return o, nil
	}
	labels, err := train.Labels(ctx)
	o.Classes = slices.Concat(labels, p.Labels)
	return o, err
}

// Repeats reports whether an epoch of a job may show an image several times, and another not at all.
func Repeats(s *job.Spec) bool { return target.KindOf(s.Task).Located }

// Order returns the order of a job's training images, without the refit. With masks or boxes, an epoch passes over fewer images than a batch several times.
func Order(s *job.Spec, m dataset.Manifest) dataset.Order {
	times := 1
	if Repeats(s) && m.Count > 0 {
		times = (s.Batch + m.Count - 1) / m.Count
	}
	return dataset.Order{
		Count: times * m.Count, Batch: s.Batch, Lanes: s.Lanes, Chunk: s.Dataset.Chunk, Seed: s.Seed, ShardCounts: slices.Repeat(m.ShardCounts(), times),
	}
}
