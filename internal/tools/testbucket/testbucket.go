// Package testbucket provides buckets and objects for tests. Any error fails the test.
package testbucket

import (
	"context"
	"testing"

	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/dir"
)

// Open opens the bucket at a URL.
func Open(t testing.TB, url string) storage.Bucket {
	t.Helper()
	b, err := buckets.Open(context.Background(), url)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Folder is a folder as a bucket.
func Folder(t testing.TB, path string) *dir.Bucket {
	t.Helper()
	b, err := dir.New(path)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Write stores an object.
func Write(t testing.TB, b storage.Bucket, key string, data []byte) {
	t.Helper()
	if err := storage.WriteAll(context.Background(), b, key, data); err != nil {
		t.Fatal(err)
	}
}

// Read returns an object.
func Read(t testing.TB, b storage.Bucket, key string) []byte {
	t.Helper()
	data, err := storage.ReadAll(context.Background(), b, key, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
