package teachercache_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/storage/diskcache"
	"pupil/worker/feed"
	"pupil/worker/teachercache"
)

// TestImages: what was stored comes back, and nothing else does: not that of others, nor what is damaged, cut off or was never written.
func TestImages(t *testing.T) {
	folder := t.TempDir()
	disk := diskcache.New(folder, 1<<20, nil)
	open := func(seed uint64) *teachercache.Images {
		c, err := teachercache.NewImages(disk, teachercache.Identity{Seed: seed, Batch: int(seed)}, teachercache.Shape{Pooled: 2, Logits: 1})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	c, other := open(1), open(2)
	of := func(image, epoch int) feed.Outputs {
		return feed.Outputs{Pooled: []float32{float32(image), float32(epoch)}, Logits: []float32{0}}
	}
	images := []int{0, 3, 255, 256, 70000}
	for _, i := range images {
		c.Store(t.Context(), i, 1, of(i, 1))
	}
	c.Store(t.Context(), 4, 1, feed.Outputs{Pooled: []float32{1}}) // another shape
	for _, i := range images {
		if o, ok := c.Load(i, 1); !ok || !slices.Equal(o.Pooled, of(i, 1).Pooled) || !slices.Equal(o.Logits, []float32{0}) {
			t.Errorf("image %d: %v, %v", i, o, ok)
		}
		if _, ok := c.Load(i, 0); ok {
			t.Errorf("image %d is known in another epoch", i)
		}
		if _, ok := other.Load(i, 1); ok {
			t.Errorf("image %d is known to another job", i)
		}
	}
	for _, i := range []int{1, 2, 4, 254, 300} {
		if _, ok := c.Load(i, 1); ok {
			t.Errorf("image %d was never stored", i)
		}
	}
	files, err := filepath.Glob(filepath.Join(folder, "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		data, err := os.ReadFile(f)
		if err != nil || len(data) == 0 {
			continue // the lock
		}
		data[len(data)-9] ^= 1
		testfile.Write(t, f, data[:len(data)-1])
	}
	for _, i := range []int{255, 256, 70000} { // each the last of its piece
		if _, ok := c.Load(i, 1); ok {
			t.Errorf("image %d is known after damage", i)
		}
		c.Store(t.Context(), i, 1, of(i, 1))
		if _, ok := c.Load(i, 1); !ok {
			t.Errorf("image %d cannot be stored again", i)
		}
	}
}

// TestSmallCache: with room for half of the outputs, nearly half are found in each later round, also where another job had filled the folder.
func TestSmallCache(t *testing.T) {
	const images, epochs, values = 100, 4, 1000 // a view takes about a block of the disk
	shape, outputs := teachercache.Shape{Images: 1, Pooled: values}, feed.Outputs{Pooled: make([]float32, values)}
	for name, open := range map[string]func(*diskcache.Cache, teachercache.Identity) (feed.ImageCache, error){
		"views": func(d *diskcache.Cache, id teachercache.Identity) (feed.ImageCache, error) {
			return teachercache.NewImages(d, id, shape)
		},
		"batches": func(d *diskcache.Cache, id teachercache.Identity) (feed.ImageCache, error) {
			return teachercache.New(d, id, shape)
		},
	} {
		folder := t.TempDir()
		round := func(seed uint64, room int64) (found int64) {
			c, err := open(diskcache.New(folder, room*4096, nil), teachercache.Identity{Seed: seed})
			if err != nil {
				t.Fatal(err)
			}
			for i := range images * epochs {
				if _, ok := c.Load(i%images, i/images); ok {
					found++
				} else {
					c.Store(t.Context(), i%images, i/images, outputs)
				}
			}
			return found
		}
		const half = images * epochs / 2
		for seed := range uint64(2) {
			round(seed, half)
			for range 2 {
				if found := round(seed, half); found < half*3/4 || found > half {
					t.Errorf("%s, job %d: %d found with room for %d", name, seed, found, half)
				}
			}
		}
		round(1, half/2)
		if found := round(1, half/2); found > half*6/10 {
			t.Errorf("%s: %d found after the limit was lowered to %d", name, found, half/2)
		}
	}
}
