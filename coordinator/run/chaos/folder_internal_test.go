package chaos

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"pupil/internal/tools/testbucket"
	"pupil/storage"
)

// TestFolder strikes the folder that a real bucket writes to. What was there stays readable, and all is well again when the
// fault is over.
func TestFolder(t *testing.T) {
	path := filepath.Join(t.TempDir(), "runs")
	b, err := openFolder(path, true)
	if os.Geteuid() == 0 && !canFillFolder(Fail) { // a container without the right to mount
		if err == nil {
			t.Error("a bucket that cannot be struck was opened for it")
		}
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := b.close(); err != nil {
			t.Error(err)
		}
	}()
	files := testbucket.Folder(t, path)
	write := func(key string) error { return storage.WriteAll(t.Context(), files, key, make([]byte, 10_000)) }
	if err := write("run/before"); err != nil {
		t.Fatal(err)
	}
	for _, k := range []Kind{Fail, Full} {
		if k == Full && os.Geteuid() != 0 {
			if err := b.inject(t.Context(), k); err == nil {
				t.Error("who is not root has filled the file system")
			}
			continue
		}
		if err := b.inject(t.Context(), k); err != nil {
			t.Fatal(err)
		}
		if err := write("run/while"); err == nil {
			t.Errorf("%s: a write succeeds", k)
		}
		if data, err := storage.ReadAll(t.Context(), files, "run/before", 1<<20); err != nil || len(data) != 10_000 {
			t.Errorf("%s: what was there is read as %d bytes, %v", k, len(data), err)
		}
		if err := b.restore(k); err != nil {
			t.Fatal(err)
		}
		if err := write("run/after"); err != nil {
			t.Errorf("after %s: %v", k, err)
		}
	}
}

// TestFaultsEndTogether: the folder can be written again when all its faults are fixed at the same moment.
func TestFaultsEndTogether(t *testing.T) {
	var kinds []Kind
	for _, k := range []Kind{Full, Fail} {
		if canFillFolder(k) {
			kinds = append(kinds, k)
		}
	}
	b, err := openFolder(t.TempDir(), len(kinds) > 0)
	defer b.close()
	if err != nil {
		t.Fatal(err)
	}
	for round := range 20 {
		for _, k := range kinds {
			if err := b.inject(t.Context(), k); err != nil {
				t.Fatal(err)
			}
		}
		var mends sync.WaitGroup
		for _, k := range kinds {
			mends.Go(func() {
				if err := b.restore(k); err != nil {
					t.Error(err)
				}
			})
		}
		mends.Wait()
		if err := os.WriteFile(filepath.Join(b.path, "file"), make([]byte, (round+1)<<16), 0o644); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
	}
}
