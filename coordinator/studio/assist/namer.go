package assist

import (
	"cmp"
	"context"
	"math"
	"slices"

	"pupil/augment"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/system"
	"pupil/internal/data/images"
	"pupil/internal/data/target"
	"pupil/internal/kernel/transformer"
	"pupil/internal/learn/feature"
	"pupil/internal/model"
	"pupil/internal/task/detector"
	"pupil/internal/task/prelabel"
)

// namer is the image-text model that settles the classes of the detector's boxes, as the second teacher of a job does.
type namer struct {
	network
	words  *model.Classifier       // for the last classes that it has read
	logits map[album.Sum][]float32 // of each image's ambiguous boxes, for those classes; annotations do not change which these are
}

// needed reports whether there are several classes, and annotations do not teach them all.
func (n *namer) needed(f Folder) bool {
	annotated := map[string]bool{}
	for _, m := range f.Images {
		for _, b := range m.Boxes {
			annotated[b.Class] = true
		}
	}
	return n.named != album.None && len(f.Classes) > 1 && slices.ContainsFunc(f.Classes, func(class string) bool { return !annotated[class] })
}

// describe has the model read some classes, and downloads it if need be.
func (n *namer) describe(ctx context.Context, classes []string, report func(album.Progress)) error {
	if n.words != nil && slices.Equal(n.words.Classes, classes) {
		return nil
	}
	if n.address == "" {
		found, err := n.fetch(ctx, report)
		if err != nil {
			return err
		}
		n.address = cmp.Or(found.Pinned(), n.named)
		if n.spec = (feature.Spec{Address: n.address, Whole: true}); n.named == "" {
			n.spec.Int8, n.spec.Size = transformer.QuantizingPays(), detector.CropSize
		}
	}
	err := n.load(ctx)
	if err == nil {
		n.words, _, err = n.model.Describe(ctx, model.Words{Classes: classes, Threads: system.Threads()})
	}
	if n.logits = map[album.Sum][]float32{}; err != nil {
		n.words = nil
	}
	return err
}

// score returns the logits of some boxes in an image, [boxes, classes]. An image that can no longer be read has zeros, which leave its classes as they are.
func (n *namer) score(ctx context.Context, m Image, boxes []target.Rect) (logits []float32, err error) {
	if known := n.logits[m.Sum]; known != nil || len(boxes) == 0 {
		return known, nil
	}
	if err := n.load(ctx); err != nil {
		return nil, err
	}
	img, _, err := n.model.View().Decode(augment.Interpolated, m.encoded(ctx), 3, 0)
	if err != nil {
		return make([]float32, len(boxes)*len(n.words.Classes)), ctx.Err()
	}
	crops := images.FromFunc(len(boxes), func(i int) ([]byte, error) { return detector.Crop(img, boxes[i]) })
	err = n.model.Stream(ctx, crops, model.StreamConfig{Threads: system.Threads()}, func(r model.Result) error {
		for _, p := range n.words.Probabilities(r.Pooled, nil) {
			logits = append(logits, float32(math.Log(max(p, math.SmallestNonzeroFloat32))))
		}
		return nil
	})
	if err == nil {
		n.logits[m.Sum] = logits
	}
	return logits, err
}

// ballot holds the boxes of a fit, which vote on each other's classes.
type ballot struct {
	namer  *namer
	head   *detector.Head
	heap   detector.Heap
	sums   []album.Sum // by their numbers in the heap
	logits map[int][]float32
}

func newBallot(n *namer, head *detector.Head) *ballot {
	return &ballot{namer: n, head: head, heap: detector.Heap{Finder: head, Crops: detector.UsualCrops}, logits: map[int][]float32{}}
}

// add takes an image, and the detector's values for it.
func (b *ballot) add(ctx context.Context, m Image, values []float32) (err error) {
	number := len(b.sums)
	if b.logits[number], err = b.namer.score(ctx, m, b.head.Ambiguous(values, b.heap.Crops)); err == nil {
		b.heap.Add(number, values)
		b.sums = append(b.sums, m.Sum)
	}
	return err
}

// count gives the images their candidates, with the classes that all boxes so far agree on.
func (b *ballot) count(ctx context.Context, into map[album.Sum][]prelabel.Found) error {
	found, err := b.heap.Poll(ctx, b.logits)
	for i := range found {
		into[b.sums[i]] = found[i]
	}
	return err
}
