package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/catalogue"
	"pupil/internal/base/plural"
	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checkpoint"
	"pupil/storage/location"
)

// applier puts a command into the log.
type applier func(context.Context, cluster.Command) error

// knownUntil returns the time up to which a state knows of all runs. An older run that the state lacks was dropped on purpose. The time is zero for a new cluster.
func knownUntil(state *cluster.State) time.Time {
	if state.Generation == 0 || len(state.Events) == 0 {
		return time.Time{}
	}
	return state.Events[len(state.Events)-1].Time
}

// restoreFirst lets a cluster without runs look for some before it answers anybody, unless that takes long. It reports whether the search is complete.
func (s *server) restoreFirst(ctx context.Context, known time.Time) bool {
	brief, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	return len(s.log.State().Runs) == 0 && s.restore(brief, known, func(_ context.Context, c cluster.Command) error { return s.log.Apply(ctx, c) }) == nil
}

// restoreLater repeats the search until the storage has answered.
func (s *server) restoreLater(ctx context.Context, leader *control.Service, known time.Time) {
	for pauses := sleep.Doubling(time.Second, time.Minute); ; {
		err := s.restore(ctx, known, leader.Apply)
		if err == nil || ctx.Err() != nil {
			return
		}
		s.logger.Warn("could not look for runs in the storage; retrying", "err", err)
		if sleep.For(ctx, pauses.NextBackOff()) != nil {
			return
		}
	}
}

// restore lists the runs of the storage that the state lacks, as far as it would keep them. No limit applies to the unfinished runs that were
// submitted after the time known. Events name those that cannot be taken.
func (s *server) restore(ctx context.Context, known time.Time, apply applier) error {
	if err := s.ownsStorage(ctx); err != nil {
		return err
	}
	entries, err := s.unlisted(ctx)
	if err != nil {
		return err
	}
	state := s.log.State()
	notice := func(format string, args ...any) {
		text := fmt.Sprintf(format, args...)
		if !slices.ContainsFunc(state.Events, func(e cluster.Event) bool { return e.Text == text }) {
			s.logger.Warn(text)
			_ = apply(ctx, cluster.Noticed{Text: text}) // a log that fails ends the term
		}
	}
	var unanswered error
	skip := func(e catalogue.Entry, err error) {
		if errors.Is(err, storage.ErrUnavailable) || ctx.Err() != nil {
			unanswered = cmp.Or(err, ctx.Err())
		} else if err != nil {
			notice("the run in %s is not listed: %v", location.Redact(e.Storage), err)
		}
	}
	runs, older := s.choose(ctx, entries, state, known, skip)
	slices.SortStableFunc(runs, func(a, b *catalogue.Run) int { return a.Record.Created.Compare(b.Record.Created) })
	for _, r := range runs {
		skip(r.Entry, s.restoreRun(ctx, r, apply))
	}
	if older > 0 && (len(runs) > 0 || state.Generation == 0) {
		notice("the storage has %s beyond --keep-runs or --keep-runs-for; download, delete and submit --resume take their names", plural.Count(older, "older run"))
	}
	return unanswered
}

// choose opens the runs that restore is to list, and counts the older ones.
func (s *server) choose(ctx context.Context, entries []catalogue.Entry, state *cluster.State, known time.Time, skip func(catalogue.Entry, error),
) (runs []*catalogue.Run, older int) {
	kept := 0
	for _, r := range state.Runs {
		if r.Found == nil && r.Phase.Over() || r.Found != nil && r.Found.Done {
			kept++
		}
	}
	for _, e := range entries {
		full := s.config.KeepRuns > 0 && kept >= s.config.KeepRuns || s.config.KeepFor > 0 && time.Since(e.Written) >= s.config.KeepFor
		if full && e.Written.Before(known) {
			older++
			continue
		}
		ended := true
		r, err := s.openRun(ctx, e)
		if err == nil && r.Record.Created.After(known) {
			ended, err = r.Ended(ctx)
		}
		switch {
		case err != nil:
			skip(e, err)
		case !ended:
			runs = append(runs, r)
		case full:
			older++
		default:
			runs, kept = append(runs, r), kept+1
		}
	}
	return runs, older
}

