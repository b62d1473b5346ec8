// Package carry runs the coordinator's assignments: it opens what the job names, trains, and writes the student. The opened data, the training state and
// the lanes' graphs are kept from one generation of a run to the next.
package carry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"pupil/allreduce"
	"pupil/internal/base/plural"
	"pupil/internal/base/sleep"
	"pupil/internal/base/system"
	"pupil/internal/base/warm"
	"pupil/internal/job/card"
	"pupil/internal/job/learned"
	"pupil/internal/job/refit"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/learn/featurecache"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/ops/metrics"
	"pupil/internal/ops/tracing"
	"pupil/internal/teach"
	"pupil/storage"
	"pupil/storage/diskcache"
	"pupil/storage/safetensors"
	"pupil/worker/agent"
	"pupil/worker/train"
)

// Trainer runs lanes for the agent. It implements agent.Trainer.
type Trainer struct {
	Threads int    // lanes that compute at the same time; at least 1
	Version string // of this build, for the checkpoints
	Worker  string // its name, for Record
	Record  string // folder that gets WORKER.jsonl with what the lanes were fed; "": none
	Logger  *slog.Logger
	Metrics *metrics.Worker // nil: none
	Tracing *tracing.Tracer // of steps; nil: none

	TeacherCache *diskcache.Cache // of teachers' outputs; nil: none
	RepeatCache  *diskcache.Cache // for jobs with views.repeat where there is no TeacherCache; nil: the default

	FeatureCache *featurecache.Cache // for jobs with teacher.head; nil: none

	Reporter Reporter // nil: it refuses jobs with teacher.report

	Attach Attacher // nil: a run's storage is taken on trust

	BestKernel string // the class that it returns to after a run that needs another; "": it never switches

	Memory int64 // bytes that it may use; 0: no lanes are refused

	need       wire.Need    // of the run that Train has opened last
	teachers   warm.Cache   // from one run to the next
	computing  sync.RWMutex // shared by the methods; exclusive while the kernels are switched
	opening    *opening     // of the run that was worked on last; nil: none
	extraction *extraction  // of the agent's goroutine for extraction; nil: none
	packing    *packing     // likewise
}

// Reporter writes what a job with teacher.report asks for into its run. The features are stored, and c says where.
type Reporter interface {
	Report(ctx context.Context, j *setup.Job, c teach.ExtractConfig, pace wire.Pace) error
}

// Attacher makes a cluster's storage reachable from this process. It is called before each run, from any goroutine.
type Attacher interface {
	Attach(ctx context.Context) error
}

var (
	_ agent.Looker   = (*Trainer)(nil)
	_ agent.Trainer  = (*Trainer)(nil)
	_ agent.Preparer = (*Trainer)(nil)
	_ agent.Sizer    = (*Trainer)(nil)
)

// Train does a worker's part of a generation, from where the workers of it stand.
func (t *Trainer) Train(ctx context.Context, a agent.Assignment, s agent.Session) (agent.Outcome, error) {
	defer system.KeepAwake()()
	t.Metrics.Part(a.Run, a.Generation, a.Rank, len(a.Lanes))
	out, err := t.train(ctx, a, s)
	interrupted := err != nil && (ctx.Err() != nil || errors.Is(err, agent.ErrInterrupted) || agent.Interruption(err))
	t.Metrics.Left(interrupted, err == nil && out.Kind == wire.Yielded, err != nil && !interrupted)
	return out, err
}

func (t *Trainer) train(ctx context.Context, a agent.Assignment, s agent.Session) (agent.Outcome, error) {
	t.need = wire.Need{}
	release, err := t.useKernel(ctx, a.Kernel)
	if err != nil {
		return agent.Outcome{}, err
	}
	defer release()
	defer t.keepTeachers(0)()
	r, err := t.open(ctx, a)
	if err != nil {
		return agent.Outcome{}, err
	}
	t.need = r.need
	if err := t.checkMemory(len(a.Lanes)); err != nil {
		return agent.Outcome{}, err
	}
	defer t.keepTeachers(r.need.Shared + int64(len(a.Lanes))*r.need.Lane)()
	outcome, err := r.steps(ctx, a, s)
	switch {
	case errors.Is(err, train.ErrDiverged):
		return agent.Outcome{}, fmt.Errorf("%w: %w", agent.ErrInterrupted, err)
	case errors.Is(err, train.ErrOtherDiverged):
		return agent.Outcome{}, fmt.Errorf("%w: %w", allreduce.ErrMismatch, err)
	case err != nil:
		if ctx.Err() == nil && !agent.Interruption(err) { // what is left may be in the middle of an update
			t.closeRun()
		}
		return agent.Outcome{}, err
	}
	if outcome == train.Yielded {
		return agent.Outcome{Kind: wire.Yielded, Step: r.state.Step}, nil
	}
	if outcome == train.Finished && a.Spec.Plateau.Patience > 0 && r.state.Step < r.job.Steps && a.Rank == 0 {
		s.Notice(fmt.Sprintf("stopping early after step %d of %d: the last %s of the held-out images showed no improvement (plateau.patience)",
			r.state.Step, r.job.Steps, plural.Count(r.state.Learning.Since, "measurement")))
	}
	if c := r.cache; c != nil {
		found, computed := c.Counts()
		t.Logger.Info("the teacher's outputs", "job", a.Run, "from_cache", found, "computed", computed)
	}
	if err := r.keeper.Flush(ctx, a.Rank); err != nil {
		return agent.Outcome{}, err
	}
	if r.product = productOf(r.job, r.state); outcome == train.Finished {
		if r.product, err = r.chooseProduct(ctx, t.evaluation(r, a)); err != nil {
			return agent.Outcome{}, err
		}
	}
	out, err := finish(ctx, s.Notice, r.bucket, r.product, a.Rank, outcome)
	if err != nil || out.Kind != wire.Finished || !r.evaluates {
		return out, err
	}
	if a.Rank == 0 {
		return out, t.summarise(ctx, r, a, s, out)
	}
	t.assist(ctx, r, a, s)
	return out, context.Cause(ctx)
}

