package serve

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/catalogue"
	"pupil/coordinator/internal/owner"
	"pupil/internal/base/sleep"
	"pupil/internal/base/usage"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
	"pupil/storage/location"
)

func (s *server) newClaim() *owner.Claim {
	host, _ := os.Hostname() // the id and the address suffice
	return &owner.Claim{
		Storage: s.config.Storage, Self: owner.Leader{ID: s.config.ID, Host: host, Address: s.address(), Process: s.roster.process},
		HasLed: func(process string) bool { return slices.Contains(s.log.State().Leaders, process) },
	}
}

// takeStorage makes this cluster the owner of its storage, or returns owner.ErrTaken. A storage that fails must not leave the cluster without a leader, so
// keepStorage then takes the storage later.
func (s *server) takeStorage(ctx context.Context) error {
	m, err := s.claim.Check(ctx, s.config.Storage)
	if errors.Is(err, owner.ErrTaken) {
		const text = "checking whether another cluster still uses the storage, which takes up to 10 seconds"
		s.logger.Info(text, "coordinator", m.ID, "host", m.Host)
		s.trouble.Store(new("it is " + text))
		err = s.claim.Watch(ctx, s.config.Storage)
	}
	if errors.Is(err, owner.ErrTaken) {
		if err := s.log.Verify(); err != nil { // the mark may be that of this cluster's next leader
			return err
		}
		return usage.Errorf("%w; stop that cluster first, or give this one another --storage, such as a copy", err)
	}
	if err == nil {
		s.learnMark(&m)
		s.isCopy.Store(m.Storage != "" && m.Storage != s.config.Storage)
		if !s.claim.Ours(m) { // else the former leader's mark stays until the log names this process
			_ = s.claim.Renew(ctx, s.learnMark) // keepStorage tries again, and reports a failure
		}
	}
	return ctx.Err()
}

// learnMark exchanges what this coordinator and the mark know about the storage.
func (s *server) learnMark(m *owner.Mark) {
	if m.Served {
		s.wasServed.Store(true)
	}
	m.Served = s.servesWorkers()
}

// keepStorage renews the mark until ctx ends, or another cluster has taken the storage.
func (s *server) keepStorage(ctx context.Context) {
	for failing := false; sleep.For(ctx, owner.Renewal) == nil; {
		err := s.claim.Renew(ctx, s.learnMark)
		if errors.Is(err, owner.ErrTaken) {
			return
		}
		if err != nil && !failing && ctx.Err() == nil {
			s.logger.Warn("could not mark the storage as this cluster's; retrying", "err", err)
		}
		failing = err != nil
	}
}

// releaseStorage lets the next cluster start at once, if the whole cluster ends with this coordinator.
func (s *server) releaseStorage() {
	if len(s.otherMembers()) > 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	if m, _ := owner.Read(ctx, s.config.Storage); s.claim.Ours(m) {
		_ = s.claim.Renew(ctx, func(m *owner.Mark) { m.Released = true }) // else the mark lapses
	}
}

// ownsStorage returns an error unless the storage is still this cluster's. Every deletion asks first, since this process may have been frozen.
func (s *server) ownsStorage(ctx context.Context) error {
	_, err := s.claim.Check(ctx, s.config.Storage)
	return err
}

// originalsOf returns the storages from which this one was copied, and which still have a run at the same place outside this storage.
func (s *server) originalsOf(ctx context.Context, run, url string) []string {
	if _, inside := location.Relative(url, s.config.Storage); inside {
		return nil
	}
	own, _ := owner.Read(ctx, s.config.Storage) // a run that is stored elsewhere does not depend on this storage
	return slices.DeleteFunc(slices.Sorted(maps.Keys(own.Originals)), func(original string) bool {
		if m, _ := owner.Read(ctx, original); m.Process == "" || m.Storage == s.config.Storage { // the original is gone, or is this storage by another path
			return true
		}
		at, _, _ := catalogue.Locate(ctx, original, run)
		return at != url
	})
}

// mayWrite refuses a run whose files are outside this cluster's storage and belong to another cluster that is alive.
func (s *server) mayWrite(ctx context.Context, run, url string) error {
	if _, inside := location.Relative(url, s.config.Storage); inside {
		return nil
	}
	roots := s.originalsOf(ctx, run, url)
	if parent, _, err := location.Split(url); err == nil {
		roots = append(roots, parent)
	}
	for _, root := range roots {
		if err := s.claim.Watch(ctx, root); errors.Is(err, owner.ErrTaken) {
			return refuse(api.Refused, fmt.Sprintf("%s is not this cluster's: %v; use that cluster, or give run %s a copy as its --storage", location.Redact(url), err, run))
		}
	}
	return ctx.Err()
}

// mayDelete refuses to delete the files of a run that another cluster has too, or that somebody else is training.
func (s *server) mayDelete(ctx context.Context, state *cluster.State, run, url string) error {
	if err := s.ownsStorage(ctx); err != nil {
		return err
	}
	if originals := s.originalsOf(ctx, run, url); len(originals) > 0 {
		return refuse(api.Refused, fmt.Sprintf("run %s is stored in %s, and also belongs to %s, of which this cluster has a copy; delete the run on that cluster "+
			"first, or if that storage is given up, remove its %s", run, location.Redact(url), location.Redact(originals[0]), owner.File))
	}
	// Neither earlier releases nor workers that have outlived their coordinators write a mark, but their checkpoints show.
	const quiet = 10 * time.Minute
	if r := state.Run(run); r != nil && r.Found != nil && !r.Found.Done {
		var files []storage.Object
		if b, err := buckets.Open(ctx, url); err == nil {
			files, _ = b.List(ctx, checkpoint.Folder+"/") // the deletion itself reports a storage that fails
		}
		if slices.ContainsFunc(files, func(o storage.Object) bool {
			return o.Modified.After(r.Found.Written) && time.Since(o.Modified) < quiet
		}) {
			return refuse(api.Refused, fmt.Sprintf("workers of another cluster are saving checkpoints of run %s in %s; stop them, and try again after %.0f minutes",
				run, location.Redact(url), quiet.Minutes()))
		}
	}
	return s.mayWrite(ctx, run, url)
}
