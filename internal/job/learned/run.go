package learned

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/duplicate"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// RunOf returns the run in whose folder a student lies, with the present places of its job's files. The record is nil if the student has left its run.
func RunOf(ctx context.Context, student storage.Bucket) (run storage.Bucket, record *wire.Record, err error) {
	p, err := provenanceOf(ctx, student)
	if p == nil {
		return nil, nil, err
	}
	parent, _, err := location.Split(buckets.URL(student))
	if err == nil {
		run, err = buckets.Open(ctx, parent)
	}
	if err == nil {
		record, err = wire.ReadRecord(ctx, run)
	}
	if err != nil || record.Digest != p.Job {
		return nil, nil, transient(ctx, err)
	}
	Relocate(ctx, record.Spec, run, p.Dataset)
	return run, record, nil
}

// provenanceOf returns nil for a network that Pupil has not trained.
func provenanceOf(ctx context.Context, folder storage.Bucket) (*Provenance, error) {
	var config struct{ Provenance *Provenance }
	data, err := storage.ReadAll(ctx, folder, weights.ConfigFile, 16<<20)
	if err != nil || json.Unmarshal(data, &config) != nil {
		return nil, transient(ctx, err)
	}
	return config.Provenance, nil
}

// Datasets opens the training and the held-out images of a student's job. Each is nil if it is gone, or is known to have other images now.
func Datasets(ctx context.Context, spec *job.Spec, p Provenance) (train, test *dataset.Dataset) {
	if train = openDataset(ctx, spec.Dataset.Train); train != nil && train.Digest() != p.Dataset {
		train = nil
	}
	if spec.Dataset.Test != "" {
		test = openDataset(ctx, spec.Dataset.Test)
	}
	if test != nil && p.Refit != "" {
		if sum, err := refit.Checksum(ctx, test); err != nil || sum != p.Refit {
			test = nil
		}
	}
	return train, test
}

// Copies returns the set that recognises copies of a student's own training images. Signatures show too much of an image to be in the student's folder, so
// the set is nil unless the student lies in its run, whose datasets are on this machine.
func Copies(ctx context.Context, student storage.Bucket) (*duplicate.Set, error) {
	_, record, err := RunOf(ctx, student)
	if record == nil || location.LocalPath(record.Spec.Dataset.Train) == "" {
		return nil, err
	}
	datasets, err := ownImages(ctx, student, record)
	if err != nil {
		return nil, err
	}
	var all []duplicate.Signature
	for _, d := range datasets {
		own, err := d.Signatures(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, own...)
	}
	return duplicate.NewSet(all), nil
}

// OwnImages returns the datasets that a student has learned in its run, the training images first. There are none if it has left the run's folder, or if
// they are gone.
func OwnImages(ctx context.Context, student storage.Bucket) ([]*dataset.Dataset, error) {
	_, record, err := RunOf(ctx, student)
	if record == nil {
		return nil, err
	}
	return ownImages(ctx, student, record)
}

func ownImages(ctx context.Context, student storage.Bucket, record *wire.Record) (all []*dataset.Dataset, err error) {
	p, err := provenanceOf(ctx, student)
	if p == nil {
		return nil, err
	}
	train, test := Datasets(ctx, record.Spec, *p)
	for _, d := range []*dataset.Dataset{train, test} {
		if d != nil && (d == train || p.Refit != "") {
			all = append(all, d)
		}
	}
	return all, nil
}

// Relocate corrects the paths in a run's job after the run has been moved or renamed, alone or with the folders around it. It looks for the training
// images, which have a digest, inside the run's folder and then outside it, and assumes that the job's other files have moved with them.
func Relocate(ctx context.Context, spec *job.Spec, run storage.Bucket, digest string) {
	folder, train := location.LocalPath(run.URL()), location.LocalPath(spec.Dataset.Train)
	if folder == "" || train == "" {
		return
	}
	holds := func(path string) bool {
		d := openDataset(ctx, system.FileURL(path))
		return d != nil && d.Digest() == digest
	}
	for now := range upwards(folder) {
		for was := range upwards(filepath.Dir(train)) {
			if path, ok := rebase(train, was, now); ok && holds(path) {
				move(spec, was, now)
				return
			}
		}
		if holds(train) { // only the run's own copy is better than the recorded one
			return
		}
	}
}

// move corrects the paths in a job after its folder has moved. If a file outside that folder is missing, an enclosing folder may have moved too.
func move(spec *job.Spec, was, now string) {
	places := []*string{&spec.Dataset.Train, &spec.Dataset.Test, &spec.Dataset.Validation, &spec.Student.Init}
	if t := spec.Teacher; t != nil {
		places = append(places, &t.Model, &t.Second.Model, &t.Kept.Features, &t.Store)
	}
	for _, place := range places {
		old, to := location.LocalPath(*place), now
		for from := range upwards(was) {
			if path, ok := rebase(old, from, to); ok && (from == was || !exists(old)) {
				*place = system.FileURL(path)
				break
			}
			to = filepath.Dir(to)
		}
	}
}

// rebase returns the path that a file in one folder has in another, and whether it is there.
func rebase(path, from, to string) (string, bool) {
	below, err := filepath.Rel(from, path)
	path = filepath.Join(to, below)
	return path, err == nil && filepath.IsLocal(below) && exists(path)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// upwards yields a folder and all that contain it.
func upwards(folder string) func(yield func(string) bool) {
	return func(yield func(string) bool) {
		for at := folder; yield(at) && filepath.Dir(at) != at; {
			at = filepath.Dir(at)
		}
	}
}

func published(address string) bool {
	return hubref.Explicit(address) || strings.HasPrefix(address, lookup.Scheme) || lookup.Name(address)
}
