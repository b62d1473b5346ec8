package pack

import (
	"context"
	"errors"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/site"
	"pupil/internal/data/target"
	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/storage"
)

// reduceToSample counts all images, and keeps those that a plan reads: a sample to train on, and the held-out images if the job names their checksum.
func (p *Packer) reduceToSample(train, test *dataset.Source) {
	labels, targets, names := make([]int, len(train.Images)), make([]string, len(train.Images)), make([]string, len(train.Images))
	for i, image := range train.Images {
		labels[i], targets[i], names[i] = image.Label, image.Target, image.Name
	}
	census := wire.NewCensus(len(train.Classes), labels, targets)
	census.HeldOut, p.report.Census = len(test.Images), census
	census.Partial = census.Partial || slices.ContainsFunc(test.Images, func(image dataset.Image) bool { return target.Partial(image.Target) })
	train.Images = subset.Pick(train.Images, chooseSample(train.Task, len(train.Classes), labels, targets, names))
	if p.report.Split != "" || len(train.Classes) == 0 {
		test.Images = nil
	}
}

// chooseSample chooses as many images as it takes to try a teacher and to time some steps, from home and from each site.
func chooseSample(taskName string, classes int, labels []int, targets, names []string) (chosen []int) {
	const enough, perClass = 400, 3
	if !target.KindOf(taskName).ByClass {
		labels = task.Labelled(targets)
	}
	places := map[string][]int{"": nil}
	for i, name := range names {
		places[site.Of(name)] = append(places[site.Of(name)], i)
	}
	for name, images := range places {
		there := subset.Pick(labels, images)
		var some []int
		if name == "" {
			some = spread(there, true, max(enough, perClass*classes))
			some = append(some, spread(there, false, max(enough-len(some), enough/4))...)
		} else {
			some = append(spread(there, true, enough/4), spread(there, false, site.TrialImages(classes, len(places)-1))...)
		}
		chosen = append(chosen, subset.Pick(images, some)...)
	}
	slices.Sort(chosen)
	return chosen
}

// writeSample copies a sample of a dataset, unless that is done.
func writeSample(ctx context.Context, from, to storage.Bucket) error {
	if _, err := dataset.Open(ctx, to); !errors.Is(err, storage.ErrNotFound) {
		return err
	}
	d, err := dataset.Open(ctx, from)
	if err != nil {
		return err
	}
	labels, err := d.Labels(ctx)
	targets, other := d.Targets(ctx)
	names, third := d.Names(ctx)
	if err := errors.Join(err, other, third); err != nil {
		return err
	}
	classes := d.Manifest().Classes
	w, err := dataset.NewWriter(to, dataset.WriterOptions{Task: d.Manifest().Task, Classes: classes})
	if err != nil {
		return err
	}
	for _, image := range chooseSample(d.Manifest().Task, len(classes), labels, targets, names) {
		sample, data, err := d.Sample(ctx, image)
		if err != nil {
			return err
		}
		if sample.Label >= 0 {
			sample.Name = strings.TrimPrefix(sample.Name, classes[sample.Label]+"/")
		}
		if err := w.AddSample(ctx, sample, data); err != nil {
			return err
		}
	}
	return w.Close(ctx)
}

// spread chooses up to n of the labelled or of the unlabelled images.
func spread(labels []int, labelled bool, n int) (chosen []int) {
	var images, theirs []int
	for image, label := range labels {
		if label >= 0 == labelled {
			images, theirs = append(images, image), append(theirs, label)
		}
	}
	if len(images) <= n {
		return images
	}
	for _, i := range dataset.SpreadLabels(theirs, n) {
		chosen = append(chosen, images[i])
	}
	return chosen
}
