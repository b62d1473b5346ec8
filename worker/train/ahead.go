package train

import (
	"context"
	"sync"
	"time"

	"pupil/worker/feed"
)

// ahead is a batch that a lane has taken before its step.
type ahead struct {
	batch          *feed.Batch // nil: there is none
	lane, position int
	begun          bool // its frozen stages are computed
}

// release gives the batch back unused.
func (a *ahead) release() {
	if a.batch != nil {
		a.batch.Release()
	}
	*a = ahead{}
}

// workAhead fills the wait for a step's last sums and its commit: the lanes compute the frozen stages of their next batches, which no update changes.
// stop returns when those that have started are done. It must come before the update, and may be called twice.
func (t *Trainer) workAhead(ctx context.Context, part Part, p *pending) (stop func()) {
	next := t.state.Step + 1
	steady := t.config.FreezeNorms || t.computed.graph.SteadyStages
	if part.Size == 1 || t.config.Freeze == 0 || !steady || next >= t.steps() {
		return nothing
	}
	ctx, cancel := context.WithCancel(ctx)
	position := t.planned(next)
	var lanes sync.WaitGroup
	for _, l := range t.lanes {
		lanes.Go(func() {
			if l.workAhead(ctx, position) {
				p.mu.Lock()
				defer p.mu.Unlock()
				p.computed = time.Now()
			}
		})
	}
	return func() {
		cancel()
		lanes.Wait()
	}
}

// workAhead reports whether it has computed anything. It leaves errors to the batch's own step, which meets them again.
func (l *lane) workAhead(ctx context.Context, position int) bool {
	if l.ahead.batch != nil { // from an earlier generation's try at this step
		return false
	}
	batch, err := l.trainer.config.Source.Next(ctx, l.number, position)
	if err != nil {
		return false
	}
	l.ctx, l.ahead = ctx, ahead{batch: batch, lane: l.number, position: position}
	if l.acquire() != nil {
		return false
	}
	defer l.release()
	var took time.Duration
	l.begun = time.Now()
	l.ahead.begun = l.build(position) == nil && l.training.Begin(l.input(batch.Student)) == nil
	l.end(spanAhead, &took)
	l.phases.forward += took
	return true
}

// take sets the lane's batch for the pending step, and reports whether its frozen stages are computed.
func (l *lane) take(ctx context.Context) (begun bool, err error) {
	t := l.trainer
	if a := l.ahead; a.batch != nil && a.lane == l.number && a.position == t.position {
		l.batch, l.ahead = a.batch, ahead{}
		return a.begun, nil
	}
	l.ahead.release()
	l.batch, err = t.config.Source.Next(ctx, l.number, t.position)
	return false, err
}
