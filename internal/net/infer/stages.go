package infer

import (
	"math/bits"
	"slices"

	"pupil/internal/net/graph"
)

// stage is a run of layers that a few images go through together. The first layers of a network have large maps and few
// weights: a few images at a time stay in the caches. The last have small maps and many weights, which are read once for
// all images.
type stage struct {
	ops    []graph.Op
	from   int // the value that it needs
	images int // that go through it at once
}

// What an inference takes for the size of caches, in bytes. Both are measured: of activations, what layers may read and
// write of a chunk of images, and of weights, what may be read again for each image.
const (
	chunkActivations = 3 << 20
	chunkWeights     = 1 << 19
)

// stages cuts an inference of a batch into stages, each of as many images as the one before it or more, the last one of
// the whole batch. What they compute of an image does not depend on it.
func (f *Frozen) stages(wanted []int, batch int) []stage {
	list := f.net.Fuse(wanted...).Ops
	return f.stagesAt(f.cuts(list, wanted), list, batch)
}

// stagesAt is stages of layers that may be cut in some places.
func (f *Frozen) stagesAt(cuts []int, list []graph.Op, batch int) []stage {
	end, images := len(list), batch
	stages := []stage{{images: batch}}
	for _, begin := range slices.Backward(cuts) {
		first := &stages[0]
		images = min(images, f.chunk(list[begin:end]))
		if end == len(list) {
			images = batch
		}
		if images < first.images {
			stages = slices.Insert(stages, 0, stage{images: images})
			first = &stages[0]
		}
		first.ops = list[begin : end+len(first.ops)]
		first.from = 0
		if begin > 0 {
			first.from = list[begin-1].Out
		}
		end = begin
	}
	return stages
}

// apart bounds the weights that a thread reads by itself for each of its images, in bytes, as measured.
const apart = 8 << 20

// divided are the layers that threads compute each for some of the images of a batch, and the stage that follows, which has so many
// weights that the threads had better read them once, together. Without a stage all layers are that last one's.
func (f *Frozen) divided(wanted []int, batch, threads int) (cuts []int, first []graph.Op, last stage) {
	list := f.net.Fuse(wanted...).Ops
	cuts = f.cuts(list, wanted)
	end := 0 // of cuts
	for k, cut := range cuts {
		if f.weightBytes(list[:cut]) <= apart*(batch/threads) {
			end = k
		}
	}
	cut := cuts[end]
	last = stage{ops: list[cut:], images: batch}
	if cut > 0 {
		last.from = list[cut-1].Out
	}
	return cuts[:end], list[:cut], last
}

// cuts are the places in the list where nothing is needed but what the layer before has made: 0, where that is the
// images, and others.
func (f *Frozen) cuts(list []graph.Op, wanted []int) (cuts []int) {
	if f.net.Fixed != nil { // a transformer's kernels divide the batch among caches and threads themselves
		return []int{0}
	}
	last := make([]int, len(f.net.Values)) // place of the last reader
	for i, o := range list {
		for _, v := range o.In {
			last[v] = i
		}
	}
	for _, v := range wanted {
		last[v] = len(list)
	}
	cuts = []int{0}
	needed := last[0] // by this layer at the latest: all that the layers before have made
	for i, o := range list {
		if needed <= i && last[o.Out] < len(list) && i+1 < len(list) {
			cuts = append(cuts, i+1)
		}
		needed = max(needed, last[o.Out])
	}
	return cuts
}

// chunk is how many images should go through some layers at once, a power of two.
func (f *Frozen) chunk(layers []graph.Op) int {
	activations := 0
	for _, o := range layers {
		size := f.net.Values[o.Out].Len()
		for _, v := range o.In {
			size += f.net.Values[v].Len()
		}
		activations = max(activations, 4*size)
	}
	images := max(chunkActivations/activations, f.weightBytes(layers)/chunkWeights, 1)
	return 1 << (bits.Len(uint(images)) - 1)
}
