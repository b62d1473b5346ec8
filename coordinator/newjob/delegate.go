package newjob

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/app/extract"
	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/task"
	"pupil/storage/dataset"
	"pupil/storage/dir"
)

// This file holds how a cluster's workers try a teacher in place of this machine.

// trialFolder holds the images of such a trial.
const trialFolder = "trial"

// teachOnCluster is extract.Options.Teach for a sample of the images. The workers store its features, so the job's run does not compute them again.
func (m *maker) teachOnCluster(ctx context.Context, w recipe.Requirements, o extract.Options, c extract.TeachConfig) (*extract.Result, error) {
	from, err := m.packed(ctx, dataset.SplitTrain)
	if err != nil {
		return nil, err
	}
	images, err := m.sample(ctx, from, w, c)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(filepath.Join(m.work, trialFolder))
	if err := m.copyImages(ctx, from, trialFolder, images, func(int, *dataset.Sample) {}); err != nil {
		return nil, fmt.Errorf("pack a sample of the images: %w", err)
	}
	o.Train, o.Teacher.Head.Labelled, o.Teacher.Head.Unlabelled = trialFolder, 0, 0
	spec, err := o.Job(c)
	if err != nil {
		return nil, err
	}
	run, err := m.Extract(ctx, spec, c.Progress)
	if err != nil {
		return nil, err
	}
	taught, err := extract.ReadReport(ctx, run, c)
	if err == nil {
		taught.Seconds *= float64(max(1, m.Cores)) / float64(host.cores) // see speedup
	}
	return taught, err
}

// sample chooses the labelled images that a trial needs, and enough others to give each worker as much to do. The others are the same for all teachers,
// and a random choice, so that it means something if all their features are stored already.
func (m *maker) sample(ctx context.Context, d *dataset.Dataset, w recipe.Requirements, c extract.TeachConfig) ([]int, error) {
	const shown = 48 // unlabelled images that a sheet needs
	labels, err := d.Labels(ctx)
	if err == nil && !m.traits().ByClass {
		var targets []string
		targets, err = d.Targets(ctx)
		labels = task.Labelled(targets)
	}
	if err != nil {
		return nil, err
	}
	round := max(1, m.Workers) * wire.ShardSize(0)
	if c.Trial && c.Minutes > 0 {
		const slowest = 4 // times the best pace
		m.tried = cmp.Or(m.tried, max(3*len(w.Pictures.Classes), round, int(c.Minutes*m.speedup()/slowest/bestPace(w.Pictures))))
	}
	usual := max(triedImages, 3*len(w.Pictures.Classes))
	labelled := subset.Where(len(labels), func(i int) bool { return labels[i] >= 0 })
	images := subset.Pick(labelled, dataset.SpreadLabels(subset.Pick(labels, labelled), min(cmp.Or(w.Labelled, usual), cmp.Or(m.tried, usual), usual)))
	if c.Trial && m.traits().Dense { // whose teacher is slow, and often rejected
		return images, nil
	}
	if len(m.samples) != len(labels) {
		m.samples = random.New(random.PurposeLook, 1).Perm(len(labels))
	}
	others := slices.DeleteFunc(slices.Clone(m.samples), func(i int) bool { return labels[i] >= 0 })
	total := (len(images) + shown + round - 1) / round * round
	images = append(images, others[:min(len(others), total-len(images))]...)
	slices.Sort(images)
	return images, nil
}

// copyImages packs some images of a dataset into a folder of the job's. edit may change each.
func (m *maker) copyImages(ctx context.Context, from *dataset.Dataset, folder string, images []int, edit func(i int, s *dataset.Sample)) error {
	to, err := dir.New(filepath.Join(m.work, folder))
	if err != nil {
		return err
	}
	classes := from.Manifest().Classes
	w, err := dataset.NewWriter(to, dataset.WriterOptions{Task: from.Manifest().Task, Classes: classes})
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
		if err := w.AddSample(ctx, sample, data); err != nil {
			return err
		}
	}
	return w.Close(ctx)
}
