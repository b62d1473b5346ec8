package pack

import (
	"bytes"
	"context"
	"fmt"

	"pupil/internal/data/source"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
)

// This file lets all workers of a job do with one listing of its buckets.

// readListings returns those that another worker of the run has stored, or else the job's plan. If none can be read, the buckets are simply listed again.
func readListings(ctx context.Context, spec *job.Spec, run storage.Bucket) *source.Listings {
	places := []storage.Bucket{run}
	if spec.Pack.Listing != "" {
		if b, err := buckets.Open(ctx, wire.ListingFolder(spec)); err == nil {
			places = append(places, b)
		}
	}
	for _, b := range places {
		r, err := b.Get(ctx, wire.ListingName, 0, -1)
		if err != nil {
			continue
		}
		l, err := source.ReadListings(r)
		if r.Close(); err == nil {
			return l
		}
	}
	return new(source.Listings)
}

// storeListings stores what this worker had to list. That of a plan goes where the job's own run will look for it.
func storeListings(ctx context.Context, spec *job.Spec, to storage.Bucket, l *source.Listings) (err error) {
	if !l.Changed() {
		return nil
	}
	if spec.Pack.For == job.PackForPlan && spec.Pack.Listing != "" {
		if to, err = buckets.Open(ctx, wire.ListingFolder(spec)); err != nil {
			return fmt.Errorf("pack.listing: %w", err)
		}
	}
	var data bytes.Buffer
	if err = l.Write(&data); err == nil {
		err = storage.WriteAll(ctx, to, wire.ListingName, data.Bytes())
	}
	if err != nil {
		return fmt.Errorf("store the list of images: %w", err)
	}
	return nil
}
