package teach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/parallel"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/data/target"
	"pupil/internal/job/setup"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/stored"
	"pupil/internal/model"
	"pupil/internal/task/detector"
)

// namer is the second teacher of a job with teacher.head.crops. It names the crops of a detector's boxes. An image's logits do not depend on other images, so
// they are computed in the detector's shards, and stored like features.
type namer struct {
	model, detector *model.Model
	words           model.Words
	crops           int // of an image, at most

	// These are set by read:
	texts  *model.Texts
	finder *detector.Head
}

// newNamer returns nil if the job has none.
func newNamer(j *setup.Job, detector *model.Model, words model.Words, cache *featurecache.Cache) (*namer, error) {
	if j.Spec.Teacher.Head.Crops == 0 || j.Second == nil {
		return nil, nil
	}
	m, err := CachedTeacher(j.Second, cache)
	if err != nil {
		return nil, err
	}
	if !m.ReadsText() || m.Detects() {
		return nil, fmt.Errorf("%w: teacher.second.model is %s, which cannot name crops; use a complete SigLIP or CLIP", model.ErrWords, m.Config.Architecture)
	}
	return &namer{model: m, detector: detector, words: words, crops: j.Spec.Teacher.Head.Crops}, nil
}

// read has both networks read the words, unless they have.
func (n *namer) read(ctx context.Context) error {
	if n.texts != nil {
		return nil
	}
	finding, _, err := n.detector.Describe(ctx, n.words)
	if err != nil {
		return err
	}
	naming, _, err := n.model.Describe(ctx, n.words)
	if err != nil {
		return fmt.Errorf("%w: %w", detector.ErrNamer, err)
	}
	n.finder, n.texts = finding.Finder(), naming.Texts()
	return nil
}

// name returns the logits of some boxes in a dataset's images, [boxes, classes] for each image.
func (n *namer) name(ctx context.Context, d *dataset.Dataset, boxes map[int][]target.Rect) (map[int][]float32, error) {
	if err := n.read(ctx); err != nil {
		return nil, err
	}
	var unread error
	set := images.FromSeq(func(ctx context.Context, yield func(images.Item) bool) {
		for some := range slices.Chunk(slices.Sorted(maps.Keys(boxes)), max(1, n.words.Threads)) {
			crops, errs := make([][]images.Item, len(some)), make([]error, len(some))
			parallel.For(len(some), len(some), func(i int) { crops[i], errs[i] = n.cut(ctx, d, some[i], boxes[some[i]]) })
			if unread = cmp.Or(errs...); unread != nil {
				return
			}
			for _, crop := range slices.Concat(crops...) {
				if !yield(crop) {
					return
				}
			}
		}
	})
	set.Count = len(slices.Concat(slices.Collect(maps.Values(boxes))...))
	var all []float32
	err := n.model.Stream(ctx, set, model.StreamConfig{Batch: 2, Threads: n.words.Threads}, func(r model.Result) error {
		all = append(all, vector.Convert[float32](n.texts.Logits(r.Pooled))...)
		return nil
	})
	if err := cmp.Or(err, unread); err != nil {
		return nil, err
	}
	logits := map[int][]float32{}
	for _, image := range slices.Sorted(maps.Keys(boxes)) {
		logits[image] = vector.Next(&all, len(boxes[image])*len(n.words.Classes))
	}
	return logits, nil
}

// cut returns crops of an image.
func (n *namer) cut(ctx context.Context, d *dataset.Dataset, image int, boxes []target.Rect) (crops []images.Item, err error) {
	if len(boxes) == 0 {
		return nil, nil
	}
	sample, data, err := d.Sample(ctx, image)
	if err != nil {
		return nil, err
	}
	img, _, err := n.detector.DecodeImage(data, d.Decoding())
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.Describe(sample), err)
	}
	for _, box := range boxes {
		crop, err := detector.Crop(img, box)
		if err != nil {
			return nil, fmt.Errorf("a crop of %s: %w", d.Describe(sample), err)
		}
		crops = append(crops, images.Of("a crop of "+sample.Name, -1, crop))
	}
	return crops, nil
}

// width is the number of values that are stored of an image. Zeros follow the logits of its crops.
func (n *namer) width() int { return n.crops * len(n.words.Classes) }

// openNames gives the extractor a store for its namer's logits, if it has a namer.
func (x *Extractor) openNames() (err error) {
	if x.namer == nil {
		return nil
	}
	function := []any{
		x.teacher.Identity(), x.data.Decoding(), tilesOf(x.job.Spec), x.namer.model.Identity(), x.words.Classes, x.words.Prompts, x.words.Descriptions,
	}
	x.names, err = x.openPass(function, feature.Layout{Width: x.namer.width()}, x.nameCrops)
	return err
}

// named reports whether the namer has nothing left to do for an image.
func (x *Extractor) named(image int) bool { return x.namer == nil || x.names.Has(image) }

// nameCrops computes the namer's logits for the ambiguous boxes in some images.
func (x *Extractor) nameCrops(ctx context.Context, numbers []int, add stored.Add[int]) error {
	n, boxes := x.namer, map[int][]target.Rect{}
	if err := n.read(ctx); err != nil {
		return err
	}
	err := x.each(ctx, numbers, func(image int, values []float32) error {
		boxes[image] = n.finder.Ambiguous(values, n.crops)
		return nil
	})
	if err != nil {
		return err
	}
	logits, err := n.name(ctx, x.data, boxes)
	for i := 0; err == nil && i < len(numbers); i++ {
		row := logits[numbers[i]]
		err = add(numbers[i], append(row, make([]float32, n.width()-len(row))...))
	}
	return err
}

// computeAndName is compute for a detector and its namer. They take turns, so that little is left to name when the time is up.
func (x *Extractor) computeAndName(ctx context.Context, numbers []int, done func(image int, r model.Result) error) error {
	for some := range slices.Chunk(numbers, max(32, 4*x.threads)) {
		var err error
		for _, image := range some {
			if x.has(image) {
				err = cmp.Or(err, done(image, model.Result{Cached: true}))
			}
		}
		if err == nil {
			err = x.compute(ctx, slices.DeleteFunc(slices.Clone(some), x.has), done)
		}
		if err == nil || errors.Is(err, errTimeIsUp) {
			err = cmp.Or(x.names.Ensure(ctx, x.seen(some)), err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// storedNames reads the logits of images that the detector has seen. Missing and damaged ones are computed.
func (x *Extractor) storedNames(ctx context.Context, numbers []int) (map[int][]float32, error) {
	rows, err := x.names.Read(ctx, nil, numbers...)
	all := map[int][]float32{}
	for _, image := range numbers {
		all[image] = vector.Next(&rows, x.namer.width())
	}
	return all, err
}
