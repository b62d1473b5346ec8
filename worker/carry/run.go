package carry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"pupil/internal/base/version"
	"pupil/internal/data/viewset"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/kernel"
	"pupil/internal/learn/stored"
	"pupil/internal/ops/tracing"
	"pupil/storage"
	"pupil/storage/checkpoint"
	"pupil/worker/agent"
	"pupil/worker/feed"
	"pupil/worker/teachercache"
	"pupil/worker/train"
)

// opening is a run that is being opened, or open.
type opening struct {
	name, digest, storage string
	submitted             int64
	cancel                context.CancelFunc

	reporting sync.WaitGroup
	waited    atomic.Bool
	done      chan struct{} // closed when run and err are set
	run       *run
	err       error
}

func begin(a agent.Assignment, open func(ctx context.Context) (*run, error)) *opening {
	ctx, cancel := context.WithCancel(context.Background())
	o := &opening{name: a.Run, digest: a.Digest, storage: a.Storage, submitted: a.Submitted, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(o.done)
		o.run, o.err = open(ctx)
	}()
	return o
}

// report lets done hear, from a goroutine that ends soon after the opening, how it ended; but not when it was given up, nor when
// somebody waits to hear it already.
func (o *opening) report(done func(error)) {
	if !o.waited.CompareAndSwap(false, true) {
		return
	}
	o.reporting.Go(func() {
		defer o.waited.Store(false)
		<-o.done
		if o.err == nil || !errors.Is(o.err, context.Canceled) {
			done(o.err)
		}
	})
}

// failed says whether the opening has ended with an error.
func (o *opening) failed() bool {
	select {
	case <-o.done:
		return o.err != nil
	default:
		return false
	}
}

func (o *opening) is(a agent.Assignment) bool {
	return o.name == a.Run && o.digest == a.Digest && o.storage == a.Storage && (o.submitted == a.Submitted || o.submitted == 0 || a.Submitted == 0)
}

func (o *opening) close(logger *slog.Logger) {
	o.cancel()
	<-o.done
	o.reporting.Wait()
	if o.run != nil {
		o.run.close(logger.With("job", o.name))
	}
}

// run is a run with all that a worker keeps of it from generation to generation.
type run struct {
	job      *setup.Job
	bucket   storage.Bucket
	identity checkpoint.Manifest
	keeper   *Keeper
	state    *train.State
	product  product // once the steps have ended
	source   *feed.Carrier
	cache    *teachercache.Cache // of the teacher's outputs; nil: none
	record   *recorder           // nil: none
	later    viewset.Writer      // of a job with views.interval; else nil
	trainer  *train.Trainer
	control  *control
	logger   *slog.Logger
	noted    bool // the job's notes were reported

	need      wire.Need
	evaluates bool // the workers end the run with its evaluation and summary
}

// newRun opens what an assignment names. A store that does not answer is asked again: other workers may train, and wait for this one.
func (t *Trainer) newRun(ctx context.Context, a agent.Assignment) (r *run, err error) {
	away := func(err error) bool {
		return errors.Is(err, storage.ErrUnavailable) || errors.Is(err, stored.ErrUnstored)
	}
	err = retry(ctx, storeTime, away, t.Logger.With("job", a.Run), "a store does not answer", func() (err error) {
		r, err = t.openRun(ctx, a)
		return err
	})
	return r, err
}

// storeTime is how long a store may be away when a run is opened.
const storeTime = 2 * time.Minute

