package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/plural"
)

// Config holds the times that decisions depend on.
type Config struct {
	JoinTimeout time.Duration // a run begins with fewer workers than it asks for after so long; default 60s
	StopTimeout time.Duration // a run that was asked to stop may take so long; default 5m
	Settle      time.Duration // a worker that joins is taken into a run after so long, with others that come by then; default 300ms
	Prepare     time.Duration // a worker may prepare for a run under way for so long before it is set aside; 0: it is taken in unprepared; default 5m

	Backoff   time.Duration // the first wait of a worker that a run has set aside, see Backoff; 0: none waits; default 1m
	MaxDeaths int           // a run fails when its workers have died so often without progress, see Deaths; 0: never; default 4

	KeepRuns int           // so many runs that are over are kept in the state, the newest; 0: all; default 100
	KeepFor  time.Duration // and for so long; 0: for ever, the default
}

// DefaultConfig returns the defaults.
func DefaultConfig() Config {
	return Config{
		JoinTimeout: time.Minute, StopTimeout: 5 * time.Minute, Settle: 300 * time.Millisecond, Prepare: 5 * time.Minute,
		Backoff: time.Minute, MaxDeaths: 4, KeepRuns: 100,
	}
}

// Validate lists all that is wrong.
func (c Config) Validate() error {
	var errs []error
	for _, x := range []struct {
		name  string
		value time.Duration
	}{{"join timeout", c.JoinTimeout}, {"stop timeout", c.StopTimeout}, {"settle", c.Settle}} {
		if x.value <= 0 {
			errs = append(errs, fmt.Errorf("%s is %s; it must be positive", x.name, x.value))
		}
	}
	if c.Prepare < 0 {
		errs = append(errs, fmt.Errorf("prepare is %s; it must not be negative", c.Prepare))
	}
	if c.Backoff < 0 || c.Backoff > 24*time.Hour {
		errs = append(errs, fmt.Errorf("backoff is %s; it must be 0 to 24h", c.Backoff))
	}
	if c.MaxDeaths < 0 {
		errs = append(errs, fmt.Errorf("max deaths is %d; it must not be negative (0: no limit)", c.MaxDeaths))
	}
	if c.KeepRuns < 0 {
		errs = append(errs, fmt.Errorf("keep runs is %d; it must not be negative (0: all)", c.KeepRuns))
	}
	if c.KeepFor < 0 {
		errs = append(errs, fmt.Errorf("keep for is %s; it must not be negative (0: forever)", c.KeepFor))
	}
	return errors.Join(errs...)
}

// Kind is a kind of decision.
type Kind string

// The decisions.
const (
	DoNothing Kind = "nothing" // no run is there, or all goes well
	DoWait    Kind = "wait"    // for workers, their end, or the age of a run; decide again at Decision.Until
	DoPlan    Kind = "plan"    // a new generation
	DoYield   Kind = "yield"   // the generation is to end after a step
	DoSuspend Kind = "suspend" // too few workers are left: wait for others
	DoFail    Kind = "fail"
	DoStop    Kind = "stop" // the run has stopped as it was asked to
	DoFinish  Kind = "finish"
	DoPrepare Kind = "prepare" // a worker is to prepare, before it is taken in
	DoLook    Kind = "look"    // a worker is to look at a shard of images
	DoForget  Kind = "forget"  // a run that is over leaves the state

	DoSetAside Kind = "set_aside" // a worker is to stay out of a run for a while
	DoPassTurn Kind = "pass_turn" // another submitter goes first
	doReadmit  Kind = "readmit"   // a worker that was left out of a run tries again
)

// Decision is what to do.
type Decision struct {
	Kind    Kind
	Run     string    // "" when there is none
	Command Command   // apply it; nil for DoNothing and DoWait
	Until   time.Time // of DoWait
}

