package pack_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testbucket"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/mem"
	"pupil/storage/storagetest"
)

// bucketOf copies a folder into a bucket, and returns its URL, the bucket, and the number of its listings from then on.
func bucketOf(t *testing.T, folder string) (url string, b storage.Bucket, listings *int) {
	b, listings = mem.New(), new(int)
	if err := storage.Copy(t.Context(), testbucket.Folder(t, folder), storage.Prefix(b, "images"), "", func(int64, int64) {}); err != nil {
		t.Fatal(err)
	}
	url = "s3://" + t.Name()
	location.Mount(url, &storagetest.Flaky{Bucket: b, Next: func(operation, _ string) storagetest.Trouble {
		if operation == "list" {
			*listings++
		}
		return storagetest.None
	}})
	return url + "/images", b, listings
}

func TestABucketIsListedOnce(t *testing.T) {
	folder, shared := t.TempDir(), t.TempDir()
	writeImages(t, folder, map[string]int{"cat": 50, "dog": 50})
	url, b, listings := bucketOf(t, folder)
	pack := func(images, purpose string) string { // with a new worker for each shard
		p := newPacking(t, images)
		p.spec.Pack.For, p.spec.Pack.Listing = purpose, testbucket.Folder(t, shared).URL()
		for _, shard := range append(subset.All(4), wire.Gather) {
			if _, err := p.work(t, shard); err != nil {
				t.Fatal(err)
			}
		}
		return p.open(t, "train").Digest() + p.open(t, "test").Digest()
	}
	pack(url, job.PackForPlan)
	testbucket.Write(t, b, "images/cat/late.png", testbucket.Read(t, b, "images/dog/000.png"))
	want := pack(folder, job.PackForTrain)
	if got := pack(url, job.PackForTrain); got != want || *listings != 1 {
		t.Errorf("a plan and its run have listed the bucket %d times, and packed %s; want once, and %s", *listings, got, want)
	}
	if err := os.WriteFile(shared+"/"+wire.ListingName, []byte("damaged"), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := pack(url, job.PackForTrain); got == want || *listings != 2 {
		t.Errorf("without the plan's list, a run has listed the bucket %d times, and has the late image: %t", *listings-1, got != want)
	}
}

// A moved run's datasets are in the new storage, while its pack.listing, which is part of its digest, still names the old one.
func TestAListingMovesWithTheStorage(t *testing.T) {
	folder, before, after := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "moved")
	writeImages(t, folder, map[string]int{"cat": 10, "dog": 10})
	url, _, listings := bucketOf(t, folder)
	inputs := func(root, name string) string { return system.FileURL(filepath.Join(root, wire.InputsFolder, name)) }
	open := func(root, datasets, purpose string) {
		p := newPacking(t, url)
		p.spec.Pack.For, p.spec.Pack.Listing = purpose, inputs(before, "packed")
		p.spec.Dataset.Train, p.spec.Dataset.Test = inputs(root, datasets+"/train"), inputs(root, datasets+"/test")
		if _, err := p.work(t); err != nil {
			t.Fatal(err)
		}
	}
	open(before, "sample", job.PackForPlan)
	if err := os.Rename(before, after); err != nil {
		t.Fatal(err)
	}
	if open(after, "packed", job.PackForTrain); *listings != 1 {
		t.Errorf("the bucket was listed %d times; want only the plan's", *listings)
	}
	open(after, "sample", job.PackForPlan)
	if _, err := os.Stat(before); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a moved plan has written into the old storage; error %v", err)
	}
}