func (t *Trainer) openRun(ctx context.Context, a agent.Assignment) (*run, error) {
	bucket, record, err := t.openStorage(ctx, a.Storage, a.Spec)
	if err != nil {
		return nil, err
	}
	j, err := setup.OpenWarm(ctx, a.Spec, bucket, &t.teachers)
	if err == nil {
		err = checkData(ctx, j)
	}
	if err != nil {
		return nil, err
	}
	j.Threads = t.Threads
	r := &run{job: j, bucket: bucket, control: &control{metrics: t.Metrics, images: a.Spec.Batch / a.Spec.Lanes, planned: j.Steps}, logger: t.Logger}
	r.evaluates = record.Evaluate
	if r.state, err = FirstState(ctx, j); err != nil {
		return nil, err
	}
	r.identity = checkpoint.Manifest{
		Job: a.Digest, Dataset: j.Refit.Digest(j.Data.Digest()), Teacher: j.TeachersDigest(), Kernel: kernel.Class(), CodeVersion: t.Version,
		Numerics: version.Numerics(),
	}
	judge, err := newValidator(ctx, j)
	if err != nil {
		return nil, err
	}
	if err := t.openKeeper(ctx, r, judge); err != nil {
		return nil, err
	}
	teacher, err := j.FreezeTeacher()
	if err != nil {
		return nil, err
	}
	head, answers, err := t.answers(ctx, j)
	if err != nil {
		return nil, err
	}
	taught := feed.Config{Places: make(chan struct{}, t.Threads)}
	features, err := t.addTargets(ctx, r, head, &taught)
	if err != nil {
		return nil, fmt.Errorf("teacher.once: %w", err)
	}
	scenes, err := j.Composer(ctx, answers)
	if err != nil {
		return nil, err
	}
	if r.need, err = need(j, teacher != nil, len(answers)+len(taught.Features)); err != nil {
		return nil, err
	}
	if scenes != nil { // they bring the answers along
		answers = nil
	}
	taught.Answers, taught.Scenes = answers, scenes
	if taught.Untaught, err = j.Untaught(ctx); err != nil {
		return nil, err
	}
	rounding, err := roundingOf(ctx, j)
	if err != nil {
		return nil, err
	}
	source, err := t.openSource(r, a, taught)
	if err != nil {
		return nil, err
	}
	images := j.Data.Count() + j.Refit.Count
	r.trainer, err = train.New(train.Config{
		Batch: a.Spec.Batch, Lanes: a.Spec.Lanes, Threads: t.Threads, Places: taught.Places, Steps: j.Steps,
		Epoch:   func(step int) int { return step / j.Order.StepsPerEpoch() },
		Student: j.Trained, Halved: j.Halved, HalfEvery: a.Spec.Student.HalfEvery,
		Freeze: a.Spec.Student.Freeze, FreezeNorms: a.Spec.Student.FreezeNorms, WideStatistics: a.Spec.WideStatistics,
		Teacher: teacher, Answers: len(answers) / images, Features: features, Loss: j.Loss, Heads: j.Heads, Scenes: j.Scenes,
		Schedule: scheduleOf(j), Refit: refitScheduleOf(j, j.Steps), Retiming: j.Retiming, Rounding: rounding,
		GradientBits: a.Spec.GradientBits, ClipNorm: a.Spec.Optimizer.ClipNorm, Collapse: train.Collapse(a.Spec.Collapse), Plateau: r.plateau(judge), Cooldown: r.cooldown(judge),
		RankEvery: a.Spec.Health.RankEvery, CheckpointStep: a.Spec.Checkpoint.Every, BucketBytes: a.Spec.Bucket, CompareEvery: compareEvery, Source: source, Control: r.control,
		Trace: r.control.traces(t.Tracing, tracing.Run{Name: a.Run, Digest: a.Digest, Storage: a.Storage}),
	}, r.state)
	if err != nil {
		r.source.Close()
		return nil, err
	}
	return r, nil
}

// openKeeper makes ready what stores the checkpoints.
func (t *Trainer) openKeeper(ctx context.Context, r *run, judge *validator) error {
	judging, err := r.checkpoints(ctx, judge)
	if err != nil {
		return err
	}
	c := r.job.Spec.Checkpoint
	r.keeper = NewKeeper(KeeperConfig{
		Bucket: r.bucket, Identity: r.identity, Retention: retention(c), Unsaved: c.MaxUnsaved(),
		Saved: func(step int) {
			t.Metrics.Checkpointed()
			r.control.now.Load().session.Checkpointed(step)
		},
		Describe: func(s train.Snapshot) (map[string]string, error) { return ofSnapshot(r.job, s) },
		Judge:    judging,
		Notice:   func(text string) { r.control.now.Load().session.Notice(text) },
		Logger:   t.Logger,
	})
	r.control.keeper = r.keeper
	return nil
}

// openSource makes ready what feeds the lanes, with what the teacher has to say of the images.
func (t *Trainer) openSource(r *run, a agent.Assignment, taught feed.Config) (train.Source, error) {
	j := r.job
	c := feed.Config{
		Data: j.Data, Order: j.Order, Views: j.Views, Channels: j.Channels(), Mix: a.Spec.Views.Mix,
		Answers: taught.Answers, Features: taught.Features, ReadFeatures: taught.ReadFeatures, Untaught: taught.Untaught, Scenes: taught.Scenes,
		Stored: j.Stored, ReadStored: taught.ReadStored, Patches: taught.Patches, HeldOut: j.Refit.Data, HeldOutLabels: j.Refit.Labels,
		Seed: a.Spec.Seed, SkipBroken: a.Spec.Dataset.Broken == job.BrokenSkip, Workers: t.Threads, Places: taught.Places,
	}
	var err error
	if r.cache, err = TeacherCache(j, t.TeacherCache); err != nil {
		return nil, err
	}
	if r.cache != nil { // an interface that holds nil is not nil
		c.TeacherCache = r.cache
	}
	images, err := ImageCache(j, cmp.Or(t.TeacherCache, t.RepeatCache))
	if err != nil {
		return nil, err
	}
	if images != nil {
		c.ImageCache = images
	}
	if r.source, err = feed.NewCarrier(c, j.Steps); err != nil || t.Record == "" {
		return r.source, err
	}
	if r.record, err = newRecorder(r.source, t.Record, a.Run, t.Worker); err != nil {
		r.source.Close()
		return nil, err
	}
	return r.record, nil
}

