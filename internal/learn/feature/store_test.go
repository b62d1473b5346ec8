package feature_test

import (
	"slices"
	"testing"

	"pupil/internal/kernel"
	"pupil/internal/learn/feature"
	"pupil/internal/tools/testbucket"
	"pupil/storage"
	"pupil/storage/diskcache"
	"pupil/storage/mem"
)

func openStore(t *testing.T, b storage.Bucket, function string) *feature.Store {
	t.Helper()
	s, err := feature.NewStore(b, function, feature.Layout{Width: 2})
	if err == nil {
		err = s.Refresh(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func addPack(t *testing.T, s *feature.Store, keys ...uint64) {
	t.Helper()
	for _, key := range keys {
		s.Add(key, []float32{float32(key), -0.5})
	}
	if err := s.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// holds reports whether a store returns the vector of a key. A wrong one fails the test.
func holds(t *testing.T, s *feature.Store, key uint64) bool {
	t.Helper()
	got, found, err := s.Append(t.Context(), nil, key)
	if err != nil || found && !slices.Equal(got, []float32{float32(key), -0.5}) {
		t.Fatalf("key %d: %v, %v", key, got, err)
	}
	return found
}

func TestStoreIsShared(t *testing.T) {
	const packs = 100 // more than stay in memory
	b := mem.New()
	reader := openStore(t, b, "f")
	for key := range uint64(packs) {
		addPack(t, openStore(t, b, "f"), key, key+packs)
	}
	if reader.Has(0) || reader.Refresh(t.Context()) != nil {
		t.Fatal("it knows a key before a refresh, or cannot refresh")
	}
	for key := range uint64(2*packs + 1) {
		if want := key < 2*packs; holds(t, reader, key) != want || reader.Has(key) != want {
			t.Errorf("key %d: want %v", key, want)
		}
	}
	if openStore(t, b, "g").Has(0) {
		t.Error("another function finds the vectors")
	}
	class := kernel.Class()
	if err := kernel.Select("generic"); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = kernel.Select("auto") }()
	if openStore(t, b, "f").Has(0) != (class == "generic") {
		t.Error("another class of kernels finds the vectors")
	}
}

// No flipped byte and no cut gives a wrong vector, hides another pack's, or keeps the pack from being written again.
func TestStoreWithDamage(t *testing.T) {
	const size = 2 * (8 + 2*4)
	for damage := range 2 * size {
		b := mem.New()
		addPack(t, openStore(t, b, "f"), 1, 2)
		objects, err := b.List(t.Context(), "")
		if err != nil {
			t.Fatal(err)
		}
		data, err := storage.ReadSized(t.Context(), b, objects[0].Key, size)
		if err != nil {
			t.Fatal(err)
		}
		if damage < size {
			data[damage] ^= 0x40
		} else {
			data = data[:damage-size]
		}
		testbucket.Write(t, b, objects[0].Key, data)
		addPack(t, openStore(t, b, "f"), 3)
		s := openStore(t, b, "f")
		if holds(t, s, 1) || holds(t, s, 2) || s.Has(1) || !holds(t, s, 3) {
			t.Fatalf("damage %d: the damaged pack is used, or the other is not", damage)
		}
		if addPack(t, s, 1, 2); !holds(t, s, 1) || !holds(t, openStore(t, b, "f"), 2) {
			t.Fatalf("damage %d: it is not replaced", damage)
		}
	}
}

// In any order, a remote store gives the right vectors. With a disk to keep them on, it needs the bucket only once.
func TestScatter(t *testing.T) {
	const packs = 20
	for _, disk := range []*diskcache.Cache{nil, diskcache.New(t.TempDir(), 1<<20, nil)} {
		b := mem.New()
		for key := range uint64(packs) {
			addPack(t, openStore(t, b, "f"), key, key+packs)
		}
		s := openStore(t, b, "f")
		s.Scatter(disk)
		for key := range uint64(2 * packs) {
			if key == packs && disk != nil {
				objects, _ := b.List(t.Context(), "")
				for _, o := range objects {
					testbucket.Write(t, b, o.Key, nil)
				}
			}
			if !holds(t, s, key) {
				t.Fatalf("with a disk (%t), key %d is missing", disk != nil, key)
			}
		}
	}
}

// A store with maps shares the first part of its vectors with one that has none, but lacks a key until it has the map too.
func TestStoreWithCells(t *testing.T) {
	b := mem.New()
	addPack(t, openStore(t, b, "f"), 1)
	s, err := feature.NewStore(b, "f", feature.Layout{Width: 2, Cells: 3})
	if err != nil || s.Refresh(t.Context()) != nil || s.Has(1) || !holds(t, s, 1) {
		t.Fatalf("a vector without its map: %v", err)
	}
	if s.Add(2, []float32{2, -0.5, 0.25, 1, 1.0001}); s.Flush(t.Context()) != nil || !s.Has(2) || !holds(t, openStore(t, b, "f"), 2) {
		t.Fatal("a vector with its map was not stored for both")
	}
	if cells, _, err := s.Cells().Append(t.Context(), nil, 2); err != nil || !slices.Equal(cells, []float32{0.25, 1, 1}) {
		t.Errorf("the map is %v: %v", cells, err)
	}
}
