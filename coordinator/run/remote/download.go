package remote

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/run/project"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/card"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
	"pupil/storage/location"
	"pupil/storage/served"
)

// Download copies a run's results into a folder. The summary goes last, so a folder that has one is complete.
// here is the run's job on this machine, which the folder then names in place of the uploaded one. It may be nil, and is then looked for in the folder.
func (c Client) Download(ctx context.Context, name, folder string, here *job.Spec) (*evaluate.Summary, error) {
	from, began := c.Results(name), time.Now()
	listed, record, err := c.finishedRun(ctx, name)
	if err != nil {
		return nil, err
	}
	to, err := openPlace(ctx, folder)
	if err != nil {
		return nil, err
	}
	if err := checkVacant(ctx, to, record); err != nil {
		return nil, usage.Errorf("%s %w; choose another folder", location.Redact(folder), err)
	}
	for _, prefix := range wire.Results() {
		if prefix == wire.SummaryName {
			continue
		}
		if err := c.copy(ctx, withoutCards{from}, to, prefix); err != nil {
			return nil, fmt.Errorf("%w; the same command continues the download", err)
		}
	}
	if report, _ := packReport(ctx, to); len(report.LeftOut) > 0 { // most runs have no report
		first := report.LeftOut[0]
		c.Notice(fmt.Sprintf("warning: %s left out, such as %s: %s; %s lists them all", plural.Count(len(report.LeftOut), "image"), first.Origin, first.Reason, wire.PackedName))
	}
	s, err := summaryOf(ctx, from, folder)
	if errors.Is(err, storage.ErrNotFound) {
		c.Notice(fmt.Sprintf("warning: run %s was not evaluated, so its summary has no accuracy; use pupil predict on labelled images", name))
		s, err = bareSummary(listed, record, folder)
	}
	if file := project.JobFileOf(folder, name); err == nil && here == nil && file != "" {
		here, err = adoptLengthIn(file, nil, record.Spec)
	}
	if err == nil && here != nil {
		err = adoptRecord(ctx, to, record, here)
	}
	for _, model := range []string{wire.StudentFolder, wire.BestFolder} {
		if err == nil {
			_, err = card.Refresh(ctx, storage.Prefix(to, model))
		}
	}
	if err != nil {
		return nil, err
	}
	if listed != nil && listed.Timeline != nil {
		s.Timeline = listed.Timeline.Enter(phases.Downloading, began).Until(time.Now())
	}
	return s, writeJSON(ctx, to, wire.SummaryName, s)
}

// withoutCards hides the cards of a run's models. They are written again from the downloaded files, so that an edited one stays.
type withoutCards struct{ storage.Bucket }

func (b withoutCards) List(ctx context.Context, prefix string) ([]storage.Object, error) {
	objects, err := b.Bucket.List(ctx, prefix)
	return slices.DeleteFunc(objects, func(o storage.Object) bool { return path.Base(o.Key) == card.File }), err
}

// DownloadCheckpoints makes a folder hold a stopped run as if this machine had run its job.
func (c Client) DownloadCheckpoints(ctx context.Context, name, folder string, here *job.Spec) error {
	record, err := wire.ReadRecord(ctx, c.Results(name))
	if err != nil {
		return err
	}
	to, err := openPlace(ctx, folder)
	if err != nil {
		return err
	}
	for _, prefix := range []string{checkpoint.Folder + "/", refit.Folder + "/", wire.AnswersName} {
		if err := c.copy(ctx, c.Storage(name), to, prefix); err != nil {
			return err
		}
	}
	return adoptRecord(ctx, to, record, here)
}

func (c Client) copy(ctx context.Context, from, to storage.Bucket, prefix string) error {
	bar := c.Meter("downloading "+strings.TrimSuffix(prefix, "/"), "kB")
	defer bar.Close()
	return storage.Copy(ctx, from, to, prefix, func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) })
}

// adoptRecord lets a downloaded run name this machine's copies of its images and models, where `pupil eval` and --start-from look for them.
func adoptRecord(ctx context.Context, folder storage.Bucket, record *wire.Record, here *job.Spec) error {
	adopted := *record
	if record.Digest == here.Digest() {
		adopted.Spec, adopted.Models = here, wire.Models{}
	}
	return writeJSON(ctx, folder, wire.RecordName, adopted)
}

func writeJSON(ctx context.Context, to storage.Bucket, name string, v any) error {
	data, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, to, name, append(data, '\n'))
}

// openPlace opens a path or a URL.
func openPlace(ctx context.Context, place string) (storage.Bucket, error) {
	url, err := location.FromPath(place)
	if err != nil {
		return nil, usage.Mark(err)
	}
	return buckets.Open(ctx, url)
}