// Close lets go of all that was kept for another generation, after a checkpoint under way is written.
func (t *Trainer) Close() {
	t.computing.RLock()
	defer t.computing.RUnlock()
	t.closeRun()
}

func (t *Trainer) closeRun() {
	if t.opening != nil {
		t.opening.close(t.Logger)
		t.opening = nil
	}
}

// open returns the run of an assignment: the one that was handled before, or one that is opened now. It continues opening
// when ctx ends, for the next generation.
func (t *Trainer) open(ctx context.Context, a agent.Assignment) (*run, error) {
	if t.opening != nil && !t.opening.is(a) {
		t.closeRun()
	}
	if t.opening == nil {
		t.opening = begin(a, func(ctx context.Context) (*run, error) { return t.newRun(ctx, a) })
	}
	o := t.opening
	select {
	case <-o.done:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if o.err != nil {
		t.opening = nil
	}
	return o.run, o.err
}

// Prepare opens a run alongside all else, so that Train begins at once. It implements agent.Preparer.
func (t *Trainer) Prepare(m wire.Prepare, done func(error)) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	release, err := t.useKernel(ctx, m.Kernel)
	if err != nil {
		return // the coordinator repeats an order that still holds
	}
	defer release()
	a := agent.Assignment{Run: m.Run, Spec: m.Spec, Digest: m.Digest, Storage: m.Storage, Submitted: m.Submitted}
	if t.opening != nil && (!t.opening.is(a) || t.opening.failed()) {
		t.closeRun()
	}
	if t.opening == nil {
		t.Logger.Info("preparing", "job", m.Run)
		t.opening = begin(a, func(ctx context.Context) (*run, error) { return t.prepareRun(ctx, a, m.Lanes) })
	}
	t.opening.report(done)
}

// finish reports how training ended; rank 0 also writes the finished student.
func finish(ctx context.Context, notice func(string), run storage.Bucket, state product, rank int, o train.Outcome) (agent.Outcome, error) {
	digest, err := state.Digest()
	if err != nil {
		return agent.Outcome{}, err
	}
	out := agent.Outcome{Kind: wire.Stopped, Step: state.Step, WeightsSHA256: digest}
	if o != train.Finished {
		return out, nil
	}
	out.Kind = wire.Finished
	if rank == 0 {
		write := func() error { return writeStudent(ctx, run, state, digest) }
		if err := persist(ctx, notice, "the student", write); err != nil {
			if ctx.Err() == nil {
				err = fmt.Errorf("%w: %v", train.ErrUnsaved, err) // no interruption, whatever the cause
			}
			return agent.Outcome{}, fmt.Errorf("write the student: %w", err)
		}
	}
	return out, nil
}

// retry does something again for a while, as long as its error is one that may pass. A full disk is waited for as in persist.
func retry(ctx context.Context, within time.Duration, passes func(error) bool, logger *slog.Logger, failure string, do func() error) error {
	began := time.Now()
	for pauses := sleep.Doubling(firstPause, mostPause); ; {
		err := do()
		pause := nextPause(pauses, err)
		if system.DiskFull(err) {
			within = min(within, fullWait)
		}
		if err == nil || !passes(err) || time.Since(began)+pause > within {
			return err
		}
		logger.Warn(failure+"; trying again", "in", pause, "err", err)
		if ended := sleep.For(ctx, pause); ended != nil {
			return errors.Join(err, ended)
		}
	}
}

// writeStudent writes the student, config.json last: with it the folder is whole, and gets its card. After a refit it first writes the network to measure.
func writeStudent(ctx context.Context, run storage.Bucket, state product, digest string) error {
	j := state.job
	history, err := learned.OfJob(ctx, run, j.Spec, j.Data)
	if err != nil {
		return err
	}
	sources, err := learned.OriginOfJob(ctx, run, j.Spec)
	if err != nil {
		return err
	}
	save := func(folder storage.Bucket, weights *graph.State, step int, digest string) error {
		network, weights, err := nn.Saved(j.Student, weights)
		if err == nil && digest == "" { // the folder has no prior
			digest, err = safetensors.Digest(network.Export(weights))
		}
		if err != nil {
			return err
		}
		config := described(j, step, state.averaged, state.Measured != nil && step == state.Step, digest)
		config.Projection, config.Provenance.Lost = network.Config().Projection, state.lost
		m, err := metadata(config)
		if err == nil {
			sources.Put(m)
			err = cmp.Or(history.Write(ctx, folder), sources.Write(ctx, folder, nn.WeightsFile))
		}
		if err != nil {
			return err
		}
		return nn.SaveFolder(ctx, folder, network, weights, config, m)
	}
	if state.Measured != nil {
		if err := save(storage.Prefix(run, refit.Folder), state.Measured, j.Refit.Start(state.Step), ""); err != nil {
			return err
		}
		if history, err = history.With(ctx, j.Refit.Data); err != nil {
			return err
		}
	}
	folder := storage.Prefix(run, wire.StudentFolder)
	if prior := state.ExportPrior(); prior != nil {
		if err := safetensors.Put(ctx, folder, nn.PriorFile, prior); err != nil {
			return err
		}
	}
	if err := save(folder, state.Student(), state.Step, digest); err != nil {
		return err
	}
	var facts card.Facts
	if err := facts.SetRun(ctx, run, j, state.Measured != nil); err != nil {
		return err
	}
	_, err = card.Write(ctx, folder, facts) // The evaluation adds the scores.
	return err
}
