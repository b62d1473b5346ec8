package newjob

import (
	"cmp"
	"context"
	"errors"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/base/plural"
	"pupil/internal/data/partition"
	"pupil/storage/dataset"
)

// leastHeap is the number of unlabelled images that a teacher sees even if that takes it beyond its time.
const leastHeap = 500

// thin leaves out the unlabelled images for which the teacher has no time, if it takes so many minutes for each. The student then learns a varied part of
// the heap with the whole loss. That part has the images that the teacher has seen already, which are a random sample.
func (m *maker) thin(ctx context.Context, w *recipe.Requirements, look *wire.Look, each float64) error {
	const tolerated = 0.1 // of the minutes
	heap, minutes := m.result.Unlabelled, m.left()
	if w.Extractor() {
		heap = w.Pictures.Train
	}
	machines := m.speedup()
	if !m.Inclusive { // the run has minutes of its own
		minutes, machines = neededTeacher*m.Minutes, float64(max(1, m.Workers)*cmp.Or(m.Cores, host.cores))/float64(host.cores)
	}
	packedAlready := m.Packed != nil && (m.Packed.Rest == nil || m.Extract == nil)
	if each*float64(look.Images-look.Seen)/machines <= minutes+tolerated*m.Minutes || m.Update != nil || packedAlready {
		return nil
	}
	room := max(leastHeap, look.Seen+int(minutes*machines/each)-(look.Images-heap))
	if room >= heap {
		return nil
	}
	m.warn("the teacher has time for %d of the %s, and the student learns only those; more --minutes or more machines give it the rest",
		room, plural.Count(heap, "unlabelled image"))
	m.result.Omitted, look.Images = heap-room, look.Images-(heap-room)
	if look.Seen = min(look.Seen, look.Images); m.Packed == nil {
		return m.repackWith(ctx, w, room)
	}
	m.Packed.Rest.Limit, w.Pictures.Train = room, w.Pictures.Train-m.result.Omitted
	m.result.Train, m.result.Unlabelled = w.Pictures.Train, min(room, m.result.Unlabelled)
	return nil
}

// repackWith packs the images again, with only so many of the unlabelled ones.
func (m *maker) repackWith(ctx context.Context, w *recipe.Requirements, unlabelled int) error {
	type identity struct{ origin, name string }
	p, sums, seen := &m.inputs, map[string]bool{}, map[identity]bool{}
	err := m.features(func(sum string, _ []float32) error {
		sums[sum] = true
		return nil
	})
	for i, image := range p.all.Images {
		if sums[p.all.Pictures[i].Sum] {
			seen[identity{image.Origin, image.Name}] = true
		}
	}
	p.thin = func(images []dataset.Image) []dataset.Image {
		return partition.Thin(images, unlabelled, func(image dataset.Image) bool { return seen[identity{image.Origin, image.Name}] })
	}
	if err := errors.Join(err, m.unpack(w)); err != nil {
		return err
	}
	p.splits = 0
	return m.split(ctx, w)
}
