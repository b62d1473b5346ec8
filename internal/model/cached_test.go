package model_test

import (
	"fmt"
	"math"
	"os"
	"reflect"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/data/images"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// costly is an untrained network of few weights, and just enough multiply-adds for the cache.
func costly(t *testing.T, cache *featurecache.Cache, change func(*nn.ModelConfig)) *model.Model {
	t.Helper()
	c := nn.ModelConfig{Architecture: "resnet18_cifar", Width: 0.25, Outputs: 7, Size: 176, Channels: 3, Projection: 5}
	if change != nil {
		change(&c)
	}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 3)
	m, err := model.NewModel(n, s, c)
	if err != nil {
		t.Fatal(err)
	}
	m.Digest, m.Cache = "digest", cache
	return m
}

// streamed are the results of the images with some seeds, and which of them were cache hits.
func streamed(t *testing.T, m *model.Model, seeds ...uint64) (results []model.Result, hits []bool) {
	t.Helper()
	var items []images.Item
	for _, seed := range seeds {
		items = append(items, images.Of(fmt.Sprint(seed), -1, picture(t, seed, 30, 20)))
	}
	if err := m.Stream(t.Context(), images.FromItems(nil, items...), model.StreamConfig{Batch: 3}, func(r model.Result) error {
		hits, r.Cached = append(hits, r.Cached), false
		results = append(results, r)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return results, hits
}

func TestCacheComputesOnlyWhatIsNew(t *testing.T) {
	t.Parallel()
	for _, outputs := range []int{7, 0} {
		cache := featurecache.New(t.TempDir(), 1e9)
		change := func(c *nn.ModelConfig) { c.Outputs = outputs }
		want, _ := streamed(t, costly(t, nil, change), 1, 2, 3)
		streamed(t, costly(t, cache, change), 2)
		got, hits := streamed(t, costly(t, cache, change), 1, 2, 3)
		if !reflect.DeepEqual(got, want) || fmt.Sprint(hits) != "[false true false]" {
			t.Errorf("%d outputs: hits %v, results equal: %v", outputs, hits, reflect.DeepEqual(got, want))
		}
		m := costly(t, cache, change)
		m.State = &graph.State{} // which cannot be frozen
		if got, _ := streamed(t, m, 1, 2, 3); !reflect.DeepEqual(got, want) {
			t.Errorf("%d outputs: hits alone give other results", outputs)
		}
	}
}

// TestCacheAcrossDecodings: an image of a folder is found again in a packed dataset, unless its decoding gives other pixels.
func TestCacheAcrossDecodings(t *testing.T) {
	t.Parallel()
	webp := testfile.Read(t, "../../augment/testdata/lossy.webp")
	for _, order := range [][2]augment.Decoding{{augment.Interpolated, augment.Repeated}, {augment.Repeated, augment.Interpolated}} {
		m, hits := costly(t, featurecache.New(t.TempDir(), 1e9), nil), ""
		for _, by := range []augment.Decoding{order[0], order[1], order[0]} {
			items := []images.Item{images.Of("png", -1, picture(t, 1, 30, 20)), images.Of("webp", -1, webp)}
			items[0].Decoding, items[1].Decoding = by, by
			if err := m.Stream(t.Context(), images.FromItems(nil, items...), model.StreamConfig{}, func(r model.Result) error {
				hits += fmt.Sprint(r.Cached, " ")
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		if hits != "false false true false true true " {
			t.Errorf("decodings %v: hits %s", order, hits)
		}
	}
}

func TestCacheLeavesOut(t *testing.T) {
	folder := t.TempDir()
	cache := featurecache.New(folder, 1e9)
	cheap, nameless, plain := costly(t, cache, func(c *nn.ModelConfig) { c.Size = 64 }), costly(t, cache, nil), costly(t, cache, nil)
	nameless.Digest = ""
	viewed, err := plain.With(plain.View())
	if err != nil {
		t.Fatal(err)
	}
	for what, m := range map[string]*model.Model{"a cheap network": cheap, "no digest": nameless, "another view": viewed} {
		streamed(t, m, 1)
		if found, err := os.ReadDir(folder); err != nil || len(found) > 0 {
			t.Fatalf("%s: the cache has %v, %v", what, found, err)
		}
	}
}

func TestMapsAreTheSameFromTheCache(t *testing.T) {
	t.Parallel()
	m := costly(t, featurecache.New(t.TempDir(), 1e9), nil)
	set := images.FromItems(nil, images.Of("a.png", -1, testscene.View{Side: 64}.PNG(t)))
	var results []model.Result
	for _, maps := range []bool{false, true, true} {
		err := m.Stream(t.Context(), set, model.StreamConfig{Maps: maps}, func(r model.Result) error {
			results = append(results, r)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	pooled, computed, cached := results[0].Pooled, results[1], results[2]
	if computed.Cached || !cached.Cached || !slices.Equal(computed.Map, cached.Map) {
		t.Errorf("the maps differ, or cached is %t and then %t", computed.Cached, cached.Cached)
	}
	mean := make([]float64, len(pooled))
	for i, v := range computed.Map {
		mean[i%len(mean)] += float64(v) * float64(len(mean)) / float64(len(computed.Map))
	}
	for c, want := range pooled {
		if math.Abs(mean[c]-float64(want)) > 1e-3*float64(want)+1e-6 {
			t.Fatalf("channel %d of the map has the mean %v, but is pooled to %v", c, mean[c], want)
		}
	}
}