// Decide says what to do next, and why. It looks at the runs in the order of their submission, and decides about the
// first for which there is something to do. With nothing to do at all it says when to decide again.
func Decide(s *State, now time.Time, c Config) (Decision, string) {
	next, why := Decision{Kind: DoNothing}, "there is no run to carry"
	if i := slices.IndexFunc(s.Runs, func(r Run) bool { return r.Found != nil && !r.Phase.Over() && r.Plan == nil }); i >= 0 {
		return decideFound(&s.Runs[i])
	}
	pool := s.pool(now, c)
	pool.allot()
	var due time.Time
	for _, decide := range []func() (Decision, string){pool.decideReadmission, pool.decideTurn, pool.decideBlocked} {
		d, reason := decide()
		if d.Command != nil {
			return d, reason
		}
		due = earlier(due, d.Until)
	}
	for i := range s.Runs {
		r := &s.Runs[i]
		if r.Phase.Over() {
			continue
		}
		if why := pool.deadly(r); why != "" && !r.StopAsked {
			return r.conclude(Failed, why)
		}
		decide := decideRunning
		if r.Phase == Waiting {
			decide = decideWaiting
		}
		d, reason := decide(s, r, pool, now, c)
		if d.Command != nil {
			return d, reason
		}
		pool.claim(r)
		if next.Run == "" || !d.Until.IsZero() && (next.Until.IsZero() || d.Until.Before(next.Until)) {
			next, why = d, reason
		}
	}
	old, reason := s.forget(now, c)
	if old.Command != nil {
		return old, reason
	}
	if until := earlier(next.Until, earlier(old.Until, due)); !until.IsZero() {
		next.Kind, next.Until = DoWait, until
	}
	return next, why
}

// decideWaiting decides about a run that has no workers.
func decideWaiting(s *State, r *Run, p *pool, now time.Time, c Config) (Decision, string) {
	if r.StopAsked {
		return r.conclude(Stopped, r.Reason)
	}
	if r.Looking() {
		return decideLook(s, r, p, r.Kernel)
	}
	if r.Look.Done && !r.Spec.Trains() {
		return r.conclude(Finished, "")
	}
	if why := s.tooLarge(r); why != "" {
		return decideTooLarge(s, r, why, now, c)
	}
	ids := p.eligible(r)
	want, least := r.MinWorkers, r.MinWorkers
	if !r.pinned() {
		want = max(r.Workers, r.MinWorkers) - len(r.Losses)
		if want < least && len(ids) < least {
			return r.conclude(Failed, describe(r.Losses[0]))
		}
		if p.scarce && want <= len(s.Workers) { // the missing workers have joined, but serve other runs
			want = min(want, p.quota(r))
		}
		want = max(want, least)
	}
	if len(ids) < want {
		until := s.waitsSince(r).Add(c.JoinTimeout)
		why := ofWorkers(len(ids), want, "is free", "are free")
		switch {
		case now.Before(until):
			return Decision{Kind: DoWait, Run: r.Run, Until: until}, why
		case len(ids) < least:
			return Decision{Kind: DoNothing, Run: r.Run}, fmt.Sprintf("%s; it needs %d", why, least)
		}
	}
	if !s.enough(r, ids) {
		return Decision{Kind: DoNothing, Run: r.Run}, fmt.Sprintf("the free workers have memory for %d of the job's %d lanes", s.room(r, ids), r.Spec.Lanes)
	}
	kernel := s.kernelFor(r, ids)
	if a, b := s.Worker(ids[0]), s.lacking(ids, kernel); b != nil {
		return r.conclude(Failed, fmt.Sprintf("worker %s computes with %s kernels and %s with %s, "+
			"which do not give the same bits; choose one for all workers", a.ID, a.Kernel, b.ID, b.Kernel))
	}
	if a, b := s.numerics(ids); a != nil {
		return r.conclude(Failed, fmt.Sprintf("worker %s (build %s) computes with numerics %d and %s (build %s) with %d, "+
			"which do not give the same bits; upgrade one of them", a.ID, a.Build, a.Numerics, b.ID, b.Build, b.Numerics))
	}
	if r.hasShards() && !r.Begun && !r.Look.Done {
		return decideLook(s, r, p, kernel)
	}
	return s.replan(r, ids, s.spread(r), plural.Count(len(ids), "worker")+" to run it")
}

