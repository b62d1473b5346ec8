package extract

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"pupil/internal/base/disk"
	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/teach"
	"pupil/storage"
	"pupil/storage/npy"
)

// This file lets a cluster do what [Teach] does. A job with teacher.report extracts the features, one worker calls [Reporter.Report], and whoever has
// submitted the job calls [ReadReport].

// The files in the storage of such a run, besides wire.FeaturesName.
const (
	reportFile = "report.json"
	sheetFile  = "caught.png"
)

// report is the content of the reportFile.
type report struct {
	wire.Look
	Targets []string `json:"targets,omitempty"`
	Unseen  string   `json:"unseen,omitempty"`
	Refusal string   `json:"refusal,omitempty"` // why the teacher cannot read the classes' names; all else is then empty
	Sums    []string `json:"sums,omitempty"`    // of the images whose features are in wire.FeaturesName
}

// Job returns the job in which a cluster does what Teach would.
func (o Options) Job(t TeachConfig) (*job.Spec, error) {
	type keys = map[string]any
	o.Teacher.Only, o.Teacher.Report = true, job.ReportSample
	if t.Trial {
		o.Teacher.Report = job.ReportTrial
	}
	views, student := keys{"whole": o.Views.Whole, "background": o.Views.Background, "levels": o.Views.Levels}, keys{"size": o.DefaultSize}
	if n := o.Views.Teacher.Normalize; n != nil {
		views["teacher"], student["channels"] = keys{"normalize": n}, len(n.Mean)
	}
	all := keys{"name": "trial", "dataset": keys{"train": o.Train, "partial": o.Partial, "sites": o.Sites}, "teacher": o.Teacher, "views": views, "student": student}
	if o.Task != "" {
		all["task"] = o.Task
	}
	text, err := json.Marshal(all)
	if err != nil {
		return nil, err
	}
	spec, err := job.Decode(text, "the teacher's trial", nil)
	if err == nil {
		spec.Resolve(o.Folder)
	}
	return spec, err
}

// Reporter is a carry.Reporter.
type Reporter struct{}

// Report fits a job's head to the features that its workers have stored, and writes the result into its run.
func (Reporter) Report(ctx context.Context, j *setup.Job, c teach.ExtractConfig, pace wire.Pace) error {
	var l Result
	trial := j.Spec.Teacher.Report == job.ReportTrial
	err := l.fit(ctx, j, c, trial, func(write func(io.Writer) error) error { return put(ctx, j.Run(), sheetFile, write) })
	r := report{Look: l.Look, Targets: l.Targets}
	switch {
	case errors.Is(err, model.ErrWords): // The user must mend the words, or choose another teacher.
		r = report{Refusal: err.Error()}
	case err != nil:
		return err
	default:
		r.setPace(pace, j.Data.Count())
	}
	if l.Unseen != nil {
		r.Unseen = l.Unseen.Error()
	}
	if err == nil && !trial && !j.Task.Traits().Dense {
		if r.Sums, err = l.putFeatures(ctx, j); err != nil {
			return err
		}
	}
	return put(ctx, j.Run(), reportFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(r) })
}

// setPace makes Cached and Seconds those of the workers, who had so many images in all. To Report itself all were stored.
func (r *report) setPace(p wire.Pace, images int) {
	computed := min(r.Seen, (r.Seen*p.Images+images-1)/images)
	r.Cached, r.Seconds = r.Seen-computed, p.Seconds*float64(computed)/float64(max(1, p.Images))
}

// putFeatures stores the images' features in a job's run, and returns their checksums.
func (l *Result) putFeatures(ctx context.Context, j *setup.Job) (sums []string, err error) {
	var values []byte
	err = l.Features(func(sum string, features []float32) error {
		sums, values = append(sums, sum), npy.Append(values, features)
		return nil
	})
	if err != nil || sums == nil {
		return nil, err
	}
	return sums, storage.WriteAll(ctx, j.Run(), wire.FeaturesName, append(npy.Encode(len(sums), j.TeacherFeatures()), values...))
}

func put(ctx context.Context, run storage.Bucket, name string, write func(io.Writer) error) error {
	var content bytes.Buffer
	if err := write(&content); err != nil {
		return err
	}
	return storage.WriteAll(ctx, run, name, content.Bytes())
}

// ReadReport returns what Teach would have, given the storage of a finished run of [Options.Job]. Its seconds are those of one worker.
func ReadReport(ctx context.Context, run storage.Bucket, t TeachConfig) (*Result, error) {
	const largest = 1 << 30
	var r report
	data, err := storage.ReadAll(ctx, run, reportFile, largest)
	if err == nil {
		err = json.Unmarshal(data, &r)
	}
	if err == nil && r.Drawn > 0 && t.Sheet != "" {
		if data, err = storage.ReadAll(ctx, run, sheetFile, largest); err == nil {
			err = disk.Write(t.Sheet, 0o644, disk.Bytes(data))
		}
	}
	l := &Result{Look: r.Look, Targets: r.Targets}
	if err == nil && r.Sums != nil {
		if data, err = storage.ReadAll(ctx, run, wire.FeaturesName, largest); err == nil {
			err = l.takeFeatures(data, r.Sums)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the workers' report: %w", err)
	}
	if r.Refusal != "" {
		return nil, usage.Mark(refusal(r.Refusal))
	}
	if r.Unseen != "" {
		l.Unseen = errors.New(r.Unseen)
	}
	return l, nil
}

// takeFeatures gives a result the rows of an .npy file.
func (l *Result) takeFeatures(file []byte, sums []string) error {
	h, err := npy.ReadHeader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return err
	} else if h.Rows != len(sums) {
		return fmt.Errorf("%s has %d rows for %d images", wire.FeaturesName, h.Rows, len(sums))
	}
	l.held = model.Features{Width: h.Columns, Values: make([]float32, h.Rows*h.Columns), Sums: sums}
	return (&npy.Reader{Header: h, File: bytes.NewReader(file)}).Read(l.held.Values, 0)
}

// refusal is an ErrWords that a worker has met.
type refusal string

func (r refusal) Error() string      { return string(r) }
func (refusal) Is(target error) bool { return target == model.ErrWords }
