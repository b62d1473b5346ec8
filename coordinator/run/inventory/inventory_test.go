package inventory_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/run/inventory"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/storage/dir"
	"pupil/storage/diskcache"
)

// emptyHome returns a new folder that all caches are in.
func emptyHome(t *testing.T) string {
	testhub.Use(t)
	home := os.Getenv("XDG_CACHE_HOME")
	t.Setenv("HOME", home)
	t.Setenv("HF_HUB_CACHE", filepath.Join(home, "hub"))
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv(featurecache.FolderVariable, "")
	return home
}

func free(t *testing.T, home string, age time.Duration) (items []*inventory.Item, freed int64) {
	t.Helper()
	items, err := inventory.Find(t.Context(), []string{home, home}, 9)
	for _, item := range items {
		err = errors.Join(err, item.Free(t.Context(), age))
		freed += item.Freed
	}
	if err != nil {
		t.Fatal(err)
	}
	return items, freed
}

func TestOnlyPupilsFilesGo(t *testing.T) {
	home, old := emptyHome(t), time.Now().Add(-48*time.Hour)
	path := func(name string) string {
		return filepath.Join(home, strings.ReplaceAll(name, "#", strings.Repeat("a", 32)))
	}
	goes := map[string]bool{
		"pupil/features/aa/##.piece":                   true,
		"pupil/blocks/##.piece":                        true,
		"outputs/views-#-0-0.piece":                    true,
		"run/features/#/##.f32":                        true,
		".pupil-tmp-00000000-AAAAAAAAAA-lock":          true,
		"hub/models--a--b/blobs/##.pupil-X.incomplete": true,
		"hub/models--a--b/blobs/##.1a2b.incomplete":    false,
		"hub/models--a--b/blobs/##":                    false,
		"pupil/hub/models--a--b/#.json":                false,
		"pupil/weights/resnet18.pth":                   false,
		"pupil/blocks/chess.piece":                     false,
		"run/features/#/mine.f32":                      false,
		"run/##.f32":                                   false,
	}
	for name := range goes {
		testfile.Write(t, path(name), []byte("data"))
		if err := os.Chtimes(path(name), old, old); err != nil {
			t.Fatal(err)
		}
	}
	if items, freed := free(t, home, 72*time.Hour); freed != 0 || len(items) != 8 {
		t.Errorf("%d items, and %d bytes of newer files were freed", len(items), freed)
	}
	free(t, home, 0)
	for name, want := range goes {
		if _, err := os.Stat(path(name)); (err != nil) != want {
			t.Errorf("%s should go: %t; error %v", name, want, err)
		}
	}
}

func TestWhatIsInUseStays(t *testing.T) {
	home := emptyHome(t)
	cached := featurecache.New(diskcache.DefaultFolder("features"), 1e9).Open(t.Context(), "f", feature.Layout{Width: 1})
	cached.Put(t.Context(), nil, []float32{1})
	cached.Flush(t.Context())
	diskcache.New(diskcache.DefaultFolder("blocks"), 1e9, nil).Add(t.Context(), strings.Repeat("a", 64), []byte("data"))
	bucket, err := dir.New(filepath.Join(home, "my store"))
	if err != nil {
		t.Fatal(err)
	}
	store, err := feature.NewStore(bucket, "f", feature.Layout{Width: 1})
	if err != nil {
		t.Fatal(err)
	}
	store.Add(1, []float32{1})
	if err := store.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if items, freed := free(t, home, 0); freed != 0 || len(items) != 3 {
		t.Errorf("%d items, %d bytes freed", len(items), freed)
	}
	runtime.KeepAlive(store)
}

func TestSharedBlobsCount(t *testing.T) {
	home := emptyHome(t)
	blob, own := filepath.Join(home, "hub", "blobs", "ab", "abc"), filepath.Join(home, "hub", "models--a--b", "blobs")
	testfile.Write(t, blob, bytes.Repeat([]byte("weights"), 10_000))
	testfile.Write(t, filepath.Join(own, "config"), []byte("{}"))
	testfile.Write(t, filepath.Join(home, "pupil", "hub", "models--a--b", "main.json"), []byte("{}"))
	if err := os.Symlink(blob, filepath.Join(own, "weights")); err != nil {
		t.Fatal(err)
	}
	if items, freed := free(t, home, 0); freed != 0 || len(items) != 1 || items[0].Bytes < 70_000 || !items[0].Linked {
		t.Errorf("%d bytes were freed of %+v", freed, items)
	}
}
