package carry

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/learn/stored"
	"pupil/storage"
	"pupil/worker/agent"
)

// The workers share a run's evaluation through its storage. Each runs the networks on its lanes' part of the images, and has a mark there meanwhile. Rank 0
// waits for the marks to go, and then evaluates as if it were alone, computing only what it does not find. So it needs none of the others.

// sharesFolder is in a run's storage until its summary is written.
const sharesFolder = "evaluation-shares"

// marks is the prefix of a generation's marks.
func marks(a agent.Assignment) string { return fmt.Sprintf("%s/busy-%d/", sharesFolder, a.Generation) }

// evaluation returns the settings of a run's evaluation.
func (t *Trainer) evaluation(r *run, a agent.Assignment) evaluate.Config {
	c := evaluate.Config{Threads: t.Threads, Cache: t.FeatureCache, Run: r.bucket, Place: a.Storage, Brief: a.Spec.Evaluate.Brief, Stored: true}
	if a.Size > 1 {
		c.Shares = &evaluate.Shares{Bucket: storage.Prefix(r.bucket, sharesFolder)}
	}
	return c
}

// assist computes the share of a worker other than rank 0. It gives up when the coordinator wants something else of it, or the share comes too late.
func (t *Trainer) assist(ctx context.Context, r *run, a agent.Assignment, session agent.Session) {
	wanted, cancel := watched(ctx, func(ctx context.Context) error {
		for session.Requested() == agent.GoOn && !r.summarised(ctx) {
			if err := sleep.For(ctx, time.Second); err != nil {
				return err
			}
		}
		return errors.New("it is no longer wanted")
	})
	defer cancel()
	mark := fmt.Sprint(marks(a), a.Rank)
	err := storage.WriteAll(wanted, r.bucket, mark, nil)
	if err == nil {
		err = evaluate.ComputeShare(wanted, r.product.job, r.product.Student(), r.product.Measured, a.Lanes, t.evaluation(r, a))
	}
	if err = errors.Join(err, r.bucket.Delete(ctx, mark)); err != nil && wanted.Err() == nil {
		t.Logger.Warn("this worker's share of the evaluation is left to rank 0", "job", a.Run, "err", err)
	}
	if r.summarised(ctx) { // rank 0 may have tidied up before this worker's last write
		t.dropShares(ctx, r, a)
	}
}

func (r *run) summarised(ctx context.Context) bool {
	found, _ := r.bucket.List(ctx, wire.SummaryName) // it is asked again
	return slices.ContainsFunc(found, func(o storage.Object) bool { return o.Key == wire.SummaryName })
}

// gatherShares computes rank 0's share, and waits for the others no longer than it would take to compute theirs.
func (t *Trainer) gatherShares(ctx context.Context, r *run, a agent.Assignment, c evaluate.Config) error {
	const pause = 100 * time.Millisecond
	began := time.Now()
	if err := evaluate.ComputeShare(ctx, r.product.job, r.product.Student(), r.product.Measured, a.Lanes, c); err != nil {
		return err
	}
	done, lane := time.Now(), time.Since(began)/time.Duration(max(1, len(a.Lanes)))
	for {
		busy, err := r.bucket.List(ctx, marks(a))
		if err != nil {
			return err
		}
		var theirs time.Duration
		for rank, m := range a.Members {
			if slices.ContainsFunc(busy, func(o storage.Object) bool { return o.Key == fmt.Sprint(marks(a), rank) }) {
				theirs += lane * time.Duration(len(m.Lanes))
			}
		}
		if time.Since(done) >= theirs {
			return nil
		}
		if err := sleep.For(ctx, pause); err != nil {
			return err
		}
	}
}

func (t *Trainer) dropShares(ctx context.Context, r *run, a agent.Assignment) {
	if err := stored.Drop(ctx, r.bucket, sharesFolder+"/"); err != nil && ctx.Err() == nil {
		t.Logger.Warn("the run's folder "+sharesFolder+" is no longer needed, but could not be deleted", "job", a.Run, "err", err)
	}
}