// prepareRun is newRun for a worker that will run so many lanes.
func (t *Trainer) prepareRun(ctx context.Context, a agent.Assignment, lanes int) (*run, error) {
	r, err := t.newRun(ctx, a)
	if err != nil {
		return nil, err
	}
	if err := r.trainer.Prepare(ctx, r.need.Lanes(t.Memory, lanes)); err != nil {
		r.close(t.Logger)
		return nil, err
	}
	return r, nil
}

// close lets go of all, after a checkpoint under way is written.
func (r *run) close(logger *slog.Logger) {
	if err := r.trainer.Close(); err != nil {
		logger.Error("a checkpoint in progress", "err", err)
	}
	r.keeper.Close()
	r.source.Close()
	if err := r.record.close(); err != nil {
		logger.Error("the record of loaded images", "err", err)
	}
}

// compareEvery is how often workers compare a checksum of their weights. It costs less than a thousandth of a step, and in
// every step it finds a flipped bit before what was computed with it is committed.
const compareEvery = 1

// steps has the trainer do its part of a generation.
func (r *run) steps(ctx context.Context, a agent.Assignment, s agent.Session) (train.Outcome, error) {
	r.control.now.Store(&place{session: s, rank: a.Rank, lanes: len(a.Lanes), generation: a.Generation})
	if a.Rank == 0 && !r.noted {
		r.noted = true
		for _, note := range r.job.Notes {
			s.Notice(note)
		}
	}
	meanwhile, end := r.meanwhile(ctx, a)
	defer end()
	p := train.Part{
		Carried: a.Lanes, Rank: a.Rank, Size: a.Size, Reducer: s.Ring(), Saved: a.RestoreStep, Meanwhile: meanwhile,
		Load: func(ctx context.Context) (train.Snapshot, error) { return r.load(ctx, a.RestoreStep) },
	}
	p.Saver = r.keeper.For(a.Rank, a.Size, a.RestoreStep)
	return r.trainer.Run(ctx, p)
}

// retention is what a job says of the checkpoints that stay.
func retention(c job.Checkpoint) checkpoint.Retention {
	return checkpoint.Retention{
		Last: max(1, c.Keep), Every: c.KeepEvery, Best: c.KeepBest, Metric: c.Metric, Largest: c.Metric != job.MetricLoss,
		Grace: checkpoint.DefaultGrace,
	}
}

// load reads the checkpoint of a step, or the newest whole one if that is damaged. Step -1 is the state before the first
// step.
func (r *run) load(ctx context.Context, step int) (train.Snapshot, error) {
	if step < 0 {
		first, err := FirstState(ctx, r.job)
		if err != nil {
			return train.Snapshot{}, err
		}
		return first.Checkpoint()
	}
	snap, err := r.loadStep(ctx, step)
	if err == nil || !errors.Is(err, checkpoint.ErrDamaged) && !errors.Is(err, storage.ErrNotFound) {
		return snap, err
	}
	newest, _, older := checkpoint.Latest(ctx, r.bucket)
	if older != nil {
		return train.Snapshot{}, errors.Join(err, older)
	}
	r.logger.Warn("a checkpoint is not used; resuming from an older one", "step", step, "err", err, "older", newest.Step)
	r.control.now.Load().session.Notice(fmt.Sprintf("resumes from the checkpoint of step %d, because that of step %d cannot be used: %v",
		newest.Step, step, err))
	return r.loadStep(ctx, newest.Step)
}

// loadStep reads a checkpoint, after a check that it belongs to the same job, data and teacher.
func (r *run) loadStep(ctx context.Context, step int) (train.Snapshot, error) {
	var none train.Snapshot
	want := r.identity
	m, parts, err := checkpoint.Load(ctx, r.bucket, step)
	if err != nil {
		return none, fmt.Errorf("restore step %d: %w", step, err)
	}
	if r.job.Spec.Continues(m.Job, m.Step) && refit.Shortened(m.Meta) == 0 {
		want.Job = m.Job
	}
	for _, x := range []struct{ what, have, want string }{
		{"job", m.Job, want.Job}, {"training images", m.Dataset, want.Dataset}, {"teacher", m.Teacher, want.Teacher},
	} {
		if x.have != x.want {
			return none, fmt.Errorf("restore step %d: the checkpoint does not match the %s (digest %.12s, now %.12s); resume with the original, or start a new run", step, x.what, x.have, x.want)
		}
	}
	if m.Kernel != want.Kernel {
		return none, fmt.Errorf("restore step %d: the checkpoint was written with %s kernels, but this worker uses %s, which gives different bits; "+
			"start it with --kernel %s (or PUPIL_KERNEL)", step, m.Kernel, want.Kernel, m.Kernel)
	}
	if m.Numerics != want.Numerics && m.CodeVersion != want.CodeVersion {
		r.logger.Warn("the checkpoint was written by a build with different numerics; the result will not match that of either build alone",
			"then", m.CodeVersion, "numerics", m.Numerics, "now", want.CodeVersion, "numerics_now", want.Numerics)
	}
	return train.Snapshot{Step: m.Step, Parts: parts, Meta: m.Meta}, nil
}
