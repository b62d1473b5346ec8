package teach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/site"
	"pupil/internal/data/viewset"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/stored"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/detector"
	"pupil/storage"
	"pupil/storage/buckets"
)

// Extractor computes the teacher's features of a job's images, alone or as one of a cluster's workers. They go into a store, by the content of their
// images, so it does not matter who computes them, or for which job.
type Extractor struct {
	Computed func() // called for each image that was neither stored nor cached; may be nil

	job     *setup.Job
	threads int
	teacher *model.Model
	viewer  *model.Model // It is the teacher as it sees augmented views.
	data    *dataset.Dataset
	bucket  storage.Bucket
	store   *stored.Pass[int] // by the images' numbers; nil if the teacher is a file
	views   *viewPass         // of a job with views.stored; else nil
	words   model.Words       // of a job with a prompt
	second  *Extractor        // of teacher.second; nil: there is none

	namer *namer            // in place of second, for a detector; nil: there is none
	names *stored.Pass[int] // of the namer's logits

	// Kept from shard to shard, once they are needed:
	held       *Extractor     // of the held-out images
	heap       *detector.Heap // finds candidate boxes
	candidates storage.Bucket

	cachedOnly bool       // it computes nothing
	reading    sync.Mutex // is held by the readers that lanes call, since a store is for one goroutine

	labels   []int    // by the images' numbers
	targets  []string // nil if the labels are classes; otherwise labels says only which images have one
	sites    []int    // likewise, as package site numbers them
	groups   []string // likewise; nil: no image has one
	keys     []uint64 // likewise: their sums
	wanted   []int    // images that the teacher is to see, ascending
	distinct []int    // the same without copies; shards are consecutive ones
}

// newExtractor reads the index of a job's images, and keeps their features in a bucket.
func newExtractor(ctx context.Context, j *setup.Job, threads int, cache *featurecache.Cache, bucket storage.Bucket) (x *Extractor, err error) {
	x = &Extractor{job: j, threads: threads, bucket: bucket}
	if x.teacher, err = CachedTeacher(j, cache); err != nil {
		return nil, err
	}
	if x.viewer = x.teacher; j.Spec.Teacher.Coarse {
		if x.viewer, err = CachedTeacher(j, cache); err != nil {
			return nil, err
		}
		x.viewer.Coarse = true
	}
	if x.words, err = wordsOf(j); err != nil {
		return nil, err
	}
	if err := x.checkDetector(); err != nil {
		return nil, err
	}
	x.words.Threads = threads
	if x.namer, err = newNamer(j, x.teacher, x.words, cache); err != nil {
		return nil, err
	}
	if j.Second != nil && x.namer == nil {
		if x.second, err = newExtractor(ctx, j.Second, threads, cache, bucket); err != nil {
			return nil, err
		}
	}
	if err = x.open(ctx, j.Data); err == nil && j.Stored != nil {
		x.views, err = x.openViews()
	}
	return x, err
}

func (x *Extractor) open(ctx context.Context, d *dataset.Dataset) (err error) {
	x.data = d
	if x.labels, err = d.Labels(ctx); err != nil {
		return err
	}
	if !x.job.Task.Traits().ByClass {
		if x.targets, err = d.Targets(ctx); err != nil {
			return err
		}
		x.labels = task.Labelled(x.targets)
	}
	if x.sites, err = site.Numbers(ctx, d, x.job.Spec.Dataset.SiteNames()); err != nil {
		return err
	}
	if x.groups, err = d.Groups(ctx); err != nil {
		return err
	}
	if x.keys, err = viewset.Checksums(ctx, d); err != nil || x.teacher.File() != nil {
		return err
	}
	compute := x.teacher.Computation(d, x.stream(), storedRow, func(_ int, r model.Result) error {
		if r.Broken == nil && !r.Cached && x.Computed != nil {
			x.Computed()
		}
		return nil
	})
	function := []any{x.teacher.Identity(), d.Decoding()}
	if wanted := x.teacher.Crowded(); wanted != nil {
		function = append(function, wanted)
	}
	x.store, err = x.openPass(function, x.layout(), compute)
	if d == x.job.Data {
		x.store.Given = x.job.TeacherKept
	}
	return cmp.Or(err, x.openNames())
}

