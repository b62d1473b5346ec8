// Package dryrun opens a job as a worker would, without training it: to find what does not fit, and what it needs.
package dryrun

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"slices"

	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/lowrank"
	"pupil/internal/model"
	"pupil/internal/net/inspect"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/internal/teach"
)

// Job is a job whose data, networks and loss fit each other.
type Job struct{ *setup.Job }

// Open returns the error with which a worker would refuse the job.
func Open(ctx context.Context, spec *job.Spec) (Job, error) {
	j, err := setup.Open(ctx, spec)
	return Job{j}, err
}

// Networks describes the student, and then the teacher if there is one. A lane's batch and the optimiser are the job's, unless they are given.
func (j Job) Networks(batch int, optimizer string) ([]*inspect.Report, error) {
	s := j.Spec
	c := inspect.Config{
		Role: "student", Batch: cmp.Or(batch, s.Batch/s.Lanes), Lanes: s.Lanes, Moments: job.Moments(cmp.Or(optimizer, s.Optimizer.Name)),
		Average: s.Average.Decay > 0, Short: s.Wire == job.WireInt16,
	}
	for _, h := range j.Heads {
		c.Outputs = append(c.Outputs, h.Student)
	}
	student, err := inspect.Of(j.Trained, c)
	if err != nil || j.Teacher == nil {
		return []*inspect.Report{student}, err
	}
	teacher, err := inspect.Of(j.Teacher, inspect.Config{Role: "teacher", Batch: c.Batch, Lanes: c.Lanes, Freeze: j.TeacherFreeze()})
	if err != nil {
		return nil, err
	}
	teacher.Licence = j.TeacherLicence
	return []*inspect.Report{student, teacher}, nil
}

// Spared returns how many bytes of a lane's activations in Networks the student does without, because it has frozen stages or norms.
func (j Job) Spared() (int64, error) {
	s := j.Spec
	lane := train.Config{Batch: s.Batch / s.Lanes}
	for _, h := range j.Heads {
		lane.Outputs = append(lane.Outputs, h.Student)
	}
	whole, err := train.Bytes(j.Trained.Graph(), lane)
	if err != nil || s.Student.Integer > 0 { // The last steps of a student for integers need more.
		return 0, err
	}
	lane.Freeze, lane.FreezeNorms = s.Student.Freeze, s.Student.FreezeNorms
	frozen, err := train.Bytes(j.Trained.Graph(), lane)
	return whole - frozen, err
}

// Sketch returns the bytes, in float32, that workers sum in each step at some ranks, if the student also predicts so many features of a teacher.
func (j Job) Sketch(ranks lowrank.Ranks, features int) (int64, error) {
	c := j.Student.Config()
	c.Projection = max(c.Projection, features)
	student, err := nn.New(c)
	if err != nil {
		return 0, err
	}
	numbers, err := lowrank.Length(student.Graph(), j.Spec.Student.Freeze, ranks)
	return 4 * int64(numbers), err
}

// QuantizedChange compares the teacher's features in float32 and quantized, on a sample of the training images.
func (j Job) QuantizedChange(ctx context.Context) (*inspect.Change, error) {
	const sample = 16
	cache, err := featurecache.FromEnvironment(os.Getenv)
	if err != nil {
		return nil, usage.Mark(err)
	}
	var both [2]model.Features
	for k := range both {
		m, err := teach.Teacher(j.Job)
		if err != nil {
			return nil, err
		}
		m.Int8, m.Cache = k == 1, cache
		c := model.StreamConfig{Batch: 4, Threads: system.Threads(), SkipBroken: true}
		if both[k], err = m.Collect(ctx, images.FromDataset(j.Data, sample), c); err != nil {
			return nil, err
		}
	}
	changes := make([]float64, len(both[0].Labels))
	if len(changes) == 0 {
		return nil, fmt.Errorf("none of %d images of dataset.train can be decoded; run pupil data verify for details", sample)
	}
	for n := range changes {
		var difference, length float64
		for k, v := range both[0].Row(n) {
			difference, length = math.Hypot(difference, float64(both[1].Row(n)[k]-v)), math.Hypot(length, float64(v))
		}
		changes[n] = difference / max(length, math.SmallestNonzeroFloat32)
	}
	slices.Sort(changes)
	return &inspect.Change{Pictures: len(changes), Cached: min(both[0].Cached, both[1].Cached), Median: changes[len(changes)/2], Worst: slices.Max(changes)}, nil
}
