package student

import (
	"bytes"
	"context"
	"encoding/gob"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/version"
	"pupil/internal/task/detector"
	"pupil/storage"
	"pupil/storage/dataset"
)

// A detector's patches take 0.6 MB for each image, and its candidate boxes a few kB. So each shard also stores its candidates, and the worker that gathers
// reads the patches only of images that have none.

// candidatesFolder is in a run's storage until its answers are.
const candidatesFolder = "candidates"

// candidateStore holds the candidates of one fit of the words. A file's name is its checksum.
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
	unseen := func(image int) bool { return !x.has(image) }
	if numbers = slices.DeleteFunc(slices.Clone(numbers), unseen); len(numbers) == 0 {
		return nil
	}
	if x.heap == nil {
		annotated := slices.DeleteFunc(slices.Clone(x.distinct), func(image int) bool { return x.labels[image] < 0 })
		if err := x.ensure(ctx, nthChunk(annotated, shard, each)); err != nil || slices.ContainsFunc(annotated, unseen) {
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
	var file bytes.Buffer
	if err := gob.NewEncoder(&file).Encode(found); err != nil {
		return err
	}
	return storage.WriteAll(ctx, x.candidates, dataset.Sum(file.Bytes()), file.Bytes())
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
	all, room := map[uint64]detector.Candidates{}, int64(512<<20)
	if !x.sharesCandidates() {
		return all
	}
	folder := x.candidateStore(corrections)
	files, _ := folder.List(ctx, "")
	for _, file := range files {
		if room -= file.Size; room < 0 {
			break
		}
		var some map[uint64]detector.Candidates
		data, err := storage.ReadAll(ctx, folder, file.Key, file.Size)
		if err == nil && dataset.Sum(data) == file.Key && gob.NewDecoder(bytes.NewReader(data)).Decode(&some) == nil {
			maps.Copy(all, some)
		}
	}
	return all
}

// dropCandidates deletes them. Any that are left go with the run.
func (x *Extractor) dropCandidates(ctx context.Context) {
	if !x.sharesCandidates() {
		return
	}
	files, err := x.job.Run().List(ctx, candidatesFolder+"/")
	for ; err == nil && len(files) > 0; files = files[1:] {
		err = x.job.Run().Delete(ctx, files[0].Key)
	}
}
