package newjob

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// seen finds the images that a student was trained on, and the students before it: to hold them out would give an accuracy that is too
// good. What a run's folder does not reveal is not known.
func (m *maker) seen(ctx context.Context, student string) (map[string]bool, error) {
	const longest = 1000 // students that were started from each other; a loop ends
	sums := map[string]bool{}
	for range longest {
		record, err := recordOf(ctx, student)
		if record == nil || err != nil {
			return sums, err
		}
		trained, err := openDataset(ctx, record.Spec.Dataset.Train)
		if err != nil {
			m.warn("the training images of %s are no longer in %s, so it may have been trained on some held-out images", record.Job, location.Redact(record.Spec.Dataset.Train))
			return sums, ctx.Err()
		}
		of, err := trained.Known(ctx)
		if err != nil {
			return sums, err
		}
		for _, sum := range of {
			sums[sum] = true
		}
		student = record.Spec.Student.Init
	}
	return sums, nil
}

// warnSeen warns of held-out pictures that a trained network, which may be nil, has learned.
func (m *maker) warnSeen(ctx context.Context, flag string, model *recipe.Model, test string) error {
	if model == nil || test == "" {
		return nil
	}
	seen, err := m.seen(ctx, m.place(model))
	if len(seen) == 0 || err != nil {
		return err
	}
	sums, err := m.sums(ctx, test)
	if err != nil {
		return err
	}
	held := len(sums)
	if known := slices.DeleteFunc(sums, func(sum string) bool { return !seen[sum] }); len(known) > 0 {
		m.warn("the network in %s was trained on %d of the %d held-out images, which inflates the accuracy; put new images in a test folder next to train", flag, len(known), held)
	}
	return nil
}

// sums are those of the pictures of a dataset in the job's folder.
func (m *maker) sums(ctx context.Context, folder string) ([]string, error) {
	d, err := m.packed(ctx, folder)
	if err != nil {
		return nil, err
	}
	return d.Sums(ctx)
}

// packed opens a dataset in the job's folder.
func (m *maker) packed(ctx context.Context, folder string) (*dataset.Dataset, error) {
	url, err := location.FromPath(filepath.Join(m.work, folder))
	if err != nil {
		return nil, err
	}
	return openDataset(ctx, url)
}

func openDataset(ctx context.Context, url string) (*dataset.Dataset, error) {
	b, err := location.Open(ctx, url)
	if err != nil {
		return nil, err
	}
	return dataset.Open(ctx, b)
}

// recordOf is that of the run in whose folder a student lies; nil: it is in none.
func recordOf(ctx context.Context, student string) (*wire.Record, error) {
	url, err := location.FromPath(student)
	if err != nil {
		return nil, nil
	}
	parent, name, err := location.Split(url)
	if err != nil || name != wire.StudentFolder {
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
