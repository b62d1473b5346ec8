package control

import (
	"context"
	"fmt"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/base/subset"
	"pupil/internal/job/wire"
)

// Submit adds a run, which begins when it is its turn and its workers are there. It returns when the run is durable.
func (s *Service) Submit(ctx context.Context, sub cluster.Submission) error {
	return s.take(ctx, sub, cluster.Submit{Submission: sub})
}

// Resume lets a run that has stopped or failed begin again, in a new generation, from the checkpoint of step
// sub.Restore (-1: from the beginning). The job must be the same; where things lie, the storage and the number of
// workers may differ from what was submitted.
func (s *Service) Resume(ctx context.Context, sub cluster.Submission) error {
	return s.take(ctx, sub, cluster.Resume{Submission: sub})
}

// take puts a submission into the log, unless it could not be sent to workers.
func (s *Service) take(ctx context.Context, sub cluster.Submission, c cluster.Command) error {
	size, err := sizeOf(sub)
	if err != nil {
		return err
	}
	return s.call(ctx, func() error {
		if most := s.nc.MaxPayload(); int64(size) > most {
			return fmt.Errorf("run %s: its job needs messages of %d bytes, but the NATS server allows at most %d (max_payload)", sub.Run, size, most)
		}
		return s.apply(c)
	})
}

// sizeOf is the size of a run's largest message to workers.
func sizeOf(sub cluster.Submission) (int, error) {
	if err := wire.CheckName("run", sub.Run); err != nil {
		return 0, err
	}
	if sub.Spec == nil || sub.Spec.Lanes < 1 {
		return 0, fmt.Errorf("run %s has no job, or one without lanes", sub.Run)
	}
	all := cluster.Member{Worker: "any", Lanes: subset.All(sub.Spec.Lanes)}
	p := cluster.Plan{Generation: 1, Restore: sub.Restore, Members: []cluster.Member{all}}
	r := cluster.Run{Submission: sub, Plan: &p}
	data, err := wire.Encode(plan(&r, 0, time.Second))
	if err != nil {
		return 0, fmt.Errorf("run %s: %w", sub.Run, err)
	}
	return len(data), nil
}

// Stop asks the active run to stop after a step and to save a checkpoint. It returns when that is noted; watch for the
// phase. Without an active run it does nothing.
func (s *Service) Stop(ctx context.Context, reason string) error {
	return s.call(ctx, func() error {
		r := s.state.Active()
		if r == nil {
			return nil
		}
		return s.apply(cluster.StopRequested{Run: r.Run, Reason: wire.Clip(reason)})
	})
}

// Cancel asks a run to stop, as Stop does.
func (s *Service) Cancel(ctx context.Context, run, reason string) error {
	return s.call(ctx, func() error { return s.apply(cluster.StopRequested{Run: run, Reason: wire.Clip(reason)}) })
}

// Delete takes a run that is over out of the state, after its files were deleted.
func (s *Service) Delete(ctx context.Context, run, reason string) error {
	return s.call(ctx, func() error { return s.apply(cluster.Forgotten{Run: run, Reason: reason, Deleted: true}) })
}

// Apply puts a command into the log that needs no preparation, such as a notice or a run that was found in the storage.
func (s *Service) Apply(ctx context.Context, c cluster.Command) error {
	return s.call(ctx, func() error { return s.apply(c) })
}

// AddToken makes a token of the API known.
func (s *Service) AddToken(ctx context.Context, c cluster.TokenAdded) error {
	return s.call(ctx, func() error { return s.apply(c) })
}

// RemoveToken makes one void.
func (s *Service) RemoveToken(ctx context.Context, name string) error {
	return s.call(ctx, func() error { return s.apply(cluster.TokenRemoved{Name: name}) })
}

// WorkerEnded is WorkerLost for a parent that may let another process follow in the worker's place: then one that never came does
// not count against a run. known says whether the reason is in the run's events now. It is not when the worker has left, or others
// have seen it go sooner and the events give what they saw.
func (s *Service) WorkerEnded(ctx context.Context, worker, reason string, follows bool) (known bool, err error) {
	err = s.call(ctx, func() error {
		if follows && s.state.Worker(worker) == nil {
			return nil
		}
		err := s.lose(worker, "", wire.Clip(reason))
		known = err == nil
		if err != nil && s.fatal != nil {
			return err
		}
		return nil // it was not there
	})
	return known, err
}

// call lets Run's goroutine make a call and settle what follows.
func (s *Service) call(ctx context.Context, f func() error) error {
	c := call{make: f, done: make(chan error, 1)}
	select {
	case s.calls <- c:
	case <-s.ended:
		return ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return <-c.done // the loop ends only between calls
}
