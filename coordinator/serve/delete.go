package serve

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/purge"
	"pupil/internal/base/plural"
)

// locked answers while it holds a lock.
func locked(lock sync.Locker, f answer) answer {
	return func(r *http.Request, leader *control.Service) (any, error) {
		lock.Lock()
		defer lock.Unlock()
		return f(r, leader)
	}
}

func (s *server) delete(r *http.Request, leader *control.Service) (any, error) {
	dry, err := option(r, "dry_run")
	if err != nil {
		return nil, err
	}
	after := r.URL.Query()["after"]
	if len(after) > 0 && !dry {
		return nil, refuse(api.Invalid, "after needs dry_run=true")
	}
	return s.deleteRun(r.Context(), leader, r.PathValue("run"), dry, after...)
}

// deleteRun removes a run's files, and then the run. After an interruption, the same call removes the rest.
func (s *server) deleteRun(ctx context.Context, leader *control.Service, name string, dry bool, after ...string) (any, error) {
	state := leader.Status().State
	url, err := s.storageOf(ctx, state, name)
	if err == nil {
		err = s.mayDelete(ctx, state, name, url)
	}
	if err != nil {
		return nil, err
	}
	held, err := s.leases.Held(ctx)
	if err != nil {
		return nil, err
	}
	plan, err := purge.NewPlan(ctx, s.config.Storage, state, name, url, after, held...)
	if err != nil {
		return nil, err
	}
	d := plan.Deletion()
	if d.DryRun = dry; d.DryRun {
		return d, nil
	}
	s.site.History.Drop(name)
	if err := plan.Delete(ctx); err != nil {
		return nil, fmt.Errorf("%w; run %s is partly deleted, so repeat the command", err, name)
	}
	s.claim.Vacate(ctx)
	files := 0
	for _, folder := range d.Removed {
		files += folder.Files
	}
	err = leader.Delete(ctx, name, fmt.Sprintf("%s, %.1f MB", plural.Count(files, "file"), float64(d.Bytes)/1e6))
	if errors.Is(err, cluster.ErrUnknown) { // only its files were left
		err = nil
	}
	return d, err
}

// deleteUnused removes the files that belong to no run.
func (s *server) deleteUnused(r *http.Request, leader *control.Service) (any, error) {
	dry, err := option(r, "dry_run")
	if err != nil {
		return nil, err
	}
	state := leader.Status().State
	if state == nil {
		return nil, errNoLeader
	}
	if err := s.ownsStorage(r.Context()); err != nil {
		return nil, err
	}
	held, err := s.leases.Held(r.Context())
	if err != nil {
		return nil, err
	}
	plan, err := purge.Unused(r.Context(), s.config.Storage, state, held...)
	if err != nil {
		return nil, err
	}
	d := plan.Deletion()
	if d.DryRun = dry; !dry {
		err = plan.Delete(r.Context())
		s.claim.Vacate(r.Context())
	}
	return d, err
}

// option reads a parameter of a request that is true or false.
func option(r *http.Request, name string) (bool, error) {
	value := r.URL.Query().Get(name)
	if value != "" && value != "true" && value != "false" {
		return false, refuse(api.Invalid, fmt.Sprintf("%s is %.20q; give true or false", name, value))
	}
	return value == "true", nil
}