// openPass returns a pass over the extractor's images. function is all that the vectors depend on besides their image.
func (x *Extractor) openPass(function any, l feature.Layout, compute stored.Compute[int]) (*stored.Pass[int], error) {
	store, err := feature.NewStore(x.bucket, function, l)
	return &stored.Pass[int]{Store: store, Key: func(image int) uint64 { return x.keys[image] }, Compute: compute}, err
}

// layout is that of an image's features.
func (x *Extractor) layout() feature.Layout {
	switch {
	case x.teacher.File() != nil:
	case x.detects():
		return x.teacher.PatchLayout(tilesOf(x.job.Spec))
	case x.stream().Maps:
		return x.teacher.MapLayout()
	}
	return x.teacher.WithCells(feature.Layout{Width: x.job.TeacherFeatures()}, x.stream())
}

// NewExtractor returns a worker's extractor for a run. It refuses a head that could not be fitted, before any time is spent on it.
func NewExtractor(ctx context.Context, j *setup.Job, threads int, cache *featurecache.Cache) (x *Extractor, err error) {
	if err := checkAnswers(j); err != nil {
		return nil, err
	}
	bucket, err := FeatureBucket(ctx, j)
	if err != nil {
		return nil, err
	}
	if x, err = newExtractor(ctx, j, threads, cache, bucket); err != nil {
		return nil, err
	}
	if x.wanted, err = x.byPriority(); err != nil {
		return nil, err
	}
	if j.Spec.Teacher.Head.Prompt != "" && !x.teacher.ReadsText() && !j.Spec.Teacher.Head.Trained {
		if _, _, err := x.teacher.OpenText(ctx); err != nil {
			return nil, err
		}
	}
	slices.Sort(x.wanted)
	met := make(map[uint64]bool, len(x.wanted))
	for _, image := range x.wanted {
		if key := x.keys[image]; !met[key] {
			met[key], x.distinct = true, append(x.distinct, image)
		}
	}
	if x.second != nil {
		x.second.wanted, x.second.distinct = x.wanted, x.distinct
	}
	return x, nil
}

// FeatureBucket is where a run's workers store the teacher's features.
func FeatureBucket(ctx context.Context, j *setup.Job) (storage.Bucket, error) {
	if j.Spec.Teacher.Store == "" {
		return storage.Prefix(j.Run(), wire.FeaturesFolder), nil
	}
	bucket, err := buckets.Open(ctx, j.Spec.Teacher.Store)
	if err != nil {
		return nil, fmt.Errorf("teacher.store: %w", err)
	}
	return bucket, nil
}

// Prepare readies the teachers for computing, so that a shard's time is that of its images.
func (x *Extractor) Prepare() error {
	if x == nil || x.teacher.File() != nil {
		return nil
	}
	err := x.teacher.Freeze()
	if err == nil && x.namer != nil {
		err = x.namer.model.Freeze()
	}
	return errors.Join(err, x.second.Prepare())
}

// Config returns the settings with which Extract and Try find the features of the shards.
func (x *Extractor) Config() ExtractConfig {
	return ExtractConfig{Threads: x.threads, Cache: x.teacher.Cache, Store: x.bucket}
}

// Images is the number of different images in all shards. Stored views follow the plain images, and count as images too.
func (x *Extractor) Images() int {
	if x.views == nil {
		return len(x.distinct)
	}
	return len(x.distinct) + x.job.Stored.Initial()
}

// Shard stores the features of a shard. One beyond the last is empty.
func (x *Extractor) Shard(ctx context.Context, shard int) error {
	n, size := len(x.distinct), wire.ShardSize(x.Images())
	if err := x.ensureViews(ctx, shard*size-n, (shard+1)*size-n); err != nil {
		return err
	}
	numbers := stored.Piece(x.distinct, shard, size)
	err := x.ensureNamed(ctx, numbers)
	if err == nil && x.second != nil {
		err = x.second.ensure(ctx, numbers)
	}
	if err == nil && x.sharesCandidates() {
		err = x.storeCandidates(ctx, shard, numbers)
	}
	if err != nil {
		return err
	}
	return x.heldOutShard(ctx, shard)
}

