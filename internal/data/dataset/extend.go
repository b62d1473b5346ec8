package dataset

import (
	"context"
	"fmt"
	"math"
	"net/url"
	"path/filepath"
	"slices"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/storage"
)

// reuse starts an empty Writer with those shards of a dataset whose entries are all among some images, and returns the other images.
func (w *Writer) reuse(ctx context.Context, base *Dataset, images []Image) ([]Image, error) {
	type key struct {
		name, sum, target, group string
		label                    int
	}
	keyOf := func(e entry) key { return key{e.Name, e.Sum, string(e.Target), e.Group, e.Label} }
	numbers := make(map[key]int, len(images))
	for i, m := range images {
		if name, err := w.entryName(m.Name, m.Label); err == nil {
			numbers[key{name, m.stamp(), m.Target, m.Group, m.Label}] = i
		}
	}
	changed := func(e entry) bool { _, same := numbers[keyOf(e)]; return !same }
	reused := make([]bool, len(images))
	for shard, info := range base.manifest.Shards {
		l, err := base.indexes.get(ctx, shard, false)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(l.entries, changed) {
			continue
		}
		if err := w.adopt(ctx, base, info); err != nil {
			return nil, fmt.Errorf("reuse %s of %s: %w", info.Name, base.bucket.URL(), err)
		}
		for _, e := range l.entries {
			w.names[keyOfName(e.Name)], reused[numbers[keyOf(e)]] = true, true
		}
	}
	var rest []Image
	for i, m := range images {
		if !reused[i] {
			rest = append(rest, m)
		}
	}
	return rest, nil
}

// adopt appends a shard of another dataset.
func (w *Writer) adopt(ctx context.Context, base *Dataset, theirs ShardInfo) error {
	own := theirs
	own.Name = w.nextShard()
	for _, keys := range [][2]string{{theirs.Name, own.Name}, {theirs.Index(), own.Index()}} {
		if link(base.bucket, keys[0], w.bucket, keys[1]) {
			continue
		}
		data, err := storage.ReadAll(ctx, base.bucket, keys[0], max(theirs.Size, maxIndex))
		if err != nil {
			return err
		}
		if err := storage.WriteAll(ctx, w.bucket, keys[1], data); err != nil {
			return err
		}
	}
	w.manifest.Shards, w.manifest.Count = append(w.manifest.Shards, own), w.manifest.Count+own.Count
	w.base, w.reused = &base.manifest, w.manifest.Count
	return nil
}

// link makes a hard link, and reports whether it could. Shards never change, so datasets can share them.
func link(from storage.Bucket, fromKey string, to storage.Bucket, toKey string) bool {
	file := func(b storage.Bucket, key string) string {
		if u, err := url.Parse(b.URL()); err == nil && u.Scheme == "file" {
			return filepath.Join(system.FilePath(u.Path), key)
		}
		return ""
	}
	old, made := file(from, fromKey), file(to, toKey)
	return old != "" && made != "" && disk.MkdirAll(filepath.Dir(made), 0o755) == nil && disk.Link(old, made) == nil
}

// estimate returns statistics with the manifest's mean and deviation, for so many pixels.
func (m *Manifest) estimate(pixels uint64) statistics {
	s := statistics{Coloured: m.Channels == 3, Differs: m.Decoding == interpolated, Pixels: pixels}
	for c := range s.Sum {
		mean, std := 255*m.Mean[c%m.Channels], 255*m.Std[c%m.Channels]
		s.Sum[c] = uint64(math.Round(mean * float64(pixels)))
		s.Squares[c] = uint64(math.Round((float64(mean*mean) + float64(std*std)) * float64(pixels)))
	}
	return s
}

// countReused adds the reused images to the statistics without decoding them. They are taken to be typical of their dataset, and as large as the others.
func (w *Writer) countReused() {
	each := uint64(1 << 16)
	if packed := w.manifest.Count - w.reused; packed > 0 {
		each = w.stats.Pixels / uint64(packed)
	}
	w.stats.merge(w.base.estimate(each * uint64(w.reused)))
}
