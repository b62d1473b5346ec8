package carry

import (
	"context"
	"sync"

	"pupil/internal/data/viewset"
	"pupil/worker/agent"
)

// meanwhile returns a generation's train.Part.Meanwhile, in which the teacher of a job with views.interval sees its later views. end stops that work.
func (r *run) meanwhile(ctx context.Context, a agent.Assignment) (each func(position int), end func()) {
	if r.later == nil {
		return nil, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	pacer := viewset.Pacer{Set: r.job.Stored, To: r.later, StepsPerEpoch: r.job.Order.StepsPerEpoch(), Rank: a.Rank, Size: a.Size}
	var working sync.WaitGroup
	each = func(position int) {
		working.Wait() // so the teacher is never more than a step behind
		working.Go(func() {
			if err := pacer.Step(ctx, position); err != nil && ctx.Err() == nil {
				r.logger.Warn("some of the teacher's views are left to the steps that need them", "job", a.Run, "err", err)
			}
		})
	}
	return each, func() {
		cancel()
		working.Wait()
	}
}
