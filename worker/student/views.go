package student

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"

	"pupil/augment"
	"pupil/coordinator/job"
	"pupil/internal/base/parallel"
	"pupil/internal/data/viewset"
	"pupil/internal/featurecache"
	"pupil/internal/learn/feature"
)

// viewStore holds one teacher's features of the augmented views of a job with views.stored. Those of the plain views are its Extractor's.
type viewStore struct {
	from     *Extractor
	set      *viewset.Set
	pipeline *augment.Pipeline
	function any // all that the features depend on besides their view
	store    *feature.Store
}

// openViews gives the extractor its viewStore, if the job stores views.
func (x *Extractor) openViews() (err error) {
	if x.job.Stored == nil {
		return nil
	}
	s := &viewStore{from: x, set: x.job.Stored}
	if s.pipeline, err = x.job.TeacherView(); err != nil {
		return err
	}
	s.function = []any{x.teacher.function(), s.pipeline.Config(), x.data.Decoding()}
	s.store, err = feature.NewStore(x.bucket, s.function, x.layout())
	x.views = s
	return err
}

// ensureViews stores both teachers' features of a range of the views that come before the first step.
func (x *Extractor) ensureViews(ctx context.Context, from, to int) error {
	for ; x != nil && x.views != nil; x = x.second {
		if err := x.views.ensure(ctx, x.views.set.Range(from, min(to, x.views.set.Initial()))); err != nil {
			return err
		}
	}
	return nil
}

// ensure stores the features of those views that the store lacks. The views of broken images get none.
func (s *viewStore) ensure(ctx context.Context, views []viewset.View) error {
	stored := func(v viewset.View) bool { return s.store.Has(s.set.Key(v)) }
	if missing := slices.DeleteFunc(slices.Clone(views), stored); len(missing) > 0 {
		if err := s.store.Refresh(ctx); err != nil {
			return fmt.Errorf("%w: %w", ErrUnstored, err)
		}
		if err := s.compute(ctx, slices.DeleteFunc(missing, stored)); err != nil {
			return err
		}
	}
	if err := s.store.Flush(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrUnstored, err)
	}
	return nil
}

// compute adds the features of some views to the store, from the user's cache or else from the teacher.
func (s *viewStore) compute(ctx context.Context, views []viewset.View) error {
	x := s.from
	var cache *featurecache.Vectors
	if x.teacher.worthCaching() {
		cache = x.teacher.Cache.Open(ctx, s.function, x.layout())
		defer cache.Flush(ctx)
	}
	name := func(v viewset.View) []byte { return binary.BigEndian.AppendUint64(nil, s.set.Key(v)) }
	views = slices.DeleteFunc(views, func(v viewset.View) bool {
		features, hit := cache.Get(ctx, name(v))
		if hit {
			s.store.Add(s.set.Key(v), features)
		}
		return hit
	})
	return s.see(ctx, views, func(v viewset.View, features []float32) {
		cache.Put(ctx, name(v), features)
		s.store.Add(s.set.Key(v), features)
		if x.Computed != nil {
			x.Computed()
		}
	})
}

// see puts some views through the teacher, and hands over their features one at a time.
func (s *viewStore) see(ctx context.Context, views []viewset.View, take func(viewset.View, []float32)) error {
	var mu sync.Mutex
	keep := func(v viewset.View, features []float32) {
		mu.Lock()
		defer mu.Unlock()
		take(v, features)
	}
	if len(views) == 0 {
		return nil
	}
	threads, each := teams(s.from.threads, len(views))
	errs := make([]error, threads)
	parallel.For(threads, threads, func(i int) {
		errs[i] = s.run(ctx, views[i*len(views)/threads:(i+1)*len(views)/threads], each, keep)
	})
	return cmp.Or(errs...)
}

// run puts some views through the teacher, one batch after the other.
func (s *viewStore) run(ctx context.Context, views []viewset.View, threads int, keep func(viewset.View, []float32)) error {
	runner, err := s.from.teacher.NewRunner(extractBatch)
	if err != nil {
		return err
	}
	defer runner.Close()
	runner.threads = threads
	size := s.pipeline.Len()
	pixels := make([]float32, extractBatch*size)
	for batch := range slices.Chunk(views, extractBatch) {
		var drawn []viewset.View
		for _, v := range batch {
			if ok, err := s.draw(ctx, pixels[len(drawn)*size:][:size], v); err != nil {
				return err
			} else if ok {
				drawn = append(drawn, v)
			}
		}
		out, err := runner.Run(pixels[:len(drawn)*size])
		if err = cmp.Or(err, checkFinite(out.Pooled), context.Cause(ctx)); err != nil {
			return err
		}
		for _, v := range drawn {
			keep(v, next(&out.Pooled, s.from.layout().Width))
		}
	}
	return nil
}

// draw writes the teacher's input for a view, unless its image is skipped as broken.
func (s *viewStore) draw(ctx context.Context, pixels []float32, v viewset.View) (ok bool, err error) {
	img, err := s.decode(ctx, v.Image)
	var partner *augment.Image
	if img != nil && v.Share > 0 {
		partner, err = s.decode(ctx, v.Partner)
	}
	if img == nil || err != nil {
		return false, err
	}
	s.set.Teacher(pixels, s.pipeline, v, img, partner)
	return true, nil
}

// decode returns a training image or one of the refit. It returns nil for a broken image that the job skips.
func (s *viewStore) decode(ctx context.Context, image int) (*augment.Image, error) {
	j := s.from.job
	d := j.Data
	if image >= d.Count() {
		d, image = j.Refit.Data, image-d.Count()
	}
	sample, data, err := d.Sample(ctx, image)
	if err != nil {
		return nil, err
	}
	switch img, _, err := s.from.teacher.decodeImage(data, j.Data.Decoding()); {
	case err == nil:
		return img, nil
	case j.Spec.Dataset.Broken == job.BrokenSkip:
		return nil, nil
	default:
		return nil, fmt.Errorf("%w: %s: %w", ErrBroken, d.Describe(sample), err)
	}
}

// features reads those of a view. Damaged ones are computed again.
func (s *viewStore) features(ctx context.Context, v viewset.View) ([]float32, error) {
	for range 3 {
		row, found, err := s.store.Append(ctx, nil, s.set.Key(v))
		if found || err != nil {
			return row, err
		}
		if err := s.ensure(ctx, []viewset.View{v}); err != nil {
			return nil, err
		}
	}
	return nil, errors.New("the store returned different features for a view than were written")
}
