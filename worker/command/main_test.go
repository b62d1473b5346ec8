package command

import (
	"os"
	"testing"

	"pupil/internal/learn/featurecache"
)

// TestMain keeps the tests out of the user's feature cache, and away from the Hugging Face hub and its cache. Those that need one bring their own.
func TestMain(m *testing.M) {
	os.Setenv(featurecache.SizeVariable, "0")
	os.Setenv("HF_HUB_OFFLINE", "1")
	os.Setenv("HF_HUB_CACHE", "testdata/no-hub")
	os.Exit(m.Run())
}