// decideRunning decides about a run that has workers.
func decideRunning(s *State, r *Run, p *pool, now time.Time, c Config) (Decision, string) {
	var interrupted *Ended
	for i, e := range r.Endings {
		switch e.Outcome {
		case Failed:
			return decideFailed(s, r, e, p.eligible(r))
		case Interrupted:
			interrupted = cmp.Or(interrupted, &r.Endings[i])
		}
	}
	all := len(r.Endings) == len(r.Plan.Members)
	disruption, overdue := s.disruption(r, now)
	_, retiming := r.AwaitsLength()
	switch {
	case all && r.done():
		return decideEnded(r)
	case len(r.Losses) > 0:
		return s.replan(r, p.eligible(r), s.takeOver(r), describe(r.Losses[0]))
	case interrupted != nil && r.Fruitless >= maxFailedGenerations:
		return r.conclude(Failed, fmt.Sprintf("%d generations in a row broke before they had committed a step; worker %s: %s",
			r.Fruitless+1, interrupted.Worker, interrupted.Error))
	case interrupted != nil && s.overloaded(r, interrupted.Worker):
		return s.replan(r, p.eligible(r), s.spread(r), fmt.Sprintf("worker %s lacks the memory for its lanes", interrupted.Worker))
	case interrupted != nil:
		return s.replan(r, p.eligible(r), s.takeOver(r), fmt.Sprintf("worker %s was interrupted: %s", interrupted.Worker, interrupted.Error))
	case retiming:
		return r.await(time.Time{}), "the job is about to change its length"
	case all:
		return s.replan(r, p.eligible(r), s.spread(r), cmp.Or(r.Yielding, "the workers have ended after a step"))
	case disruption != "" && r.Fruitless >= maxFailedGenerations && r.noProgress():
		return r.conclude(Failed, fmt.Sprintf("%d generations in a row committed no step; %s", r.Fruitless+1, disruption))
	case disruption != "":
		return s.replan(r, p.eligible(r), s.takeOver(r), disruption)
	case r.Phase == Stopping:
		until := r.Since.Add(c.StopTimeout)
		if now.Before(until) {
			return Decision{Kind: DoWait, Run: r.Run, Until: earlier(until, overdue)},
				ofWorkers(len(r.Endings), len(r.Plan.Members), "has stopped", "have stopped")
		}
		return r.conclude(Failed, fmt.Sprintf("it did not stop within %s", c.StopTimeout))
	case r.Handover && r.Evaluating: // a worker that is told to stop would cut the evaluation short
		const why = "the evaluation comes before the hand-over"
		return Decision{Kind: DoYield, Run: r.Run, Command: YieldRequested{Run: r.Run, Generation: r.generation(), Reason: why}}, why
	case r.Yielding != "":
		return r.await(overdue), "the generation is to end after a step: " + r.Yielding
	}
	return decideMembers(s, r, p, now, c)
}

// maxFailedGenerations bounds the generations in a row that break, without a loss, before they have committed a step.
const maxFailedGenerations = 8

// done says whether all members have ended for good.
func (r *Run) done() bool {
	return !slices.ContainsFunc(r.Endings, func(e Ended) bool {
		return e.Outcome != Finished && (e.Outcome != Stopped || !r.StopAsked)
	})
}

// decideMembers decides whether other workers should work on a run that goes well: some of its own want to leave, or
// others have come.
func decideMembers(s *State, r *Run, p *pool, now time.Time, c Config) (Decision, string) {
	ids := p.eligible(r)
	yield := func(handover bool, format string, args ...any) (Decision, string) {
		why := fmt.Sprintf(format, args...)
		y := YieldRequested{Run: r.Run, Generation: r.generation(), Reason: why, Handover: handover}
		return Decision{Kind: DoYield, Run: r.Run, Command: y}, why
	}
	for _, m := range r.Plan.Members {
		if w := s.Worker(m.Worker); w != nil && w.Leaving != "" {
			return yield(!s.enough(r, ids), "worker %s leaves: %s", w.ID, w.Leaving)
		} else if w != nil && w.Evicted != "" {
			return yield(false, "to continue without worker %s", w.ID)
		}
	}
	if q := p.claimant(r); q != nil {
		return yield(true, "to hand workers over to %s", q.title())
	}
	var fresh []string
	var until time.Time
	for _, id := range ids {
		if w := s.Worker(id); w.Run == "" {
			fresh = append(fresh, id)
			for _, since := range []time.Time{w.Joined, w.Asked} {
				if t := since.Add(c.Settle); t.After(until) {
					until = t
				}
			}
		}
	}
	var slow time.Time // when a worker will have prepared for too long
	if c.Prepare > 0 && len(r.Plan.Members) < r.Spec.Lanes {
		d, why := p.decidePreparation(r)
		if d.Command != nil {
			return d, why
		}
		slow = d.Until
	}
	switch {
	case len(fresh) > 0 && len(r.Plan.Members) < r.Spec.Lanes && now.Before(until):
		return Decision{Kind: DoWait, Run: r.Run, Until: until}, strings.Join(fresh, ", ") + " may come with others"
	case len(fresh) > 0 && len(r.Plan.Members) < r.Spec.Lanes:
		return yield(false, "to take in %s", strings.Join(fresh, ", "))
	}
	if why := s.imbalance(r); why != "" {
		return yield(false, "%s", why)
	}
	if !slow.IsZero() {
		return r.await(earlier(slow, p.nextRetry(r))), "the workers are training, and others are preparing to join"
	}
	return r.await(p.nextRetry(r)), "the workers are training"
}

