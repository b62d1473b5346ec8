package weights

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/diskcache"
)

// counted counts the reads of a bucket.
type counted struct {
	storage.Bucket
	gets atomic.Int64
}

func (c *counted) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	c.gets.Add(1)
	return c.Bucket.Get(ctx, key, offset, length)
}

func TestWeightsLandOnce(t *testing.T) {
	const file, size = "model.safetensors", 1000
	remote, folder := t.TempDir(), t.TempDir()
	store := &counted{Bucket: testbucket.Folder(t, remote)}
	publish := func(version byte, size int) []byte {
		data := bytes.Repeat([]byte{version}, size)
		testfile.Write(t, filepath.Join(remote, file), data)
		if err := os.Chtimes(filepath.Join(remote, file), time.Time{}, time.Unix(int64(version), 0)); err != nil {
			t.Fatal(err)
		}
		return data
	}
	// read is a worker that starts. It returns the file that it would map, if any.
	read := func(want []byte) (path string) {
		m := &Model{Folder: store, File: file}
		err := m.throughCache(t.Context(), diskcache.New(folder, 3*size, nil), map[string]string{})
		if got, e := storage.ReadAll(t.Context(), m.Folder, file, 9*size); err != nil || e != nil || !bytes.Equal(got, want) {
			t.Errorf("other weights were read: %v, %v", err, e)
		}
		if c, ok := m.Folder.(*cached); ok {
			path, _, _ = c.LocalFile(t.Context(), file)
		}
		return path
	}
	expect := func(when string, downloads int64) {
		t.Helper()
		if got := store.gets.Swap(0); got != downloads {
			t.Errorf("%s: %d downloads, want %d", when, got, downloads)
		}
	}

	data := publish(1, size)
	var workers sync.WaitGroup
	var paths [4]string
	for i := range paths {
		workers.Go(func() { paths[i] = read(data) })
	}
	workers.Wait()
	if expect("four workers", 1); paths[0] == "" || paths != [4]string{paths[0], paths[0], paths[0], paths[0]} {
		t.Fatalf("they map %q", paths)
	}
	testfile.Write(t, paths[0], make([]byte, size))
	read(data)
	expect("damaged", 1)
	for version := range byte(5) {
		read(publish(2+version, size))
		expect("replaced", 1)
	}
	if kept, _ := filepath.Glob(filepath.Join(folder, "weights-[^o]*")); len(kept) > 2 {
		t.Errorf("the cache has outgrown its limit: %q", kept)
	}
	if read(publish(9, 4*size)) != "" {
		t.Error("weights larger than the cache lie in it")
	}
	expect("too large", 1)
	folder = filepath.Join(remote, file, "below a file")
	read(publish(10, size))
	expect("no cache", 1)
}
