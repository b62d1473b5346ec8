package serve

import (
	"context"
	"maps"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/deadline"
	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// pacer follows the steps of a run that has a deadline. It lives in memory only, so a new leader measures their speed afresh.
type pacer struct {
	deadline.Watch
	generation uint64
	step       int
}

// keepDeadlines changes the length of the runs that would not end on time, until the service ends.
func (s *server) keepDeadlines(ctx context.Context, leader *control.Service) {
	pacers := map[string]*pacer{}
	for st := range leader.Watch(ctx) {
		maps.DeleteFunc(pacers, func(name string, _ *pacer) bool { r := st.State.Run(name); return r == nil || r.Phase.Over() })
		for i := range st.State.Runs {
			r := &st.State.Runs[i]
			if r.Deadline == nil || r.Phase != cluster.Running {
				continue
			}
			if pacers[r.Run] == nil {
				pacers[r.Run] = &pacer{Plan: *r.Deadline}
			}
			if c := pacers[r.Run].next(r, st.Reports[r.Run], time.Now()); c != nil {
				_ = leader.Apply(ctx, c) // it may have come too late; a log that fails ends the term
			}
		}
	}
}

// next returns the command that brings a run nearer to ending on time, or nil. last is the newest report of its generation, and may be nil.
func (p *pacer) next(r *cluster.Run, last *wire.Report, now time.Time) cluster.Command {
	if step, ok := r.AwaitsLength(); ok {
		c := cluster.Retimed{Run: r.Run, Generation: r.Plan.Generation}
		if last != nil && last.Step == step && p.Allows(*last, r.Length) && r.Spec.WithLength(step, r.Length).Validate() == nil {
			c.From = last.Total
		}
		return c
	}
	if last == nil || r.Yielding != "" || last.Generation == p.generation && last.Step == p.step {
		return nil
	}
	if last.Generation != p.generation {
		p.Interrupt()
	}
	p.generation, p.step, p.End = last.Generation, last.Step, r.Deadline.End.Add(waited(r.Timeline))
	if steps := p.Observe(now, *last); steps > 0 {
		return cluster.YieldRequested{Run: r.Run, Generation: last.Generation, Reason: "to change its length", Handover: true, Length: steps}
	}
	return nil
}

// waited is the time for which a job has had no workers. That is to a cluster's run what a pause is to a local one.
func waited(t *phases.Timeline) time.Duration {
	for _, p := range t.Totals() {
		if p.Name == phases.Waiting {
			return time.Duration(p.Seconds * float64(time.Second))
		}
	}
	return 0
}

// recordLengths writes each job whose length has changed into its run's record, and keeps trying while the storage fails.
func (s *server) recordLengths(ctx context.Context, leader *control.Service) {
	for st := range leader.Watch(ctx) {
		for !s.recordAll(ctx, leader, st.State) && sleep.For(ctx, time.Second) == nil {
			st = leader.Status()
		}
	}
}

// recordAll reports whether no run is left to record.
func (s *server) recordAll(ctx context.Context, leader *control.Service, state *cluster.State) (done bool) {
	done = true
	for i := range state.Runs {
		if r := &state.Runs[i]; r.Unrecorded {
			if err := s.recordLength(ctx, leader, r.Run); err != nil && ctx.Err() == nil {
				s.logger.Warn("could not record a run's new length; retrying", "job", r.Run, "err", err)
				done = false
			}
		}
	}
	return done
}

func (s *server) recordLength(ctx context.Context, leader *control.Service, name string) error {
	s.moving.RLock()
	defer s.moving.RUnlock()
	s.deleting.RLock()
	defer s.deleting.RUnlock()
	r := leader.Status().State.Run(name) // which may have been moved or deleted meanwhile
	if r == nil {
		return nil
	}
	err := s.amendRecord(ctx, name, r.Storage, func(record *wire.Record) { record.Spec, record.Digest = r.Spec, r.Digest })
	if err != nil {
		return err
	}
	return leader.Apply(ctx, cluster.Recorded{Run: name, Digest: r.Digest})
}
