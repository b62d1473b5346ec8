package plan

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/origin"
	"pupil/storage"
	"pupil/storage/dir"
)

// workspace is the hidden folder in which a job's folder is made.
type workspace string

func (w workspace) path(name string) string { return filepath.Join(string(w), name) }

// remove removes folders of the workspace, if they exist.
func (w workspace) remove(folders ...string) (err error) {
	for _, folder := range folders {
		err = errors.Join(err, os.RemoveAll(w.path(folder)))
	}
	return err
}

// clear empties the workspace for another plan.
func (w workspace) clear() error {
	entries, err := os.ReadDir(string(w))
	for _, e := range entries {
		err = errors.Join(err, w.remove(e.Name()))
	}
	return err
}

// resolve points a job's relative paths into the workspace.
func (w workspace) resolve(spec *job.Spec) error {
	folder, err := filepath.Abs(string(w))
	spec.Resolve(folder)
	return err
}

func (w workspace) bucket(folder string) (storage.Bucket, error) { return dir.New(w.path(folder)) }

// write has a function fill a folder of the workspace.
func (w workspace) write(ctx context.Context, folder string, fill func(context.Context, storage.Bucket) error) error {
	b, err := w.bucket(folder)
	if err != nil {
		return err
	}
	return fill(ctx, b)
}

// create returns the path of a new file, after making its folder. An error shows when the file is written.
func (w workspace) create(name string) string {
	_ = os.MkdirAll(filepath.Dir(w.path(name)), 0o755)
	return w.path(name)
}

// writeHistory leaves a history beside the model in a folder, unless it is empty.
func (w workspace) writeHistory(ctx context.Context, folder string, h learned.History) error {
	if len(h.Images) == 0 && !h.Incomplete {
		return nil
	}
	return w.write(ctx, folder, h.Write)
}

// writeOrigin leaves the sources of a file of weights in its folder.
func (w workspace) writeOrigin(ctx context.Context, folder, file string, s origin.Sources) error {
	return w.write(ctx, folder, func(ctx context.Context, b storage.Bucket) error { return s.Write(ctx, b, file) })
}

// place is where a model is while the job's folder is being made.
func (w workspace) place(model *recipe.Model) string {
	if filepath.IsAbs(model.Location) || lookup.Name(model.Location) || strings.Contains(model.Location, "://") {
		return model.Location
	}
	return w.path(model.Location)
}

// copyImages packs some images of a dataset into a folder of the workspace. edit may change each sample.
func (w workspace) copyImages(ctx context.Context, from *dataset.Dataset, folder string, images []int, edit func(i int, s *dataset.Sample)) error {
	to, err := w.bucket(folder)
	if err != nil {
		return err
	}
	classes := from.Manifest().Classes
	writer, err := dataset.NewWriter(to, dataset.WriterOptions{Task: from.Manifest().Task, Classes: classes})
	if err != nil {
		return err
	}
	for i, image := range images {
		sample, data, err := from.Sample(ctx, image)
		if err != nil {
			return err
		}
		if sample.Label >= 0 {
			sample.Name = strings.TrimPrefix(sample.Name, classes[sample.Label]+"/")
		}
		edit(i, &sample)
		if err := writer.AddSample(ctx, sample, data); err != nil {
			return err
		}
	}
	return writer.Close(ctx)
}
