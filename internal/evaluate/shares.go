package evaluate

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/viewset"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/stored"
	"pupil/internal/model"
	"pupil/internal/net/graph"
	"pupil/internal/net/novelty"
	"pupil/internal/teach"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// Shares are the networks' outputs that a run's workers compute ahead of its evaluation. They are stored by weights and image, and the evaluation computes
// whatever is missing, so its figures do not depend on who has contributed.
type Shares struct {
	Bucket        storage.Bucket
	Found, Missed atomic.Int64 // outputs that the evaluation has looked for
}

// ComputeShare stores in c.Shares what some of a job's lanes contribute to its evaluation. Each lane has an equal part of the images. measured is the final
// student before its refit; nil: it had none.
func ComputeShare(ctx context.Context, j *setup.Job, final, measured *graph.State, lanes []int, c Config) error {
	e, err := newEvaluation(ctx, j, c)
	if err != nil {
		return err
	}
	if j.StudentConfig.Decoder > 0 {
		return e.computeMaps(ctx, cmp.Or(measured, final), lanes)
	}
	passes, err := e.passes(ctx, final, measured)
	if err != nil {
		return err
	}
	for _, p := range passes {
		if err := e.computePass(ctx, p, lanes); err != nil {
			return err
		}
	}
	return nil
}

// pass is a network on a sample of a dataset.
type pass struct {
	model    *model.Model
	data     *dataset.Dataset
	limit    int // of the images; 0: all
	labelled bool
}

// passes lists what Evaluate spends most of its time on.
func (e *evaluation) passes(ctx context.Context, finalState, measuredState *graph.State) (all []pass, err error) {
	j := e.job
	add := func(m *model.Model, d *dataset.Dataset, limit int, labelled bool) {
		if m != nil && d != nil {
			all = append(all, pass{m, d, limit, labelled})
		}
	}
	measure := func(m *model.Model, n job.Sample) {
		add(m, j.Data, n.Training, j.Spec.FitsHead())
		add(m, e.test, n.Test, j.Spec.FitsHead())
	}
	final, err := model.NewModel(j.Student, finalState, j.StudentConfig)
	trained := final
	if err == nil && measuredState != nil {
		trained, err = model.NewModel(j.Student, measuredState, j.StudentConfig)
	}
	if err != nil {
		return nil, err
	}
	teacher, second, untrained, err := e.peers(ctx)
	if err != nil {
		return nil, err
	}
	if j.Spec.FitsHead() {
		add(teacher, e.test, e.plan.Teacher.Test, true)
		add(second, e.test, e.plan.Teacher.Test, true)
	}
	if !j.Task.Traits().ByClass {
		add(trained, e.test, 0, true)
	} else if len(e.classes) > 0 && e.test != nil {
		if !j.Spec.FitsHead() {
			measure(teacher, e.plan.Teacher)
		}
		if e.measuresUntrained() {
			measure(untrained, e.plan.Untrained)
		}
		measure(trained, e.plan.Student)
	}
	for _, m := range []*model.Model{teacher, second, trained} {
		add(m, e.spare, e.plan.Teacher.Test, false)
	}
	if len(e.classes) > 0 && (e.test == nil || j.Spec.FitsHead()) {
		add(trained, j.Data, novelty.MostImages, false)
	}
	if len(e.classes) > 0 && trained != final {
		add(final, j.Data, novelty.MostImages, false)
		add(final, e.test, e.heldOutFor(min(j.Data.Count(), novelty.MostImages)), j.Spec.FitsHead())
	}
	if e.byTeacher() {
		held := 0
		if e.test != nil {
			held = min(e.test.Count(), mostSearched/2)
		}
		for _, m := range []*model.Model{teacher, untrained, trained} {
			add(m, e.test, held, false)
			add(m, j.Data, mostSearched-held, false)
		}
	}
	return all, nil
}

// peers are the networks that the student is compared with; nil: there is no such network, or it is not evaluated.
func (e *evaluation) peers(ctx context.Context) (teacher, second, untrained *model.Model, err error) {
	if !e.job.Spec.Evaluate.Baselines {
		return nil, nil, nil, nil
	}
	untrained, err = e.openUntrained(ctx)
	if err == nil && e.job.Teacher != nil {
		teacher, err = e.openTeacher()
	}
	if err == nil && e.job.Second != nil {
		second, err = teach.CachedTeacher(e.job.Second, e.Cache)
	}
	return teacher, second, untrained, err
}

// computePass stores the outputs for the lanes' images of a pass, unless they are there.
func (e *evaluation) computePass(ctx context.Context, p pass, lanes []int) error {
	store, err := e.Shares.open(ctx, p.model)
	if err != nil {
		return err
	}
	numbers, err := p.images(ctx)
	if err != nil {
		return err
	}
	sums, err := viewset.Checksums(ctx, p.data)
	if err != nil {
		return err
	}
	p.model.Cache = e.Cache
	outputs := stored.Pass[int]{Store: store, Key: func(image int) uint64 { return sums[image] + uint64(p.data.Decoding()) }} // see shareKey
	outputs.Compute = p.model.Computation(p.data, model.StreamConfig{SkipBroken: true, Threads: e.Threads}, (*model.Result).Row, func(int, model.Result) error { return nil })
	return outputs.Ensure(ctx, e.ofLanes(numbers, lanes))
}

// ofLanes returns some lanes' part of a list of images.
func (e *evaluation) ofLanes(numbers, lanes []int) (own []int) {
	for _, lane := range lanes {
		own = append(own, numbers[lane*len(numbers)/e.job.Spec.Lanes:(lane+1)*len(numbers)/e.job.Spec.Lanes]...)
	}
	return own
}

func (p pass) images(ctx context.Context) ([]int, error) {
	numbers, err := p.data.Spread(ctx, p.limit)
	if err != nil || !p.labelled {
		return numbers, err
	}
	labels, err := p.data.Labels(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(numbers, func(image int) bool { return labels[image] < 0 }), nil
}

// open returns the stored outputs of a network. A student is known by its weights, since only one worker reads it from its folder.
func (s *Shares) open(ctx context.Context, m *model.Model) (store *feature.Store, err error) {
	weights := m.Digest
	if m.Folder != nil || weights == "" {
		if weights, err = safetensors.Digest(m.Network.Export(m.State)); err != nil {
			return nil, err
		}
	}
	if store, err = feature.NewStore(s.Bucket, []any{weights, m.View().Config(), m.Int8}, m.RowLayout()); err != nil {
		return nil, err
	}
	return store, store.Refresh(ctx)
}

// lookUp returns StreamConfig.stored for a network. What cannot be read counts as missing.
func (s *Shares) lookUp(ctx context.Context, m *model.Model) func(sum string, by augment.Decoding) ([]float32, bool) {
	if s == nil || m.File() != nil {
		return nil
	}
	store, err := s.open(ctx, m)
	var mu sync.Mutex
	return func(sum string, by augment.Decoding) (row []float32, found bool) {
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			row, found, err = store.Append(ctx, nil, model.ShareKey(sum, by))
		}
		s.count(found)
		return row, found
	}
}

// count records a look-up. s may be nil.
func (s *Shares) count(found bool) {
	switch {
	case s == nil:
	case found:
		s.Found.Add(1)
	default:
		s.Missed.Add(1)
	}
}
