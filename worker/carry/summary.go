package carry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/kernel"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/worker/agent"
)

// tally adds up the steps that this worker has reported.
type tally struct {
	mu     sync.Mutex
	sum    evaluate.Summary
	images int
}

func (t *tally) add(r wire.Report) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := &t.sum
	if s.Health == nil {
		s.Health = map[string]float64{}
	}
	maps.Copy(s.Health, r.Health)
	s.Loss, s.MutualInformation, s.UsedClasses = r.Loss, r.MutualInformation, int(r.Health["used_classes"])
	s.SkippedImages += int(r.Health["skipped"])
	s.SaturatedValues += int(r.Health["saturated"])
	s.Seconds += r.Seconds
	if t.images += r.Images; s.Seconds > 0 {
		s.ImagesPerSecond = float64(t.images) / s.Seconds
	}
}

func (t *tally) summary() evaluate.Summary {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sum
}

// summarise evaluates the finished student and writes the run's summary. It is rank 0's last duty, so if this worker dies, the next one repeats it.
func (t *Trainer) summarise(ctx context.Context, r *run, a agent.Assignment, session agent.Session, out agent.Outcome) error {
	s := r.control.tally.summary()
	s.Job, s.JobDigest, s.Kernel, s.Version = a.Spec.Name, a.Digest, kernel.Class(), t.Version
	s.Outcome, s.Steps, s.TotalSteps, s.WeightsSHA256 = string(out.Kind), out.Step, out.Step, out.WeightsSHA256
	s.Workers, s.Threads, s.Faces = a.Size, t.Threads, a.Spec.Dataset.Faces
	if out.Step < r.job.Steps && a.Spec.Cooldown.Patience > 0 {
		s.PlannedSteps = r.job.Steps
	}
	s.Folder = a.Storage
	s.Student, _ = location.Join(a.Storage, wire.StudentFolder) // the URL has been opened
	session.Notice(wire.Evaluating)
	report, err := t.evaluate(ctx, r, a, session)
	switch {
	case err == nil:
		s.Report = *report
	case ctx.Err() != nil:
		return context.Cause(ctx)
	default: // the student is worth having without its figures
		session.Notice(fmt.Sprintf("the evaluation failed, so %s has no accuracy: %v; to repeat it, use pupil eval --write", wire.SummaryName, err))
	}
	s.Ended = time.Now().UTC()
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", wire.SummaryName, err)
	}
	err = persist(ctx, session.Notice, wire.SummaryName, func() error { return storage.WriteAll(ctx, r.bucket, wire.SummaryName, append(data, '\n')) })
	if err == nil {
		t.dropShares(ctx, r, a)
	}
	return err
}

func (t *Trainer) evaluate(ctx context.Context, r *run, a agent.Assignment, session agent.Session) (report *evaluate.Report, err error) {
	ctx, cancel := watched(ctx, func(ctx context.Context) error { return awaitStop(ctx, session) })
	defer cancel()
	c := t.evaluation(r, a)
	if s := c.Shares; s != nil {
		if err := t.gatherShares(ctx, r, a, c); err != nil && ctx.Err() == nil {
			t.Logger.Warn("evaluating without waiting for the other workers", "job", a.Run, "err", err)
		}
		defer func() {
			t.Logger.Info("the evaluation's outputs", "job", a.Run, "from_shares", s.Found.Load(), "computed", s.Missed.Load())
		}()
	}
	away := func(err error) bool { return errors.Is(err, storage.ErrUnavailable) }
	err = retry(ctx, storeTime, away, t.Logger.With("job", a.Run), "a store does not answer", func() (err error) {
		report, err = (&evaluate.Run{Job: r.job, Place: a.Storage, Folder: r.bucket}).Conclude(ctx, c)
		return err
	})
	return report, err
}

// watched returns a context that ends when watch returns, with its error. cancel ends it sooner, and waits for watch.
func watched(parent context.Context, watch func(context.Context) error) (_ context.Context, cancel func()) {
	ctx, end := context.WithCancelCause(parent)
	var watching sync.WaitGroup
	watching.Go(func() { end(watch(ctx)) })
	return ctx, func() {
		end(nil)
		watching.Wait()
	}
}

// awaitStop returns a while after the run was told to stop. Most evaluations end by then, and a worker that is only leaving has gone.
// The coordinator withdraws a stop that was only to free the workers for another run.
func awaitStop(ctx context.Context, session agent.Session) error {
	const grace = time.Minute
	for waited := time.Duration(0); waited < grace; waited += time.Second {
		if err := sleep.For(ctx, time.Second); err != nil {
			return err
		}
		if session.Requested() != agent.Stop {
			waited = 0
		}
	}
	return errors.New("the run was cancelled")
}
