package cluster

import (
	"fmt"
	"slices"
	"time"
)

const (
	// saveGrace is how long a run may keep workers from another run while its storage fails.
	saveGrace = 20 * time.Second
	// maxUnsavedHandovers bounds the hand-overs in a row without a checkpoint. A run would otherwise repeat the same steps in every turn.
	maxUnsavedHandovers = 3
	// cannotSave begins the notice of a worker that has nothing left to do but repeat a write.
	cannotSave = "cannot save "
)

// decideBlocked frees the workers that only wait for one run's storage while another run has a right to them. The first run later repeats the steps since
// its newest checkpoint.
func (p *pool) decideBlocked() (next Decision, _ string) {
	for i := range p.state.Runs {
		r := &p.state.Runs[i]
		if r.Blocked.IsZero() || r.Phase != Running && r.Phase != Stopping || len(r.Endings) == len(r.Plan.Members) {
			continue
		}
		q := p.successor(r)
		if q == nil {
			continue
		}
		why := fmt.Sprintf("its storage accepted nothing after step %d, and %s needed the workers", max(0, r.newest()), q.title())
		switch due := r.Blocked.Add(saveGrace); {
		case p.now.Before(due):
			next.Until = earlier(next.Until, due)
		case r.StopAsked:
			return r.conclude(Stopped, r.Reason+"; "+why)
		case r.UnsavedHandovers+1 >= maxUnsavedHandovers:
			return r.conclude(Failed, why+"; mend the storage, and resume the run")
		default:
			return Decision{Kind: DoSuspend, Run: r.Run, Command: Suspended{Run: r.Run, Generation: r.generation(), Reason: why}}, why
		}
	}
	return next, ""
}

// successor returns a run that gets workers once another run lets go of them, or nil.
func (p *pool) successor(r *Run) *Run {
	if !r.StopAsked {
		return p.allottee(r)
	}
	for _, q := range p.state.queue() {
		if len(p.working(q)) < q.appetite() && slices.ContainsFunc(p.own[r.Run], q.suits) {
			return q
		}
	}
	return nil
}
