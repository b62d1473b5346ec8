package remote

import (
	"context"

	"pupil/coordinator/plan"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/served"
)

// PrepareUpdate lets this machine make an update without storage keys. It reads the cluster's datasets, which may hold the old student's images, through
// the coordinators, and has the workers copy new images out of a bucket. release deletes that copy, and may be called more than once.
func (c Client) PrepareUpdate(ctx context.Context, images *plan.Config) (release func()) {
	if info, err := c.API.Files().Storage(ctx); err == nil { // a finished update needs no cluster, and any other reports the error later
		inputs, _ := location.Join(info.URL, wire.InputsFolder) // the coordinators have opened the URL
		location.Mount(inputs, storage.Prefix(c.API.Files().Bucket(served.FilesPath), wire.InputsFolder))
	}
	if !WorkersPack(*images) || len(images.Sites) > 0 {
		return func() {}
	}
	c = c.withLease()
	var copied *plan.Packed
	var failed error
	images.CopyImages = func(ctx context.Context, images plan.Config) (*plan.Packed, error) {
		if copied == nil && failed == nil {
			images.Classes, images.HoldOut = nil, -1
			copied, failed = c.readBucket(ctx, "copy", groupedSection(images, job.PackForUpdate))
		}
		return copied, failed
	}
	return func() { c.Release(ctx) }
}
