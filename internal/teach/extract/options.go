package extract

import (
	"context"

	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/learn/unsure"
)

// Options name some packed images and a teacher, for those who want the features without a job to train.
type Options struct {
	Task        string // as it is stored
	Folder      string // absolute; the other paths are relative to it
	Train, Test string // the packed images; Test may be empty
	Partial     bool   // some annotations leave classes unknown
	Sites       string // as in job.Dataset

	Teacher     job.Teacher
	Views       job.Views // of which only the teacher's plain view matters
	DefaultSize int       // pixels for a teacher whose size neither Teacher nor its own files give
}

// Open reads the images' manifest and the teacher's weights.
func (o Options) Open(ctx context.Context) (*setup.Job, error) {
	const chunk = 64 // images that are read together
	o.Teacher.Only = true
	spec := &job.Spec{
		Task: o.Task, Dataset: job.Dataset{Train: o.Train, Test: o.Test, Partial: o.Partial, Sites: o.Sites, Broken: job.BrokenFail, Chunk: chunk},
		Teacher: &o.Teacher, Views: o.Views, Student: job.Student{Size: o.DefaultSize}, Steps: 1, Batch: 1, Lanes: 1,
	}
	spec.Resolve(o.Folder)
	return setup.OpenWarm(ctx, spec, nil, nil)
}

// Teach is the function [Teach] for these images.
func (o Options) Teach(ctx context.Context, t TeachConfig) (*Result, error) {
	return runTeacher(ctx, o.Open, t)
}

// Identify returns the name under which a cascade keeps the features of this teacher.
func (o Options) Identify(ctx context.Context) (unsure.Teacher, error) {
	o.Teacher.Second = job.Second{}
	j, err := o.Open(ctx)
	if err != nil {
		return "", err
	}
	view, err := j.TeacherConfig.PlainView()
	if err != nil {
		return "", err
	}
	return unsure.Identify(o.Teacher.SHA256, view.Config(), append([][]float32{j.TeacherState.Params}, j.TeacherState.Fixed...)...), nil
}
