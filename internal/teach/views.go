package teach

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"pupil/augment"
	"pupil/internal/base/parallel"
	"pupil/internal/data/viewset"
	"pupil/internal/job"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/learn/stored"
	"pupil/internal/model"
)

// viewPass has one teacher's features of the augmented views of a job with views.stored. Those of the plain views are its Extractor's.
type viewPass struct {
	stored.Pass[viewset.View]
	from     *Extractor
	pipeline *augment.Pipeline
	function any // all that the features depend on besides their view
}

func (x *Extractor) openViews() (s *viewPass, err error) {
	s = &viewPass{from: x}
	if s.pipeline, err = x.job.TeacherView(); err != nil {
		return nil, err
	}
	s.function, s.Key, s.Compute = []any{x.viewer.Identity(), s.pipeline.Config(), x.data.Decoding()}, x.job.Stored.Key, s.recallOrSee
	s.Store, err = feature.NewStore(x.bucket, s.function, x.layout())
	return s, err
}

// ensureViews stores both teachers' features of a range of the views that come before the first step.
func (x *Extractor) ensureViews(ctx context.Context, from, to int) (err error) {
	for ; err == nil && x != nil && x.views != nil; x = x.second {
		err = x.views.Ensure(ctx, x.job.Stored.Range(from, min(to, x.job.Stored.Initial())))
	}
	return err
}

// ViewWriter returns what stores the teachers' features of the views that views.interval leaves for later. It may run beside a ViewReader.
func (x *Extractor) ViewWriter() (viewset.Writer, error) {
	var teachers stored.Group[viewset.View]
	for ; x != nil; x = x.second {
		s, err := x.openViews()
		if err != nil {
			return nil, err
		}
		s.Compute = s.see // without the cache, which is too slow to open in each step
		teachers = append(teachers, &s.Pass)
	}
	return teachers, nil
}

// recallOrSee takes the features of some views from the user's cache, or else from the teacher.
func (s *viewPass) recallOrSee(ctx context.Context, views []viewset.View, add stored.Add[viewset.View]) error {
	var cache *featurecache.Vectors
	if s.from.viewer.WorthCaching() {
		cache = s.from.viewer.Cache.Open(ctx, s.function, s.from.layout())
		defer cache.Flush(ctx)
	}
	name := func(v viewset.View) []byte { return binary.BigEndian.AppendUint64(nil, s.Key(v)) }
	var misses []viewset.View
	for _, v := range views {
		if features, hit := cache.Get(ctx, name(v)); !hit {
			misses = append(misses, v)
		} else if err := add(v, features); err != nil {
			return err
		}
	}
	return s.see(ctx, misses, func(v viewset.View, features []float32) error {
		cache.Put(ctx, name(v), features)
		if s.from.Computed != nil {
			s.from.Computed()
		}
		return add(v, features)
	})
}

// see divides some views among the threads, which put them through the teacher.
func (s *viewPass) see(ctx context.Context, views []viewset.View, add stored.Add[viewset.View]) error {
	if len(views) == 0 {
		return nil
	}
	var mu sync.Mutex
	threads, each := parallel.Teams(s.from.threads, len(views))
	errs := make([]error, threads)
	parallel.For(threads, threads, func(i int) {
		errs[i] = s.run(ctx, views[i*len(views)/threads:(i+1)*len(views)/threads], each, func(v viewset.View, features []float32) error {
			mu.Lock()
			defer mu.Unlock()
			return add(v, features)
		})
	})
	return cmp.Or(errs...)
}

// run puts some views through the teacher, one batch after the other. It leaves out the views of broken images that the job skips.
func (s *viewPass) run(ctx context.Context, views []viewset.View, threads int, add stored.Add[viewset.View]) error {
	runner, err := s.from.viewer.NewRunner(extractBatch)
	if err != nil {
		return err
	}
	defer runner.Close()
	layout := s.from.layout()
	if runner.Share(threads); layout.Cells > 0 {
		runner.AddCells()
	}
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
		err = cmp.Or(err, model.CheckFinite(out.Pooled, out.Cells), context.Cause(ctx))
		for i := 0; err == nil && i < len(drawn); i++ {
			err = add(drawn[i], slices.Concat(vector.Next(&out.Pooled, layout.Width), vector.Next(&out.Cells, layout.Cells)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// draw writes the teacher's input for a view, unless its image is skipped as broken.
func (s *viewPass) draw(ctx context.Context, pixels []float32, v viewset.View) (ok bool, err error) {
	img, err := s.decode(ctx, v.Image)
	var partner *augment.Image
	if img != nil && v.Share > 0 {
		partner, err = s.decode(ctx, v.Partner)
	}
	if img == nil || err != nil {
		return false, err
	}
	s.from.job.Stored.Teacher(pixels, s.pipeline, v, img, partner)
	return true, nil
}

// decode returns a training image or one of the refit. It returns nil for a broken image that the job skips.
func (s *viewPass) decode(ctx context.Context, image int) (*augment.Image, error) {
	j := s.from.job
	d := j.Data
	if image >= d.Count() {
		d, image = j.Refit.Data, image-d.Count()
	}
	sample, data, err := d.Sample(ctx, image)
	if err != nil {
		return nil, err
	}
	switch img, _, err := s.from.viewer.DecodeImage(data, j.Data.Decoding()); {
	case err == nil:
		return img, nil
	case j.Spec.Dataset.Broken == job.BrokenSkip:
		return nil, nil
	default:
		return nil, fmt.Errorf("%w: %s: %w", model.ErrBroken, d.Describe(sample), err)
	}
}
