package teach

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/version"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/stored"
	"pupil/internal/task/detector"
	"pupil/storage"
)

// A detector's patches take 0.6 MB for each image, and its candidate boxes a few kB. So each shard also stores its candidates, and the worker that gathers
// reads the patches only of images that have none.

// candidatesFolder is in a run's storage until its answers are.
const candidatesFolder = "candidates"

// candidateStore holds the candidates of one fit of the words.
func (x *Extractor) candidateStore(corrections []float32) storage.Bucket {
	return storage.Prefix(x.job.Run(), candidatesFolder+"/"+dataset.Sum(fmt.Append(nil, answersIdentity(x.job), version.Numerics(), corrections)))
}

// sharesCandidates reports whether the job's shards store them. That pays only on a cluster, whose runs have a teacher.store.
func (x *Extractor) sharesCandidates() bool {
	t := x.job.Spec.Teacher
	return t.Head.Detect && !t.Head.Trained && t.Store != "" && x.store != nil && x.job.Run() != nil
}

// storeCandidates does so for a shard's images. The words must first be fitted to all annotated images, so the first shards store the patches
// of those instead.
func (x *Extractor) storeCandidates(ctx context.Context, shard int, numbers []int) error {
	const each = 16 // annotated images of a shard
	if numbers = x.seen(numbers); len(numbers) == 0 {
		return nil
	}
	if x.heap == nil {
		annotated := slices.DeleteFunc(slices.Clone(x.distinct), func(image int) bool { return x.labels[image] < 0 })
		if err := x.ensure(ctx, stored.Piece(annotated, shard, each)); err != nil || len(x.seen(annotated)) < len(annotated) {
			return err
		}
		s, err := x.newExtraction(ctx, 0)
		if err != nil {
			return err
		}
		finder, corrections, err := s.fitted(ctx)
		if err != nil {
			return err
		}
		x.heap, x.candidates = &detector.Heap{Finder: finder, Crops: x.job.Spec.Teacher.Head.Crops}, x.candidateStore(corrections)
	}
	found := map[uint64]detector.Candidates{}
	if err := x.addCandidates(ctx, found, x.heap, numbers); err != nil {
		return err
	}
	return stored.WriteTable(ctx, x.candidates, found)
}

// addCandidates finds those of some images in their patches, unless they are known. They go by the images' checksums.
func (x *Extractor) addCandidates(ctx context.Context, known map[uint64]detector.Candidates, heap *detector.Heap, numbers []int) error {
	missing := slices.DeleteFunc(slices.Clone(numbers), func(image int) bool {
		_, has := known[x.keys[image]]
		return has
	})
	return x.each(ctx, missing, func(image int, values []float32) error {
		known[x.keys[image]] = heap.Candidates(values)
		return nil
	})
}

// storedCandidates returns those that the shards have found, as far as memory allows. What cannot be read counts as missing.
func (x *Extractor) storedCandidates(ctx context.Context, corrections []float32) map[uint64]detector.Candidates {
	const room = 512 << 20 // bytes
	if !x.sharesCandidates() {
		return map[uint64]detector.Candidates{}
	}
	return maps.Collect(stored.ReadTables[detector.Candidates](ctx, x.candidateStore(corrections), room))
}
