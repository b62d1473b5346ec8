package viewset

import "context"

// Writer has a teacher see views. It is for one goroutine.
type Writer interface {
	Has(View) bool
	Add(context.Context, []View) error
	Sync(context.Context) error // publishes what was added, and finds what other workers have published
}

// Pacer spreads one worker's share of the later views evenly over the steps, so that each is stored shortly before an epoch first needs it. That only saves
// time: a Reader computes any view that it does not find.
type Pacer struct {
	Set           *Set
	To            Writer
	StepsPerEpoch int
	Rank, Size    int // of the worker, among those that train

	next     int // the first view that has not been considered, in the order of Range; 0: none has
	unsynced int
}

// Step computes the views that are due in a step.
func (p *Pacer) Step(ctx context.Context, step int) error {
	const (
		lead = 8  // steps, since lanes prepare their batches ahead
		pack = 64 // views that may be lost with a worker
	)
	if p.next == 0 {
		if err := p.To.Sync(ctx); err != nil {
			return err
		}
		p.next = p.Set.Initial()
	}
	images, steps := len(p.Set.sums), p.Set.interval*p.StepsPerEpoch
	rounds := ((step+lead)*images/steps + p.Size - 1) / p.Size // all workers get equally many views in a step, which waits for the slowest
	due := min(p.Set.Count(), p.Set.Initial()+rounds*p.Size)
	most, pass := 2*(1+images/steps/p.Size), p.next/images // a backlog must not stall one step
	var own []View
	for ; p.next < due && len(own) < most; p.next++ {
		if p.next%p.Size != p.Rank {
			continue
		}
		if v := p.Set.Range(p.next, p.next+1)[0]; !p.To.Has(v) {
			own = append(own, v)
		}
	}
	if err := p.To.Add(ctx, own); err != nil {
		return err
	}
	if p.unsynced += len(own); p.unsynced < pack && p.next/images == pass {
		return nil
	}
	p.unsynced = 0
	return p.To.Sync(ctx)
}
