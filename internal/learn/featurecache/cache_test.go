package featurecache_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"pupil/internal/base/disk"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/tools/testfile"
)

// fill puts the vectors of the inputs from to to-1, as one command would. It returns how many of them were there already.
func fill(t *testing.T, c *featurecache.Cache, l feature.Layout, from, to int) (hits int) {
	v := c.Open(t.Context(), "model", l)
	defer v.Flush(t.Context())
	for i := from; i < to; i++ {
		input, want := fmt.Append(nil, i), slices.Repeat([]float32{float32(i) / 3}, l.Width)
		l.Round(want)
		switch got, found := v.Get(t.Context(), input); {
		case !found:
			v.Put(t.Context(), input, want)
		case slices.Equal(got, want):
			hits++
		default:
			t.Errorf("input %d has %v", i, got[0])
		}
	}
	return hits
}

var pooled, patches = feature.Layout{Width: 100}, feature.Layout{Width: 10000, Half: true}

func entries(t *testing.T, folder string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(folder, "*", "*.f??"))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestDamagedPacksAreMisses(t *testing.T) {
	folder := t.TempDir()
	c := featurecache.New(folder, 1e9)
	fill(t, c, pooled, 0, 1)
	file := entries(t, folder)[0]
	data := testfile.Read(t, file)
	data[20] ^= 1
	testfile.Write(t, file, data)
	if fill(t, c, pooled, 0, 1) != 0 || fill(t, c, pooled, 0, 2) != 1 || c.Warning() != "" {
		t.Errorf("the damaged pack is used, or not replaced; warning %q", c.Warning())
	}
}

func TestDiskFaultsAreMisses(t *testing.T) {
	for _, failing := range []string{"mkdir", "open"} {
		folder := t.TempDir()
		end := disk.Inject(folder, func(op, _ string) error {
			if op == failing {
				return syscall.ENOSPC
			}
			return nil
		})
		c := featurecache.New(filepath.Join(folder, "features"), 1e9)
		fill(t, c, pooled, 0, 1)
		end()
		if hits := fill(t, featurecache.New(filepath.Join(folder, "features"), 1e9), pooled, 0, 1); hits > 0 || !strings.Contains(c.Warning(), folder) {
			t.Errorf("%s fails: %d hits, warning %q", failing, hits, c.Warning())
		}
	}
}

// The caches share nothing but the folder, as processes do.
func TestLimitHoldsAndMapsGoFirst(t *testing.T) {
	const limit = 1e6
	folder := t.TempDir()
	c := featurecache.New(folder, limit)
	fill(t, c, pooled, 0, 500)
	var group sync.WaitGroup
	for range 2 {
		group.Go(func() { fill(t, featurecache.New(folder, limit), patches, 0, 200) })
	}
	group.Wait()
	if bytes, _ := disk.Measure(folder); bytes > limit || bytes < limit/2 {
		t.Errorf("the cache takes %d bytes", bytes)
	}
	if fill(t, c, pooled, 0, 500) != 500 || fill(t, c, patches, 199, 200) != 1 {
		t.Error("pooled features or the newest map are gone")
	}
}

func TestManyShortCommandsLeaveFewFiles(t *testing.T) {
	folder := t.TempDir()
	c := featurecache.New(folder, 1e9)
	for i := range 140 {
		fill(t, c, pooled, i, i+1)
	}
	if hits, files := fill(t, c, pooled, 0, 140), len(entries(t, folder)); hits != 140 || files > 64 {
		t.Errorf("%d hits in %d files", hits, files)
	}
}

func TestFromEnvironment(t *testing.T) {
	home, moved := t.TempDir(), t.TempDir()
	for _, c := range []struct {
		home, folder, size string
		on, refused        bool
	}{
		{home: home, on: true}, {home: home, size: "0"}, {}, {folder: moved, size: "50MB", on: true}, {home: home, size: "much", refused: true},
	} {
		for _, name := range []string{"HOME", "XDG_CACHE_HOME", "LocalAppData"} {
			t.Setenv(name, c.home)
		}
		t.Setenv(featurecache.FolderVariable, c.folder)
		t.Setenv(featurecache.SizeVariable, c.size)
		cache, err := featurecache.FromEnvironment(os.Getenv)
		if (cache != nil) != c.on || (err != nil) != c.refused {
			t.Errorf("%+v: cache %v, %v", c, cache != nil, err)
		}
		fill(t, cache, pooled, 0, 1)
	}
	t.Setenv("HOME", home)
	base, _ := os.UserCacheDir()
	if usual := filepath.Join(base, "pupil", "features"); len(entries(t, usual)) != 1 || len(entries(t, moved)) != 1 {
		t.Errorf("entries %v and %v", entries(t, usual), entries(t, moved))
	}
}
