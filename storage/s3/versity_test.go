//go:build integration

package s3_test

import (
	"testing"

	"pupil/internal/tools/teststore"
	"pupil/storage"
	"pupil/storage/s3"
	"pupil/storage/storagetest"
)

func TestContractOnVersity(t *testing.T) {
	server := teststore.Versity(t)
	storagetest.Run(t, func(t *testing.T) storage.Bucket { return open(t, server.URL(t, "")) })
}

// open returns the bucket of a URL, with the keys of the test's stores.
func open(t *testing.T, address string) *s3.Bucket {
	t.Helper()
	b, err := s3.Open(t.Context(), config(t, address))
	if err != nil {
		t.Fatal(err)
	}
	return b
}
