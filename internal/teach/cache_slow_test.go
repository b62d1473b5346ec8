//go:build slow && !race

package teach_test

import (
	"path/filepath"
	"testing"

	"pupil/internal/learn/featurecache"
	"pupil/internal/teach"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
)

// costly replaces the teacher by one whose features are worth caching.
func (o orchard) costly(t *testing.T, seed uint64) orchard {
	return orchard{o.folder, teststudent.WriteCostly(t, filepath.Join(o.folder, "teacher"), seed)}
}

func TestExtractComputesNothingTwice(t *testing.T) {
	few := teststudent.Series(0, 2, fruit...)
	o, other := newOrchard(t, few).costly(t, 1), newOrchard(t, few).costly(t, 2)
	for name, c := range map[string]teach.ExtractConfig{
		"store": {Threads: 1, Store: mem.New()},
		"cache": {Threads: 1, Cache: featurecache.New(t.TempDir(), 1<<30)},
	} {
		for _, want := range []int{0, 6} {
			j := o.open(t, nil)
			s, err := teach.Extract(t.Context(), j, c)
			check(t, err)
			if seen := o.seen(t, j, s); s.Cached != want || len(seen) != 6 {
				t.Errorf("the %s has %d of %d images; want %d", name, s.Cached, len(seen), want)
			}
		}
		j := other.open(t, nil)
		s, err := teach.Extract(t.Context(), j, c)
		check(t, err)
		if other.seen(t, j, s); s.Cached != 0 {
			t.Errorf("another teacher takes %d images from the %s", s.Cached, name)
		}
	}
}

func TestShareFeaturesCopiesOnlyWhatIsCached(t *testing.T) {
	o := newOrchard(t, teststudent.Series(0, 2, fruit...), teststudent.Series(10, 2, "?=lime")).costly(t, 1)
	cache, store := featurecache.New(t.TempDir(), 1<<30), mem.New()
	share := func(want int) {
		t.Helper()
		if n, err := teach.ShareFeatures(t.Context(), o.open(t, nil), cache, store, func(int, int) {}); err != nil || n != want {
			t.Errorf("%d features were copied, error %v; want %d", n, err, want)
		}
	}
	share(0)
	_, err := teach.Try(t.Context(), o.open(t, nil, "head: {fit: true}"), teach.ExtractConfig{Threads: 1, Cache: cache})
	check(t, err)
	share(6)
	share(0)
	j := o.open(t, nil)
	s, err := teach.Extract(t.Context(), j, teach.ExtractConfig{Threads: 1, Store: store})
	check(t, err)
	if o.seen(t, j, s); s.Cached != 6 {
		t.Errorf("a worker without a cache finds %d images in the store", s.Cached)
	}
}
