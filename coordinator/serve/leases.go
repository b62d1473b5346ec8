package serve

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/lease"
	"pupil/coordinator/internal/purge"
	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
)

// errInUse says that a lease cannot be cleared up yet.
var errInUse = errors.New("its files are still in use")

func checkLease(name string) error {
	if err := wire.CheckName("lease", name); err != nil {
		return refuse(api.Invalid, err.Error())
	}
	return nil
}

// setLease notes which uploads a client holds.
func (s *server) setLease(r *http.Request, _ *control.Service) (any, error) {
	var in api.Lease
	name := r.PathValue("lease")
	if err := errors.Join(checkLease(name), decode(r, &in)); err != nil {
		return nil, err
	}
	return struct{}{}, s.leases.Set(r.Context(), name, in)
}

// keepLease keeps a lease alive while the request is open. An open request needs no bandwidth, and breaks as soon as its client is killed.
func (s *server) keepLease(out *stream, r *http.Request, leader *control.Service) error {
	name := r.PathValue("lease")
	if err := checkLease(name); err != nil {
		return err
	}
	disconnect := s.leases.Connect(name)
	defer func() { disconnect(r.Context().Err() != nil) }()
	if err := out.begin(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), lease.Renewal)
	defer cancel()
	return out.follow(leader.Watch(ctx), func(control.Status) error { return nil }) // also ends with the leadership
}

// endLease answers once a lease is cleared up. If the client does not wait for that, expireLeases does the rest.
func (s *server) endLease(r *http.Request, leader *control.Service) (any, error) {
	name := r.PathValue("lease")
	if err := checkLease(name); err != nil {
		return nil, err
	}
	s.leases.End(name)
	for {
		err := s.clearLease(r.Context(), leader, name)
		if !errors.Is(err, errInUse) || sleep.For(r.Context(), time.Second/10) != nil {
			return struct{}{}, err
		}
	}
}

// expireLeases clears up after the clients that are gone, until ctx ends.
func (s *server) expireLeases(ctx context.Context, leader *control.Service) {
	const usual, afterError = time.Second / 2, 30 * time.Second
	for pause := usual; sleep.For(ctx, pause) == nil; {
		if state := leader.Status().State; state != nil {
			for _, r := range state.Runs {
				if r.Lease != "" {
					s.leases.Expect(r.Lease)
				}
			}
		}
		failed := s.leases.Load(ctx)
		for name := range s.leases.Over() {
			if err := s.clearLease(ctx, leader, name); !errors.Is(err, errInUse) {
				failed = errors.Join(failed, err)
			}
		}
		if pause = usual; failed != nil && ctx.Err() == nil {
			pause = afterError
			s.logger.Warn("could not clear up after clients that are gone; retrying", "err", failed)
		}
	}
}

// clearLease deletes the runs and the temporary uploads of a lease that is over.
func (s *server) clearLease(ctx context.Context, leader *control.Service, name string) error {
	if !s.moving.TryRLock() {
		return errInUse
	}
	defer s.moving.RUnlock()
	s.deleting.Lock()
	defer s.deleting.Unlock()
	held, err := s.leases.Held(ctx)
	l, over := s.leases.Over()[name]
	if err != nil || !over {
		return err
	}
	runs, err := stopRuns(ctx, leader, name)
	if err != nil {
		return err
	}
	for _, run := range runs {
		if _, err := s.deleteRun(ctx, leader, run, false); err != nil {
			return err
		}
	}
	var temporary []string
	for folder, goes := range l.Uploads {
		if goes {
			temporary = append(temporary, folder)
		}
	}
	if slices.ContainsFunc(temporary, s.leases.Receiving) {
		return errInUse
	}
	if err := s.ownsStorage(ctx); err != nil {
		return err
	}
	plan, err := purge.Uploads(ctx, s.config.Storage, leader.Status().State, temporary, held...)
	if err == nil {
		err = plan.Delete(ctx)
	}
	if err != nil {
		return err
	}
	defer s.claim.Vacate(ctx)
	return s.leases.Remove(ctx, name)
}

// stopRuns cancels the runs of a lease. It returns their names once the workers have left them all, and errInUse until then.
func stopRuns(ctx context.Context, leader *control.Service, name string) (runs []string, err error) {
	const lastWrites = time.Second // workers do not confirm that they have dropped a cancelled shard
	state := leader.Status().State
	if state == nil {
		return nil, errInUse
	}
	for _, r := range state.Runs {
		if r.Lease != name {
			continue
		}
		if !r.Phase.Over() && !r.StopAsked {
			if err := leader.Cancel(ctx, r.Run, "its client is gone"); err != nil && !errors.Is(err, cluster.ErrRefused) {
				return nil, err
			}
		}
		writing := r.Phase != cluster.Finished && !r.Begun && time.Since(r.Since) < lastWrites
		if !r.Phase.Over() || writing || slices.ContainsFunc(state.Workers, func(w cluster.Worker) bool { return w.Run == r.Run }) {
			err = errInUse
		}
		runs = append(runs, r.Run)
	}
	return runs, err
}
