package pack

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"pupil/coordinator/wire"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/dataset"
)

// Finish writes the manifests once all shards are packed, and leaves a sample and a report in the run.
func (p *Packer) Finish(ctx context.Context) error {
	size, listed := wire.ShardSize(p.images), p.report.LeftOut
	defer func() { p.report.LeftOut = slices.Clip(listed) }() // for another try
	for _, s := range p.splits {
		refused, err := s.Finish(ctx, 0, (s.end+size-1)/size-s.first/size)
		if err != nil {
			return err
		}
		p.leaveOut(refused)
	}
	train, err := dataset.Open(ctx, p.splits[0].to)
	if err != nil {
		return err
	}
	if err := writeSample(ctx, train, storage.Prefix(p.run, wire.SampleFolder)); err != nil {
		return err
	}
	data, err := json.MarshalIndent(p.report, "", "  ")
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, p.run, wire.PackedName, data)
}

// writeSample packs as many images as it takes to try a teacher and to time some steps.
func writeSample(ctx context.Context, d *dataset.Dataset, to storage.Bucket) error {
	const enough, perClass = 400, 3
	if _, err := dataset.Open(ctx, to); !errors.Is(err, storage.ErrNotFound) {
		return err
	}
	labels, err := d.Labels(ctx)
	if err != nil {
		return err
	}
	if d.Manifest().Task != "" {
		targets, err := d.Targets(ctx)
		if err != nil {
			return err
		}
		labels = task.Labelled(targets)
	}
	classes := d.Manifest().Classes
	chosen := spread(labels, true, max(enough, perClass*len(classes)))
	chosen = append(chosen, spread(labels, false, max(enough-len(chosen), enough/4))...)
	slices.Sort(chosen)
	w, err := dataset.NewWriter(to, dataset.WriterOptions{Task: d.Manifest().Task, Classes: classes})
	if err != nil {
		return err
	}
	for _, image := range chosen {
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