// unlisted returns the runs of the storage that the state lacks, the newest first. It also links the listed runs, which earlier releases did not.
func (s *server) unlisted(ctx context.Context) ([]catalogue.Entry, error) {
	b, err := buckets.Open(ctx, s.config.Storage)
	if err != nil {
		return nil, err
	}
	objects, err := b.List(ctx, "")
	if err != nil {
		return nil, err
	}
	entries, err := catalogue.Entries(ctx, s.config.Storage, objects)
	if err != nil {
		return nil, err
	}
	s.deleting.RLock()
	defer s.deleting.RUnlock()
	seen := map[string]bool{}
	for _, r := range s.log.State().Runs {
		if i := slices.IndexFunc(entries, func(e catalogue.Entry) bool { return e.Name == r.Run }); i < 0 || entries[i].Storage != r.Storage {
			s.link(ctx, r.Submission)
		}
		seen[r.Run], seen[r.Storage] = true, true
	}
	for _, o := range objects { // an interrupted copy may lack a run's record, which an event then says
		if name, file, _ := strings.Cut(o.Key, "/"); file == catalogue.WeightsKey || strings.HasPrefix(file, checkpoint.Folder+"/") {
			url, _ := location.Join(s.config.Storage, name) // the storage has been opened
			entries = append(entries, catalogue.Entry{Name: name, Storage: url, Written: o.Modified})
		}
	}
	var missing []catalogue.Entry
	for _, e := range entries {
		if !seen[e.Name] && !seen[e.Storage] {
			missing, seen[e.Name], seen[e.Storage] = append(missing, e), true, true
		}
	}
	slices.SortStableFunc(missing, func(a, b catalogue.Entry) int { return b.Written.Compare(a.Written) })
	return missing, nil
}

// link notes in the coordinators' storage where a run is, unless each coordinator has a folder of its own. The run does not depend on the link.
func (s *server) link(ctx context.Context, sub cluster.Submission) {
	if location.Local(s.config.Storage) && !s.servesWorkers() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, storagePatience)
	defer cancel()
	if err := catalogue.Link(ctx, s.config.Storage, sub.Run, sub.Storage); err != nil {
		s.logger.Warn("could not note where a run is stored, so a new cluster may not find it", "job", sub.Run, "err", err)
	}
}

// openRun reads the record of a run, if this cluster may have it.
func (s *server) openRun(ctx context.Context, e catalogue.Entry) (*catalogue.Run, error) {
	if err := wire.CheckName("run", e.Name); err != nil {
		return nil, fmt.Errorf("%w; rename its folder", err)
	}
	if len(s.config.Allow) > 0 && !s.within(e.Storage) {
		return nil, errors.New("--allow-storage does not include it")
	}
	return e.Open(ctx, s.config.Storage)
}

// restoreRun lists a run, unless it was submitted or deleted during the search.
func (s *server) restoreRun(ctx context.Context, r *catalogue.Run, apply applier) error {
	if err := s.allowed(r.Submission()); err != nil {
		return err
	}
	s.moving.RLock()
	defer s.moving.RUnlock()
	s.deleting.Lock()
	defer s.deleting.Unlock()
	r, err := r.Open(ctx, s.config.Storage)
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	} else if err != nil || s.log.State().Run(r.Name) != nil {
		return err
	}
	c, err := r.Command(ctx)
	if err == nil && r.Move.From != "" && len(s.originalsOf(ctx, r.Name, r.Storage)) == 0 {
		err = r.Move.RewriteIn(ctx, r.Storage)
	}
	if err != nil {
		return err
	}
	return apply(ctx, c)
}

// withStoredJob completes a request to resume a run with the job and the settings that the run had.
func (s *server) withStoredJob(ctx context.Context, in api.Submission, state *cluster.State) (_ api.Submission, err error) {
	if in.Storage == "" {
		if in.Storage, err = s.storageOf(ctx, state, in.Run); err != nil {
			return in, err
		}
	}
	r, err := s.openRun(ctx, catalogue.Entry{Name: in.Run, Storage: in.Storage})
	if errors.Is(err, storage.ErrUnavailable) {
		return in, err
	} else if err != nil {
		return in, refuse(api.Refused, fmt.Sprintf("%s has no run to resume: %v", location.Redact(in.Storage), err))
	}
	was := r.Submission()
	if known := state.Run(in.Run); known != nil { // the records of earlier releases have no settings
		was = known.Submission
	}
	in.Spec, in.Models, in.Evaluate = r.Record.Spec, r.Record.Models, in.Evaluate || r.Record.Evaluate
	in.Priority = cmp.Or(in.Priority, &was.Priority)
	in.MinWorkers = cmp.Or(in.MinWorkers, min(was.MinWorkers, cmp.Or(in.MaxWorkers, was.MinWorkers)))
	if in.MaxWorkers == 0 && was.MaxWorkers > 0 {
		in.MaxWorkers, in.ExtractOnAll = max(was.MaxWorkers, in.MinWorkers, in.Workers), was.ExtractOnAll
	}
	return in, nil
}
