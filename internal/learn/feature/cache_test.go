package feature_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"pupil/internal/base/disk"
	"pupil/internal/kernel"
	"pupil/internal/learn/feature"
	"pupil/internal/tools/testfile"
)

var cat = []byte("cat")

func entries(t testing.TB, folder string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(folder, "*", "*.piece"))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestVectorsBelongToFunctionAndInput(t *testing.T) {
	folder, want := t.TempDir(), []float32{1.5, math.SmallestNonzeroFloat32, -3}
	feature.New(folder, 1e9).Of("model", 3).Put(t.Context(), cat, want)
	c := feature.New(folder, 1e9)
	if got, ok := c.Of("model", 3).Get(cat); !ok || !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
	if _, ok := c.Of("model", 3).Get([]byte("dog")); ok {
		t.Error("a hit for another input")
	}
	for what, v := range map[string]*feature.Vectors{
		"another function": c.Of("other", 3), "another width": c.Of("model", 2), "no cache": (*feature.Cache)(nil).Of("model", 3),
	} {
		if _, ok := v.Get(cat); ok {
			t.Errorf("a hit with %s", what)
		}
	}
	name, class := kernel.Name(), kernel.Class()
	t.Cleanup(func() { _ = kernel.Select(name) })
	if err := kernel.Select("generic"); err != nil {
		t.Fatal(err)
	}
	if _, ok := c.Of("model", 3).Get(cat); ok != (class == "generic") {
		t.Errorf("stored with %s kernels, and with generic ones a hit is %v", class, ok)
	}
}

func TestDamagedEntriesAreMisses(t *testing.T) {
	folder, want := t.TempDir(), []float32{1, 2, 3}
	v := feature.New(folder, 1e9).Of("model", 3)
	v.Put(t.Context(), []byte("dog"), []float32{4, 5, 6})
	dog := entries(t, folder)[0]
	damaged := [][]byte{testfile.Read(t, dog)}
	os.Remove(dog)
	v.Put(t.Context(), cat, want)
	file := entries(t, folder)[0]
	intact := testfile.Read(t, file)
	for i := range 3*4 + 32 {
		flipped := slices.Clone(intact)
		flipped[i] ^= 1 << (i % 8)
		damaged = append(damaged, flipped, intact[:i])
	}
	for i, data := range damaged {
		testfile.Write(t, file, data)
		if got, ok := v.Get(cat); ok {
			t.Fatalf("damage %d gives %v", i, got)
		}
		v.Put(t.Context(), cat, want)
		if got, _ := v.Get(cat); !slices.Equal(got, want) {
			t.Fatalf("damage %d is not repaired: %v", i, got)
		}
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
		c := feature.New(filepath.Join(folder, "features"), 1e9)
		v := c.Of("model", 1000)
		v.Put(t.Context(), cat, make([]float32, 1000))
		end()
		if _, ok := v.Get(cat); ok || !strings.Contains(c.Warning(), folder) {
			t.Errorf("%s fails: hit %v, warning %q", failing, ok, c.Warning())
		}
	}
}

// TestLimitHoldsForSeveralUsers has caches that share nothing but the folder, as processes do.
func TestLimitHoldsForSeveralUsers(t *testing.T) {
	const room, users = 3 * 256, 2
	folder := t.TempDir()
	var group sync.WaitGroup
	for range users {
		group.Go(func() {
			v := feature.New(folder, room*4096).Of("model", 1)
			for i := range 2 * room {
				key := fmt.Append(nil, i)
				if got, ok := v.Get(key); !ok {
					v.Put(t.Context(), key, []float32{float32(i)})
				} else if got[0] != float32(i) {
					t.Errorf("input %d has %v", i, got)
				}
			}
		})
	}
	group.Wait()
	if n := len(entries(t, folder)); n < room/3 || n > room {
		t.Errorf("%d entries, and there is room for %d", n, room)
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
		t.Setenv(feature.FolderVariable, c.folder)
		t.Setenv(feature.SizeVariable, c.size)
		cache, err := feature.FromEnvironment(os.Getenv)
		if (cache != nil) != c.on || (err != nil) != c.refused {
			t.Errorf("%+v: cache %v, %v", c, cache != nil, err)
		}
		cache.Of("model", 1).Put(t.Context(), cat, []float32{1})
	}
	t.Setenv("HOME", home)
	base, _ := os.UserCacheDir()
	if usual := filepath.Join(base, "pupil", "features"); len(entries(t, usual)) != 1 || len(entries(t, moved)) != 1 {
		t.Errorf("entries %v and %v", entries(t, usual), entries(t, moved))
	}
}

// BenchmarkFull measures a cache with 100,000 vectors of DINOv2-small's width.
func BenchmarkFull(b *testing.B) {
	const full = 100_000
	folder, vector, n := b.TempDir(), make([]float32, 384), 0
	open := func() *feature.Vectors {
		return feature.New(folder, feature.DefaultSize).Of("model", len(vector))
	}
	put := func(v *feature.Vectors) {
		v.Put(b.Context(), fmt.Append(nil, n), vector)
		n++
	}
	v := open()
	for range full {
		put(v)
	}
	for _, c := range []struct {
		name string
		do   func(i int)
	}{
		{"hit", func(i int) { v.Get(fmt.Append(nil, i%full)) }},
		{"store", func(int) { put(v) }},
		{"first store of a process", func(int) { put(open()) }},
	} {
		b.Run(c.name, func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				c.do(i)
			}
		})
	}
}
