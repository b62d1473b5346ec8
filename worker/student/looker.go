package student

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"pupil/coordinator/job"
	"pupil/coordinator/wire"
	"pupil/internal/learn/feature"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/location"
	"pupil/worker/setup"
	"pupil/worker/student/images"
)

// ErrUnstored says that a look could not write to the storage. It keeps what it has computed for another try. Test for it with errors.Is.
var ErrUnstored = errors.New("store the teacher's features")

// Looker is a worker's part in the look of a run's teacher. The features go into a store, by the content of their images, so it does not matter who
// computes them, or for which job. It holds those of one shard at a time.
type Looker struct {
	Computed func() // called for each image that was neither stored nor cached; may be nil

	job     *setup.Job
	threads int
	teacher *Model
	store   *feature.Store

	labels   []int    // by the images' numbers
	keys     []uint64 // likewise: their sums
	wanted   []int    // images that the teacher is to see, ascending
	distinct []int    // the same without copies; shards are consecutive ones
}

// NewLooker reads the index of a run's images. It refuses a head that could not be fitted, before any time is spent on it.
func NewLooker(ctx context.Context, j *setup.Job, threads int, cache *feature.Cache) (l *Looker, err error) {
	l = &Looker{job: j, threads: threads}
	if l.teacher, err = lookingTeacher(j, cache); err != nil {
		return nil, err
	}
	if l.labels, l.wanted, err = wanted(ctx, j); err != nil {
		return nil, err
	}
	if j.Spec.Teacher.Head.Prompt != "" && !l.teacher.readsText() {
		if _, _, err := l.teacher.openText(ctx); err != nil {
			return nil, err
		}
	}
	if l.keys, err = keysOf(ctx, j.Data); err != nil {
		return nil, err
	}
	slices.Sort(l.wanted)
	met := make(map[uint64]bool, len(l.wanted))
	for _, image := range l.wanted {
		if key := l.keys[image]; !met[key] {
			met[key], l.distinct = true, append(l.distinct, image)
		}
	}
	bucket := storage.Prefix(j.Run(), wire.FeaturesFolder)
	if url := j.Spec.Teacher.Store; url != "" {
		if bucket, err = location.Open(ctx, url); err != nil {
			return nil, fmt.Errorf("teacher.store: %w", err)
		}
	}
	l.store, err = feature.NewStore(bucket, []any{l.teacher.function(), j.Data.Decoding()}, j.Teacher.Features())
	return l, err
}

func keysOf(ctx context.Context, d *dataset.Dataset) ([]uint64, error) {
	sums, err := d.Sums(ctx)
	if err != nil {
		return nil, err
	}
	keys := make([]uint64, len(sums))
	for image, sum := range sums {
		if sum == "" { // the index is of an early build
			_, data, err := d.Sample(ctx, image)
			if err != nil {
				return nil, err
			}
			sum = dataset.Sum(data)
		}
		if keys[image], err = strconv.ParseUint(sum, 16, 64); err != nil {
			return nil, fmt.Errorf("%w: the checksum of image %d: %w", dataset.ErrDamaged, image, err)
		}
	}
	return keys, nil
}

// Images is the number of different images in all shards.
func (l *Looker) Images() int { return len(l.distinct) }

// Shard stores the features of a shard. One beyond the last is empty.
func (l *Looker) Shard(ctx context.Context, shard int) error {
	n, size := l.Images(), wire.ShardSize(l.Images())
	return l.see(ctx, l.distinct[min(n, shard*size):min(n, (shard+1)*size)])
}

// see stores the features of those images that the store lacks. After an error, or when ctx ends, it still stores what it has.
func (l *Looker) see(ctx context.Context, numbers []int) error {
	stored := func(image int) bool { return l.store.Has(l.keys[image]) }
	missing := slices.DeleteFunc(slices.Clone(numbers), stored)
	if len(missing) > 0 {
		if err := l.store.Refresh(ctx); err != nil {
			return fmt.Errorf("%w: %w", ErrUnstored, err)
		}
		missing = slices.DeleteFunc(missing, stored)
	}
	next := 0
	stream := StreamConfig{Batch: lookBatch, Threads: l.threads, SkipBroken: l.job.Spec.Dataset.Broken == job.BrokenSkip}
	err := l.teacher.Stream(ctx, images.FromNumbers(l.job.Data, missing), stream, func(r Result) error {
		next++
		if r.Broken != nil {
			return nil
		}
		l.store.Add(l.keys[missing[next-1]], r.Pooled)
		if !r.Cached && l.Computed != nil {
			l.Computed()
		}
		return nil
	})
	if err != nil || ctx.Err() != nil {
		const lastWrite = 5 * time.Second
		late, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWrite)
		defer cancel()
		return errors.Join(cmp.Or(context.Cause(ctx), err), l.store.Flush(late))
	}
	if err := l.store.Flush(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrUnstored, err)
	}
	return nil
}

// seen completes the store, and returns the wanted images without the broken ones.
func (l *Looker) seen(ctx context.Context) ([]int, error) {
	for shard := range slices.Chunk(l.distinct, wire.ShardSize(l.Images())) {
		if err := l.see(ctx, shard); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(slices.Clone(l.wanted), func(image int) bool { return !l.store.Has(l.keys[image]) }), nil
}

// features reads those of images that were seen, [images, width]. Damaged ones are computed again.
func (l *Looker) features(ctx context.Context, numbers []int) ([]float32, error) {
	rows := make([]float32, 0, len(numbers)*l.job.Teacher.Features())
	for i, image := range numbers {
		for try, found := 0, false; !found; try++ {
			var err error
			switch rows, found, err = l.store.Append(ctx, rows, l.keys[image]); {
			case err == nil && !found && try == 2:
				err = fmt.Errorf("the store returned different features for image %d than were written", image)
			case err == nil && !found:
				err = l.see(ctx, numbers[i:min(len(numbers), i+wire.ShardSize(l.Images()))])
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return rows, nil
}

// each visits the features of images that were seen, in their order.
func (l *Looker) each(ctx context.Context, numbers []int, visit func(image int, features []float32) error) error {
	width := l.job.Teacher.Features()
	for some := range slices.Chunk(numbers, wire.ShardSize(l.Images())) {
		rows, err := l.features(ctx, some)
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
func (l *Looker) Answers(ctx context.Context) (*Answers, error) {
	s, words, err := newExtraction(ctx, l.job, l.teacher, l.threads)
	if err != nil {
		return nil, err
	}
	if s.numbers, err = l.seen(ctx); err != nil {
		return nil, err
	}
	s.Wanted, s.Seen, s.problem.Labels = len(l.wanted), len(l.wanted), pick(l.labels, s.numbers)
	s.problem.Read = func(some []int) ([]float32, error) { return l.features(ctx, pick(s.numbers, some)) }
	if words != nil {
		err := l.each(ctx, s.numbers, func(_ int, features []float32) error {
			s.hint(words, features)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	a, err := s.answers(ctx, l.job, l.labels)
	if err != nil {
		return nil, err
	}
	if err := a.Save(ctx, l.job); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnstored, err)
	}
	return a, nil
}

func pick(values, indices []int) []int {
	picked := make([]int, len(indices))
	for i, index := range indices {
		picked[i] = values[index]
	}
	return picked
}
