package remote

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/npy"
	"pupil/storage/served"
)

// InBucket reports whether a place is in a store.
func InBucket(place string) bool { return strings.HasPrefix(place, "s3://") }

// WorkersPack reports whether a cluster's workers pack a job's datasets. Those of faces are packed on this machine; see PrepareFaces.
func WorkersPack(c plan.Config) bool { return workersRead(c) && !c.Faces }

// workersRead reports whether a cluster's workers can read all that a job is made from.
func workersRead(c plan.Config) bool {
	labels := c.Labels == "" || InBucket(c.Labels) || job.IsLabelKeyword(c.Labels)
	teacher := !c.Detections && (!npy.Named(c.Teacher) || InBucket(c.Teacher))
	sites := len(c.Sites) == 0 || !c.Faces && !slices.ContainsFunc(c.Sites, func(place string) bool { return !InBucket(place) })
	return InBucket(c.Pictures) && (c.Unlabelled == "" || InBucket(c.Unlabelled)) && labels && teacher && sites
}

// packSection says how to read a job's images, for a purpose that is a value of job.Pack.For.
func packSection(c plan.Config, purpose string) *job.Pack {
	if c.Groups == plan.None {
		c.Groups = ""
	}
	section := &job.Pack{
		Images: c.Pictures, Unlabelled: c.Unlabelled, Classes: strings.Join(c.Classes, "/"), HoldOut: c.HoldOut, Task: c.Task, Labels: c.Labels,
		ImageColumn: c.Columns.Image, LabelColumn: c.Columns.Label, Encoding: c.Columns.Encoding, Assume: c.Assume, Groups: c.Groups, For: purpose,
	}
	for i, name := range plan.SiteNames(c.Sites) {
		section.AddSite(job.PackSite{Name: name, URL: c.Sites[i]})
	}
	return section
}

// groupedSection is packSection for workers that look for groups, if the user has not decided about them.
func groupedSection(images plan.Config, purpose string) *job.Pack {
	section := packSection(images, purpose)
	section.FindGroups = images.Groups == ""
	return section
}

// Pack has the workers pack a job's images in a new run.
func (c Client) Pack(ctx context.Context, name string, images plan.Config) (*plan.Packed, error) {
	info, err := c.API.Storage(ctx)
	if err != nil {
		return nil, err
	}
	spec, err := packingJob(packSection(images, ""), info.URL)
	if err != nil {
		return nil, usage.Mark(err)
	}
	if _, err := c.API.Submit(ctx, api.Submission{Run: name, Spec: spec, Priority: c.Priority}); err != nil {
		return nil, err
	}
	if _, err := c.Await(ctx, name); err != nil {
		return nil, err
	}
	return packedBy(ctx, c.Storage(name), spec, c.opener(info))
}

// readBucket has the workers pack images of a bucket in a short run. The run waits for its turn, since only the workers need have the bucket's keys.
func (c Client) readBucket(ctx context.Context, kind string, section *job.Pack) (*plan.Packed, error) {
	info, err := c.API.Storage(ctx)
	if err != nil {
		return nil, err
	}
	spec, err := packingJob(section, info.URL)
	if err != nil {
		return nil, usage.Mark(err)
	}
	bar := c.Meter("reading the bucket", "images")
	defer bar.Close()
	name, err := c.runShort(ctx, shortRun{kind: kind, spec: spec, waits: true, observe: countImages(bar.Set)})
	if err != nil {
		return nil, err
	}
	return packedBy(ctx, c.Storage(name), spec, c.opener(info))
}

// opener returns a function that opens a URL of the cluster's storage through the coordinators.
func (c Client) opener(info *served.Storage) func(url string) storage.Bucket {
	return func(url string) storage.Bucket {
		key, _ := location.Relative(url, info.URL)
		return storage.Prefix(c.API.Files().Bucket(served.FilesPath), key)
	}
}

// newDatasets returns the places of two datasets in a new folder of the cluster's storage.
func newDatasets(root string) (train, test string, err error) {
	folder := wire.InputsFolder + "/" + RunName("packed")
	train, err = location.Join(root, folder+"/train")
	test, _ = location.Join(root, folder+"/test")
	return train, test, err
}

// packingJob packs into a new folder of the cluster's storage.
func packingJob(section *job.Pack, root string) (*job.Spec, error) {
	train, test, err := newDatasets(root)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(map[string]any{"name": "pack", "dataset": map[string]string{"train": train, "test": test}, "pack": section})
	if err != nil {
		return nil, err
	}
	return job.Decode(text, "the packing job", nil)
}

// sample has the workers count a job's images and pack a sample. The job that is made of the result packs all images itself.
func (c Client) sample(ctx context.Context, images plan.Config) (*plan.Packed, error) {
	info, err := c.API.Storage(ctx)
	if err != nil {
		return nil, err
	}
	train, test, err := newDatasets(info.URL)
	if err != nil {
		return nil, err
	}
	section := groupedSection(images, job.PackForPlan)
	if section.Listing, _, err = location.Split(train); err != nil { // which is deleted with the job's datasets
		return nil, err
	}
	p, err := c.readBucket(ctx, "sample", section)
	if err != nil {
		return nil, err
	}
	rest := *p
	rest.Train, rest.Test = train, test
	rest.Rest = new(*section)
	rest.Rest.For = job.PackForTrain
	rest.Open = func(url string) storage.Bucket { // the samples stand in for the datasets that are yet to be packed
		return p.Open(map[string]string{rest.Train: p.Train, rest.Test: p.Test}[url])
	}
	return &rest, nil
}

func packedBy(ctx context.Context, run storage.Bucket, spec *job.Spec, open func(url string) storage.Bucket) (*plan.Packed, error) {
	p := &plan.Packed{Train: spec.Dataset.Train, Test: spec.Dataset.Test, Sample: storage.Prefix(run, wire.SampleFolder), Open: open}
	var err error
	p.Report, err = packReport(ctx, run)
	return p, err
}

func packReport(ctx context.Context, run storage.Bucket) (report wire.Packed, err error) {
	const largest = 1 << 30
	data, err := storage.ReadAll(ctx, run, wire.PackedName, largest)
	if err == nil {
		err = json.Unmarshal(data, &report)
	}
	if err != nil {
		return report, fmt.Errorf("read what the workers have packed: %w", err)
	}
	return report, nil
}
