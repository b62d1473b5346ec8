package catalogue

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/cluster"
	"pupil/coordinator/history"
	"pupil/coordinator/internal/relocate"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
)

// Run is a run as its files describe it.
type Run struct {
	Entry
	Record *wire.Record  // with the places that its inputs have now
	Move   relocate.Move // that has brought them there; the zero value if they have not moved

	bucket storage.Bucket
}

// Open reads a run's record. root is the coordinators' storage.
func (e Entry) Open(ctx context.Context, root string) (_ *Run, err error) {
	r := &Run{Entry: e}
	if r.bucket, err = buckets.Open(ctx, e.Storage); err != nil {
		return nil, err
	}
	if r.Record, err = wire.ReadRecord(ctx, r.bucket); err != nil {
		return nil, err
	}
	if r.Record.Spec.Digest() != r.Record.Digest {
		return nil, fmt.Errorf("the job in %s does not match its digest; restore that file, or resume the run with its job file", wire.RecordName)
	}
	if r.Move, err = relocate.Origin(ctx, root, r.Record); err != nil {
		return nil, err
	}
	r.Record.Spec, r.Record.Models = r.Move.Spec(r.Record.Spec), r.Move.Models(r.Record.Models)
	return r, nil
}

// Submission is the run as it was last submitted.
func (r *Run) Submission() cluster.Submission {
	c := r.Record
	return cluster.Submission{
		Run: r.Name, Spec: c.Spec, Digest: c.Digest, Storage: r.Storage, Restore: -1, Submitter: c.Submitter,
		MinWorkers: max(1, c.Queue.MinWorkers), MaxWorkers: c.Queue.MaxWorkers, ExtractOnAll: c.Queue.ExtractOnAll, Priority: c.Queue.Priority, Lease: c.Queue.Lease,
	}
}

// Command returns the command that lists the run with its progress. A run counts as finished only if its student is whole.
func (r *Run) Command(ctx context.Context) (cluster.Submit, error) {
	found := &cluster.Found{Created: r.Record.Created}
	c := cluster.Submit{Submission: r.Submission(), Found: found}
	files, err := r.bucket.List(ctx, "")
	if err != nil {
		return c, err
	}
	for _, o := range files {
		if o.Modified.After(found.Written) {
			found.Written = o.Modified.UTC()
		}
	}
	if !c.Spec.Trains() {
		found.Done = r.hasResults(files)
		return c, r.addPast(ctx, found)
	}
	saved, err := checkpoint.List(ctx, r.bucket)
	if err != nil {
		return c, err
	}
	if i := slices.IndexFunc(saved, func(s checkpoint.Info) bool { return s.Fault == "" }); i >= 0 {
		c.Restore, c.RestoreKernel, found.Step = saved[i].Step, saved[i].Manifest.Kernel, saved[i].Step
	}
	if !r.hasResults(files) {
		return c, nil
	}
	student, err := Verify(ctx, r.bucket)
	if found.Fault = student.Fault; err != nil || found.Fault != "" {
		return c, err
	}
	found.Done, found.Step, found.Weights = true, student.Step, student.Weights
	return c, r.addPast(ctx, found)
}

// addPast adds what the coordinators have stored of a finished run. The run is whole without that, so a missing or damaged file is no error.
func (r *Run) addPast(ctx context.Context, found *cluster.Found) error {
	data, err := storage.ReadAll(ctx, r.bucket, history.Name, 8<<20)
	if errors.Is(err, storage.ErrUnavailable) {
		return err
	}
	var file struct{ Past *cluster.Past }
	if found.Done && json.Unmarshal(data, &file) == nil && file.Past != nil && file.Past.Weights == found.Weights {
		found.Past, found.Written = file.Past, file.Past.Ended // a copy's files are newer
	}
	return nil
}

// Ended reports whether the run has written its results, without reading them.
func (r *Run) Ended(ctx context.Context) (bool, error) {
	files, err := r.bucket.List(ctx, "")
	return r.hasResults(files), err
}

func (r *Run) hasResults(files []storage.Object) bool {
	if !r.Record.Spec.Trains() {
		return has(files, wire.PackedName, wire.AnswersName, wire.FeaturesName, wire.ClassesName)
	}
	return has(files, ConfigKey) && has(files, WeightsKey) && (!r.Record.Evaluate || has(files, wire.SummaryName))
}
