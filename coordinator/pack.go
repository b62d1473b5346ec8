package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/job"
	"pupil/coordinator/newjob"
	"pupil/coordinator/wire"
	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
	"pupil/internal/data/served"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// inBucket reports whether a place is in a store.
func inBucket(place string) bool { return strings.HasPrefix(place, "s3://") }

// workersPack reports whether a cluster's workers can read all that a job is made from.
func workersPack(c newjob.Config) bool {
	labels := c.Labels == "" || inBucket(c.Labels) || job.IsLabelKeyword(c.Labels)
	return inBucket(c.Pictures) && (c.Unlabelled == "" || inBucket(c.Unlabelled)) && labels && c.Update == nil
}

// packOnCluster has the workers pack a job's images in a run of a name, or continues that run.
func packOnCluster(ctx context.Context, client *api.Client, name string, c newjob.Config, messages io.Writer) (*newjob.Packed, error) {
	info, err := client.Files().Storage(ctx)
	if err == nil && info == nil {
		err = errors.New("the coordinators are too old to have the workers pack a bucket; upgrade them, or use coordinator data import")
	}
	if err != nil {
		return nil, err
	}
	spec, err := packingJob(c, info.URL)
	if err != nil {
		return nil, config.Usage(err)
	}
	files := client.Files().Bucket(served.FilesPath)
	open := func(url string) storage.Bucket {
		key, _ := location.Relative(url, info.URL)
		return storage.Prefix(files, key)
	}
	known, err := findRun(ctx, client, name)
	if err == nil && known != nil && useless(ctx, known, spec, open(known.Spec.Dataset.Train)) {
		known = nil
		_, err = client.Delete(ctx, name, false)
	}
	if err != nil {
		return nil, err
	}
	if known != nil && known.Digest != spec.Digest() {
		return nil, config.Usagef("run %s has packed other images, or with other flags; choose another --run or folder", name)
	}
	if known != nil {
		spec = known.Spec
	}
	if known == nil || known.Phase == cluster.Failed || known.Phase == cluster.Stopped {
		if _, err := client.Submit(ctx, api.Submission{Run: name, Spec: spec, Resume: known != nil}); err != nil {
			return nil, err
		}
	}
	if _, err := awaitRun(ctx, client, name, messages); err != nil {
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
	folder := wire.InputsFolder + "/" + runName("packed")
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

// awaitRun shows a run until it is over, and returns an error unless it has finished.
func awaitRun(ctx context.Context, client *api.Client, name string, messages io.Writer) (*api.Run, error) {
	display := newDisplay(messages)
	defer display.Close()
	last, err := followRun(ctx, client, name, display)
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("no longer watching, but run %s continues on the cluster; repeat this command to pick it up, or stop it with coordinator cancel %[1]s", name)
	case err != nil:
		return nil, fmt.Errorf("%w; run %s may continue on the cluster, so repeat this command to pick it up", err, name)
	case last.Phase != cluster.Finished:
		return nil, fmt.Errorf("run %s %s: %s; repeat this command to resume it", name, last.Phase, plain.Line(last.Reason))
	}
	return last, nil
}