// ensureNamed is ensure, followed by the work of a detector's namer.
func (x *Extractor) ensureNamed(ctx context.Context, numbers []int) error {
	if err := x.ensure(ctx, numbers); err != nil || x.namer == nil {
		return err
	}
	return x.names.Ensure(ctx, x.seen(numbers))
}

// ensure stores the features of those images that the store lacks.
func (x *Extractor) ensure(ctx context.Context, numbers []int) error {
	if x.teacher.File() != nil {
		return nil
	}
	return x.store.Ensure(ctx, numbers)
}

// compute stores the features of some images, and calls done after each. After an error, or when ctx ends, it still stores what it has.
func (x *Extractor) compute(ctx context.Context, numbers []int, done func(image int, r model.Result) error) error {
	if x.teacher.File() != nil || len(numbers) == 0 {
		return x.lookUp(numbers, done)
	}
	return x.store.Fill(ctx, numbers, x.teacher.Computation(x.data, x.stream(), storedRow, done))
}

// stream says what the teacher computes.
func (x *Extractor) stream() model.StreamConfig {
	c := model.StreamConfig{Batch: extractBatch, Threads: x.threads, SkipBroken: x.job.Spec.Dataset.Broken == job.BrokenSkip, CachedOnly: x.cachedOnly}
	if x.detects() {
		c.Dense, c.Tiles = true, tilesOf(x.job.Spec)
	} else {
		c.Maps, c.Cells = x.job.Task.Traits().Dense, x.job.Spec.Patches() > 0
	}
	return c
}

// all completes the store, and returns the wanted images without the broken ones.
func (x *Extractor) all(ctx context.Context) ([]int, error) {
	for shard := range slices.Chunk(x.distinct, wire.ShardSize(x.Images())) {
		if err := x.ensure(ctx, shard); err != nil {
			return nil, err
		}
	}
	return x.seen(x.wanted), nil
}

// seen returns those of some images whose features can be read.
func (x *Extractor) seen(numbers []int) []int {
	return slices.DeleteFunc(slices.Clone(numbers), func(image int) bool { return !x.has(image) })
}

// features reads those of images that were seen, [images, width]. Damaged ones are computed again.
func (x *Extractor) features(ctx context.Context, numbers []int) ([]float32, error) {
	if file := x.teacher.File(); file != nil {
		return file.Features(subset.Pick(x.keys, numbers)...)
	}
	return x.store.Read(ctx, make([]float32, 0, len(numbers)*x.layout().Width), numbers...)
}

// each visits the features of images that were seen, in their order.
func (x *Extractor) each(ctx context.Context, numbers []int, visit func(image int, features []float32) error) error {
	const most = 16 << 20 // values at a time
	width := x.layout().Width
	for some := range slices.Chunk(numbers, min(wire.ShardSize(x.Images()), max(1, most/width))) {
		rows, err := x.features(ctx, some)
		for i := 0; err == nil && i < len(some); i++ {
			err = visit(some[i], rows[i*width:][:width])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Answers fits the head to the stored features, and saves its answers in the run. They have the bits of AnswersOf.
func (x *Extractor) Answers(ctx context.Context) (*Answers, error) {
	s, err := x.newExtraction(ctx, len(x.wanted))
	if err != nil {
		return nil, err
	}
	if s.numbers, err = x.all(ctx); err != nil {
		return nil, err
	}
	s.Seen = s.Wanted
	a, err := s.answers(ctx)
	if err == nil {
		err = a.CheckSeen()
	}
	if err != nil {
		return nil, err
	}
	if err := a.Save(ctx, x.job); err != nil {
		return nil, stored.Unstored(err)
	}
	if x.sharesCandidates() {
		_ = stored.Drop(ctx, x.job.Run(), candidatesFolder+"/") // any that are left go with the run
	}
	return a, nil
}

// groupsOf returns the groups of some of the job's images, given by their checksums. It returns nil if no image has one.
func (x *Extractor) groupsOf(sums []string) (groups []string) {
	if x.groups == nil {
		return nil
	}
	bySum := map[string]string{}
	for image, group := range x.groups {
		bySum[fmt.Sprintf("%016x", x.keys[image])] = group
	}
	for _, sum := range sums {
		groups = append(groups, bySum[sum])
	}
	return groups
}
