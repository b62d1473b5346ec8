package newjob

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/base/plural"
	"pupil/internal/data/target"
	"pupil/storage/dataset"
	"pupil/storage/dir"
)

// probeFolder holds the images of the run that measures a cluster.
const probeFolder = "probe"

// calibrate tells the recipe how fast the cluster's workers and links are, if a step of its probe takes so many seconds here, and reports whether it did.
// A cluster that cannot be measured is no error.
func (m *maker) calibrate(ctx context.Context, r *recipe.Recipe, step float64) bool {
	overrides, workers := r.ClusterProbe(m.Joined)
	if m.TimeWorkers == nil || workers < 2 {
		return false
	}
	timings, err := m.timeWorkers(ctx, r, overrides, workers, step)
	if err == nil {
		r.Calibrate(step, timings)
		m.result.Measured = true
		m.Notice("measured the speed and the network of " + plural.Count(workers, "worker"))
	} else if ctx.Err() == nil {
		m.Notice(fmt.Sprintf("the cluster was not measured, so its speed is assumed: %v", err))
	}
	return err == nil
}

func (m *maker) timeWorkers(ctx context.Context, r *recipe.Recipe, overrides []string, workers int, step float64) ([]recipe.Timing, error) {
	const (
		leastMinutes = 2  // of an inclusive budget
		seconds      = 60 // after which the run ends by itself, should this process be killed
	)
	if m.Inclusive && m.Minutes < leastMinutes {
		return nil, fmt.Errorf("--minutes %.3g leaves no time for it", m.Minutes)
	}
	overrides = append(withoutSaving(max(20, int(seconds/step))), overrides...)
	spec, err := m.decode(r, overrides)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(filepath.Join(m.work, probeFolder))
	if err := m.writeProbe(ctx, spec); err != nil {
		return nil, fmt.Errorf("pack a sample of the images: %w", err)
	}
	bar := m.Progress("measuring the cluster", "steps")
	defer bar.Close()
	return m.TimeWorkers(ctx, spec, workers, bar.Set)
}

// writeProbe gives a job a dataset of its own, with the images of one batch. It is quick to upload, and no other run needs it.
func (m *maker) writeProbe(ctx context.Context, spec *job.Spec) error {
	folder, err := filepath.Abs(m.work)
	if err != nil {
		return err
	}
	spec.Dataset.Train = probeFolder
	spec.Resolve(folder)
	from, err := m.packed(ctx, dataset.SplitTrain)
	to, other := dir.New(filepath.Join(folder, probeFolder))
	if err := errors.Join(err, other); err != nil {
		return err
	}
	w, err := dataset.NewWriter(to, dataset.WriterOptions{Task: from.Manifest().Task, Classes: from.Manifest().Classes})
	if err != nil {
		return err
	}
	for i := range spec.Batch {
		sample, data, err := from.Sample(ctx, i*from.Count()/spec.Batch)
		if err == nil {
			sample.Name = fmt.Sprint(i, filepath.Ext(sample.Name))
			if m.detects { // any box takes about as long as the teacher's
				sample.Target = target.Objects{Boxes: []target.Box{{Class: from.Manifest().Classes[0], Box: target.Rect{0.3, 0.3, 0.7, 0.7}}}}.Encode()
			}
			err = w.AddSample(ctx, sample, data)
		}
		if err != nil {
			return err
		}
	}
	return w.Close(ctx)
}
