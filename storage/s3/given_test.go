//go:build given

package s3_test

import (
	"fmt"
	"os"
	"testing"

	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/storagetest"
)

// TestContractOnGivenStore tests the store of PUPIL_TEST_STORE, an s3:// URL below which it writes, with the settings and keys of the environment.
// `make chart` gives it the Helm chart's stores.
func TestContractOnGivenStore(t *testing.T) {
	b, err := buckets.Open(t.Context(), os.Getenv("PUPIL_TEST_STORE"))
	if err != nil {
		t.Fatalf("PUPIL_TEST_STORE: %v", err)
	}
	opened := 0
	storagetest.Run(t, func(*testing.T) storage.Bucket {
		opened++
		return storage.Prefix(b, fmt.Sprint(opened))
	})
}
