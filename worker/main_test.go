package main

import (
	"os"
	"testing"

	"pupil/internal/featurecache"
)

// TestMain keeps the tests out of the user's feature cache. Those of the cache turn it on in a folder of their own.
func TestMain(m *testing.M) {
	os.Setenv(featurecache.SizeVariable, "0")
	os.Exit(m.Run())
}