// await is the decision to do nothing until a time; zero: until something happens.
func (r *Run) await(until time.Time) Decision {
	if until.IsZero() {
		return Decision{Kind: DoNothing, Run: r.Run}
	}
	return Decision{Kind: DoWait, Run: r.Run, Until: until}
}

// replan gives the run's lanes to workers again, or lets it wait when there are too few.
func (s *State) replan(r *Run, ids []string, lanes func(int, []string, []Member) []Member, why string) (Decision, string) {
	if r.Unrecorded {
		return r.await(time.Time{}), "the job's new length is still to be written to its storage"
	}
	if !s.enough(r, ids) {
		if len(ids) < r.MinWorkers {
			why += "; " + ofWorkers(len(ids), r.MinWorkers, "is left", "are left")
		} else {
			why += fmt.Sprintf("; the workers left have memory for %d of %d lanes", s.room(r, ids), r.Spec.Lanes)
		}
		return Decision{Kind: DoSuspend, Run: r.Run, Command: Suspended{Run: r.Run, Generation: r.generation(), Reason: why}}, why
	}
	var previous []Member
	if r.Plan != nil {
		previous = r.Plan.Members
	}
	plan := Plan{Generation: s.Generation + 1, Restore: r.newest(), Members: lanes(r.Spec.Lanes, ids, previous), Relayed: s.relayed(ids)}
	return Decision{Kind: DoPlan, Run: r.Run, Command: Planned{Run: r.Run, Plan: plan, Kernel: s.kernelFor(r, ids), Reason: why}}, why
}

// decideEnded decides about a run whose members have all ended without a failure. They must have ended in the same
// way, after the same step, with the same weights.
func decideEnded(r *Run) (Decision, string) {
	first := r.Endings[0]
	for _, e := range r.Endings[1:] {
		if e.Outcome != first.Outcome || e.Step != first.Step || e.Weights != first.Weights {
			return r.conclude(Failed, fmt.Sprintf("the workers disagree: %s is %s after step %d with weights %.12s, "+
				"%s is %s after step %d with weights %.12s", first.Worker, first.Outcome, first.Step, first.Weights,
				e.Worker, e.Outcome, e.Step, e.Weights))
		}
	}
	reason := ""
	if first.Outcome == Stopped {
		reason = r.Reason
	}
	d, why := r.conclude(first.Outcome, reason)
	end := d.Command.(Concluded)
	end.Weights, end.Step = first.Weights, first.Step
	d.Command = end
	return d, cmp.Or(why, "all workers have done their part")
}

func (r *Run) conclude(p Phase, reason string) (Decision, string) {
	kind := map[Phase]Kind{Failed: DoFail, Stopped: DoStop, Finished: DoFinish}[p]
	end := Concluded{Run: r.Run, Generation: r.generation(), Phase: p, Reason: reason}
	if p == Stopped {
		end.Step = max(0, r.newest())
	}
	return Decision{Kind: kind, Run: r.Run, Command: end}, reason
}

// ofWorkers says how many of some workers are in a state: "0 of 1 worker is free".
func ofWorkers(n, of int, one, more string) string {
	return fmt.Sprintf("%d of %s %s", n, plural.Count(of, "worker"), plural.Word(of, one, more))
}

func describe(l Loss) string { return fmt.Sprintf("worker %s %s", l.Worker, l.Reason) }

// numerics returns two of the workers whose builds compute other bits, or nil.
func (s *State) numerics(ids []string) (a, b *Worker) {
	for _, id := range ids[1:] {
		if a, b := s.Worker(ids[0]), s.Worker(id); a.Numerics != b.Numerics {
			return a, b
		}
	}
	return nil, nil
}