// finishedRun returns an error unless a run has a student. listed is nil for an old run that only the storage remembers.
func (c Client) finishedRun(ctx context.Context, name string) (listed *api.Detail, record *wire.Record, err error) {
	if err := wire.CheckName("run", name); err != nil {
		return nil, nil, usage.Mark(err)
	}
	if listed, err = c.Find(ctx, name); err != nil {
		return nil, nil, err
	}
	switch {
	case listed == nil:
	case !listed.Spec.Trains():
		return nil, nil, usage.Errorf("run %s trains no student; its results are in %s", name, location.Redact(listed.Storage))
	case !listed.Phase.Over():
		return nil, nil, fmt.Errorf("run %s is still %s; wait for it with coordinator watch %[1]s", name, listed.Phase)
	case listed.Phase != cluster.Finished && listed.Found:
		return nil, nil, fmt.Errorf("run %s has not finished; it was %s", name, listed.Reason)
	case listed.Phase != cluster.Finished:
		return nil, nil, fmt.Errorf("run %s has no student, because it %s: %s; continue it with coordinator submit --run %[1]s --resume", name, listed.Phase, listed.Reason)
	}
	from := c.Results(name)
	if record, err = wire.ReadRecord(ctx, from); err == nil {
		_, err = storage.ReadAll(ctx, from, wire.StudentFolder+"/"+weights.ConfigFile, api.MaxBody)
	}
	switch {
	case errors.Is(err, storage.ErrNotFound) && listed == nil:
		err = usage.Errorf("there is no finished run %s; coordinator list shows all runs", name)
	case errors.Is(err, storage.ErrNotFound):
		err = fmt.Errorf("the coordinators do not find the student of run %s in %s; copy it from there, or write it again with "+
			"coordinator submit --run %[1]s --resume", name, location.Redact(listed.Storage))
	case errors.Is(err, served.ErrDenied):
		err = usage.Mark(err)
	}
	return listed, record, err
}

// checkVacant refuses a folder with anything that a download of another run, or of no run, has left.
func checkVacant(ctx context.Context, folder storage.Bucket, run *wire.Record) error {
	if have, err := wire.ReadRecord(ctx, folder); err == nil && have.Digest == run.Digest && have.Created.Equal(run.Created) {
		return nil
	}
	for _, prefix := range wire.Results() {
		found, err := folder.List(ctx, prefix)
		if err != nil {
			return fmt.Errorf("cannot be read: %w", err)
		}
		if len(found) > 0 {
			return fmt.Errorf("already has %s, which is not this run's", found[0].Key)
		}
	}
	return nil
}

// summaryOf reads a run's summary, and makes its paths those of a folder.
func summaryOf(ctx context.Context, run storage.Bucket, folder string) (*evaluate.Summary, error) {
	data, err := storage.ReadAll(ctx, run, wire.SummaryName, api.MaxBody)
	if err != nil {
		return nil, err
	}
	var s evaluate.Summary
	if err := json.Unmarshal(data, &s); err != nil {
		return nil, fmt.Errorf("%s in %s: %w", wire.SummaryName, run.URL(), err)
	}
	for _, name := range wire.Results() { // such as the sheet that the verdict mentions
		was, _ := location.Below(s.Folder, strings.TrimSuffix(name, "/"))
		now, _ := location.Below(folder, strings.TrimSuffix(name, "/"))
		data = bytes.ReplaceAll(data, jsonText(was), jsonText(now))
	}
	if err = json.Unmarshal(data, &s); s.Choice != nil && s.Choice.Folder == s.Folder {
		s.Choice.Folder = folder
	}
	s.Folder = folder
	return &s, err
}

// jsonText returns a string as it appears inside one of JSON.
func jsonText(s string) []byte {
	quoted, _ := json.Marshal(s) // a string always has a form
	return quoted[1 : len(quoted)-1]
}

// bareSummary has what the cluster knows of a run that has no summary.
func bareSummary(listed *api.Detail, record *wire.Record, folder string) (*evaluate.Summary, error) {
	s := &evaluate.Summary{Job: record.Job, Outcome: string(cluster.Finished), JobDigest: record.Digest, Version: record.Version, Folder: folder}
	if listed != nil {
		s.Steps, s.TotalSteps, s.WeightsSHA256, s.Ended = listed.Step, listed.Step, listed.Weights, listed.Since
		s.Loss, s.MutualInformation = listed.Loss, listed.MutualInformation
	}
	var err error
	s.Student, err = location.Below(folder, wire.StudentFolder)
	return s, err
}
