package evaluate

import (
	"context"
	"errors"

	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/learn/stored"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/task"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// This file lets an evaluation compute a dense student's map of an image only once, on any of the run's workers.

// keptValues bounds the maps that an evaluation keeps. That is enough for a thousand images with boxes of a few classes.
const keptValues = 16 << 20

// mapsFolder holds a student's maps, in one table for each worker.
func (s *Shares) mapsFolder(network *nn.Network, weights *graph.State) (storage.Bucket, error) {
	network, weights, err := nn.Saved(network, weights)
	if err != nil {
		return nil, err
	}
	digest, err := safetensors.Digest(network.Export(weights))
	return storage.Prefix(s.Bucket, "maps-"+digest), err
}

// computeMaps stores the maps of some lanes' held-out images, as far as these lanes' part of keptValues goes.
func (e *evaluation) computeMaps(ctx context.Context, weights *graph.State, lanes []int) error {
	m, err := model.NewModel(e.job.Student, weights, e.job.StudentConfig)
	if err != nil {
		return err
	}
	own, full := model.NewMapCache(keptValues/e.job.Spec.Lanes*len(lanes), func(bool) {}), errors.New("the share is full")
	for _, d := range []*dataset.Dataset{e.test, e.validation} {
		if d == nil {
			continue
		}
		numbers, err := d.Spread(ctx, 0)
		if err != nil {
			return err
		}
		c := model.StreamConfig{Dense: true, SkipBroken: true, Threads: e.Threads}
		err = m.Stream(ctx, images.FromNumbers(d, e.ofLanes(numbers, lanes)), c, func(r model.Result) error {
			if r.Broken == nil && !own.Put(model.ShareKey(r.Sum, d.Decoding()), *r.Dense) {
				return full
			}
			return nil
		})
		if err != nil && !errors.Is(err, full) {
			return err
		}
	}
	folder, err := e.Shares.mapsFolder(m.Network, weights)
	if err != nil {
		return err
	}
	return stored.WriteTable(ctx, folder, own.All())
}

// mapsOf returns a cache with the maps that the workers have computed for a student. s may be nil. What cannot be read counts as missing.
func (s *Shares) mapsOf(ctx context.Context, m *model.Model) *model.MapCache {
	const largest = 10 * keptValues // bytes
	c := model.NewMapCache(keptValues, s.count)
	if s == nil {
		return c
	}
	if folder, err := s.mapsFolder(m.Network, m.State); err == nil {
		for key, found := range stored.ReadTables[task.Map](ctx, folder, largest) {
			c.Put(key, found)
		}
	}
	return c
}
