package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/job"
	"pupil/coordinator/newjob"
	"pupil/coordinator/wire"
	"pupil/internal/base/usage"
	"pupil/internal/data/served"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// InBucket reports whether a place is in a store.
func InBucket(place string) bool { return strings.HasPrefix(place, "s3://") }

// WorkersPack reports whether a cluster's workers can read all that a job is made from.
func WorkersPack(c newjob.Config) bool {
	labels := c.Labels == "" || InBucket(c.Labels) || job.IsLabelKeyword(c.Labels)
	return InBucket(c.Pictures) && (c.Unlabelled == "" || InBucket(c.Unlabelled)) && labels && c.Update == nil
}

// Pack has the workers pack a job's images in a run of a name, or continues that run.
func (c Client) Pack(ctx context.Context, name string, images newjob.Config) (*newjob.Packed, error) {
	info, err := c.API.Files().Storage(ctx)
	if err == nil && info == nil {
		err = errors.New("the coordinators are too old to have the workers pack a bucket; upgrade them, or use coordinator data import")
	}
	if err != nil {
		return nil, err
	}
	spec, err := packingJob(images, info.URL)
	if err != nil {
		return nil, usage.Mark(err)
	}
	files := c.API.Files().Bucket(served.FilesPath)
	open := func(url string) storage.Bucket {
		key, _ := location.Relative(url, info.URL)
		return storage.Prefix(files, key)
	}
	known, err := c.Find(ctx, name)
	if err == nil && known != nil && useless(ctx, known, spec, open(known.Spec.Dataset.Train)) {
		known = nil
		_, err = c.API.Delete(ctx, name, false)
	}
	if err != nil {
		return nil, err
	}
	if known != nil && known.Digest != spec.Digest() {
		return nil, usagef("run %s has packed other images, or with other flags; choose another --run or folder", name)
	}
	if known != nil {
		spec = known.Spec
	}
	if known == nil || known.Phase == cluster.Failed || known.Phase == cluster.Stopped {
		if _, err := c.API.Submit(ctx, api.Submission{Run: name, Spec: spec, Resume: known != nil}); err != nil {
			return nil, err
		}
	}
	if _, err := c.Await(ctx, name); err != nil {
		return nil, err
	}
	return packedBy(ctx, storage.Prefix(files, name), spec, open)
}

// useless reports whether a packing run should make way for a job: it has failed with other flags, or its images were deleted with their training run.
func useless(ctx context.Context, run *api.Detail, spec *job.Spec, packed storage.Bucket) bool {
	if run.Spec.Pack == nil || !run.Phase.Over() {
		return false
	}
	if run.Phase != cluster.Finished {
		return run.Digest != spec.Digest()
	}
	_, err := dataset.Open(ctx, packed)
	return errors.Is(err, storage.ErrNotFound)
}

// packingJob packs into a new folder of the cluster's storage.
func packingJob(c newjob.Config, root string) (*job.Spec, error) {
	folder := wire.InputsFolder + "/" + RunName("packed")
	train, err := location.Join(root, folder+"/train")
	if err != nil {
		return nil, err
	}
	test, _ := location.Join(root, folder+"/test")
	text, err := json.Marshal(map[string]any{"name": "pack", "dataset": map[string]string{"train": train, "test": test}, "pack": job.Pack{
		Images: c.Pictures, Unlabelled: c.Unlabelled, Classes: strings.Join(c.Classes, "/"), HoldOut: c.HoldOut,
		Task: c.Task, Labels: c.Labels, ImageColumn: c.Columns.Image, LabelColumn: c.Columns.Label, Encoding: c.Columns.Encoding, Assume: c.Assume,
	}})
	if err != nil {
		return nil, err
	}
	return job.Decode(text, "the packing job", nil)
}

func packedBy(ctx context.Context, run storage.Bucket, spec *job.Spec, open func(url string) storage.Bucket) (*newjob.Packed, error) {
	const largest = 1 << 30
	p := &newjob.Packed{Train: spec.Dataset.Train, Test: spec.Dataset.Test, Sample: storage.Prefix(run, wire.SampleFolder), Open: open}
	data, err := storage.ReadAll(ctx, run, wire.PackedName, largest)
	if err == nil {
		err = json.Unmarshal(data, &p.Report)
	}
	if err != nil {
		return nil, fmt.Errorf("read what the workers have packed: %w", err)
	}
	return p, nil
}
