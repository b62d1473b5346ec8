package evaluate

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/schema"
	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/hubref"
	"pupil/storage"
)

// Run is a finished run.
type Run struct {
	Job *setup.Job

	Place  string // as its user names it
	Folder storage.Bucket
}

// Student returns the folder of the run's student.
func (r *Run) Student() storage.Bucket { return storage.Prefix(r.Folder, wire.StudentFolder) }

// Conclude evaluates the run as its job asks, and adds to its folder what its user needs. Every run ends with this, on one machine as on a cluster.
func (r *Run) Conclude(ctx context.Context, c Config) (*Report, error) {
	c.Run, c.Place, c.Brief = r.Folder, r.Place, c.Brief || r.Job.Spec.Evaluate.Brief
	return Evaluate(ctx, r.Job, r.Student(), c)
}

// Limits returns those that the run was trained with.
func (r *Run) Limits(ctx context.Context) (wire.Limits, error) {
	h, err := learned.Read(ctx, r.Student())
	l, v := wire.LimitsOf(h.Settings), r.Job.Spec.Evaluate
	l.Milliseconds, l.Megabytes = cmp.Or(v.MaxMS, l.Milliseconds), cmp.Or(v.MaxMB, l.Megabytes)
	return l, err
}

// Choice returns the models that the run has ended with, or nil if it had no choice.
func (r *Run) Choice(ctx context.Context) (*wire.Choice, error) {
	var s Summary
	data, err := storage.ReadAll(ctx, r.Folder, wire.SummaryName, 16<<20)
	if err == nil {
		err = schema.One(data, &s)
	}
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return nil, fmt.Errorf("%s in %s: %w", wire.SummaryName, r.Place, err)
	}
	return s.Choice, nil
}

// IsRun says whether a folder has a run's record. The error, if there is none, says why not.
func IsRun(ctx context.Context, folder storage.Bucket) (bool, error) {
	_, err := readRecord(ctx, folder)
	return !errors.Is(err, storage.ErrNotFound), err
}

func readRecord(ctx context.Context, folder storage.Bucket) ([]byte, error) {
	return storage.ReadAll(ctx, folder, wire.RecordName, 16<<20)
}

// Open opens the run in a folder, which its user calls place. jobFile, which may be "", says where its images and models have moved to.
func Open(ctx context.Context, folder storage.Bucket, place, jobFile string) (*Run, error) {
	data, err := readRecord(ctx, folder)
	if err != nil {
		return nil, err
	}
	record, err := wire.DecodeRecord(data)
	if err != nil {
		return nil, usage.Errorf("%s in %s: %w", wire.RecordName, place, err)
	}
	r := &Run{Place: place, Folder: folder}
	var trained nn.ModelConfig
	data, err = storage.ReadAll(ctx, r.Student(), nn.ConfigFile, 1<<20)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, fmt.Errorf("%s has no student yet, because training has not finished (%w); continue it with --resume, then try again", place, err)
	}
	if err == nil {
		err = schema.One(data, &trained)
	}
	if err != nil {
		return nil, fmt.Errorf("%s in %s: %w", nn.ConfigFile, place, err)
	}
	if trained.Provenance != nil {
		learned.Relocate(ctx, record.Spec, folder, trained.Provenance.Dataset)
	}
	r.Job, err = openJob(ctx, folder, record.Spec, jobFile, &trained)
	return r, err
}

// openJob opens what a run's record names. Images and networks that have moved since are where a job file says, if there is one.
func openJob(ctx context.Context, run storage.Bucket, spec *job.Spec, jobFile string, trained *nn.ModelConfig) (*setup.Job, error) {
	if jobFile != "" {
		now, err := job.Load(jobFile, nil)
		if err != nil {
			return nil, usage.Errorf("--job: %w", err)
		}
		spec.Dataset.Train, spec.Student.Init = now.Dataset.Train, moved(spec.Student.Init, now.Student.Init)
		if spec.Dataset.Test != "" {
			spec.Dataset.Test = now.Dataset.Test
		}
		if spec.Dataset.Validation != "" {
			spec.Dataset.Validation = now.Dataset.Validation
		}
		if spec.Teacher != nil && now.Teacher != nil {
			spec.Teacher.Model = moved(spec.Teacher.Model, now.Teacher.Model)
			spec.Teacher.Second.Model = moved(spec.Teacher.Second.Model, now.Teacher.Second.Model)
			spec.Teacher.Kept.Features = moved(spec.Teacher.Kept.Features, now.Teacher.Kept.Features)
		}
	}
	j, err := setup.OpenRun(ctx, spec, run)
	switch p := trained.Provenance; {
	case errors.Is(err, storage.ErrNotFound) && jobFile == "":
		return nil, fmt.Errorf("%w; if it has moved, pass --job JOB.yaml with its new location", err)
	case err != nil:
		return nil, err
	case p == nil || p.Dataset == "" || p.Dataset == j.Data.Digest():
		return j, nil
	case jobFile != "":
		return nil, usage.Errorf("--job: %s does not contain the images that the run was trained on", spec.Dataset.Train)
	}
	return nil, usage.Errorf("%s no longer contains the images that the run was trained on; pass --job JOB.yaml with their new location", spec.Dataset.Train)
}

// moved is where a model is now. One of the Hugging Face hub stays at the commit that the run recorded.
func moved(recorded, now string) string {
	if hubref.Explicit(recorded) && hubref.Explicit(now) {
		return recorded
	}
	return now
}
