package newjob

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/data/refit"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/location"
	"pupil/storage/weights"
)

// seen finds the images that a student or its ancestors were trained on, as far as their runs' folders reveal that. Holding these out would inflate
// the accuracy.
func (j *journal) seen(ctx context.Context, student string) (map[string]bool, error) {
	const longest = 1000 // students that were started from each other; a loop ends
	sums := map[string]bool{}
	for range longest {
		record, err := recordOf(ctx, student)
		if record == nil || err != nil {
			return sums, err
		}
		places := []string{record.Spec.Dataset.Train}
		if refitted(ctx, student) {
			places = append(places, record.Spec.Dataset.Test)
		}
		for _, place := range places {
			trained, err := openDataset(ctx, place)
			if err != nil {
				j.warn("the training images of %s are no longer in %s, so it may have been trained on some held-out images", record.Job, location.Redact(place))
				return sums, ctx.Err()
			}
			of, err := trained.Known(ctx)
			if err != nil {
				return sums, err
			}
			for _, sum := range of {
				sums[sum] = true
			}
		}
		student = record.Spec.Student.Init
	}
	return sums, nil
}

// refitted reports whether the student in a folder has learned its job's held-out images too.
func refitted(ctx context.Context, student string) bool {
	url, err := location.FromPath(student)
	if err != nil {
		return false
	}
	folder, err := location.Open(ctx, url)
	if err != nil {
		return false
	}
	var config struct{ Provenance struct{ Refit string } }
	data, err := storage.ReadAll(ctx, folder, weights.ConfigFile, 16<<20)
	return err == nil && json.Unmarshal(data, &config) == nil && config.Provenance.Refit != ""
}

// startBeforeRefit replaces a student to start from by its state before the refit, if the new job has all the images that the refit added. They can
// then be held out again, and the job's own refit learns them.
func (v *surveyor) startBeforeRefit(ctx context.Context) error {
	if v.holdOut < 0 || v.start == nil || v.start.SHA256 != "" || !refitted(ctx, v.Start) {
		return nil
	}
	before := filepath.Join(v.Start, "..", refit.Folder)
	record, err := recordOf(ctx, before)
	if _, missing := os.Stat(before); missing != nil || record == nil {
		return err
	}
	test, err := openDataset(ctx, record.Spec.Dataset.Test)
	if err != nil {
		return ctx.Err() // seen warns of it
	}
	held, err := test.Sums(ctx)
	if err != nil {
		return err
	}
	has := map[string]bool{}
	for i := range v.labelled.Images {
		has[v.inspection.Sum(i)] = true
	}
	if slices.ContainsFunc(held, func(sum string) bool { return !has[sum] }) {
		return nil
	}
	v.explain(fmt.Sprintf("starting from %s, the same student before it learned its held-out images, so that these can measure the new one", before))
	v.start, err = v.models.open(ctx, "--start-from", before, startFolder)
	return err
}

// warnSeen warns of held-out images that a trained network, which may be nil, has learned.
func (p planner) warnSeen(ctx context.Context, flag string, model *recipe.Model, test string) error {
	if model == nil || test == "" {
		return nil
	}
	seen, err := p.seen(ctx, p.work.place(model))
	if len(seen) == 0 || err != nil {
		return err
	}
	sums, err := p.work.sums(ctx, test)
	if err != nil {
		return err
	}
	held := len(sums)
	if known := slices.DeleteFunc(sums, func(sum string) bool { return !seen[sum] }); len(known) > 0 {
		p.warn("the network in %s was trained on %d of the %d held-out images, which inflates the accuracy; put new images in a test folder next to train", flag, len(known), held)
	}
	return nil
}

func openDataset(ctx context.Context, url string) (*dataset.Dataset, error) {
	b, err := location.Open(ctx, url)
	if err != nil {
		return nil, err
	}
	return dataset.Open(ctx, b)
}

// recordOf returns the record of the run in whose folder a student lies, or nil if the student is in no run's folder.
func recordOf(ctx context.Context, student string) (*wire.Record, error) {
	url, err := location.FromPath(student)
	if err != nil {
		return nil, nil
	}
	parent, name, err := location.Split(url)
	if err != nil || name != wire.StudentFolder && name != refit.Folder {
		return nil, nil
	}
	run, err := location.Open(ctx, parent)
	if err != nil {
		return nil, nil
	}
	data, err := storage.ReadAll(ctx, run, wire.RecordName, 16<<20)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return wire.DecodeRecord(data)
}
