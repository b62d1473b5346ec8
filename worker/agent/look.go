package agent

import (
	"context"
	"errors"
	"sync"

	"pupil/internal/job/wire"
)

// Looker is a Trainer that takes part in the looks of teachers. Its methods are called by one goroutine at a time, alongside the Trainer's.
type Looker interface {
	// Look does what an order says, and may call progress from any goroutine. Worker, session and turn are filled in.
	Look(ctx context.Context, m wire.LookAt, progress func(wire.Looking)) (wire.Looked, error)
	// LookAway lets go of what Look has kept for the next shard.
	LookAway()
}

// looks follows orders to look, each in place of the one before, until ctx ends. The zero order is to look away.
func (a *agent) looks(ctx context.Context, t Trainer) {
	l, ok := t.(Looker)
	if !ok {
		l = blind{}
	}
	var running sync.WaitGroup
	var turn uint64 // of the order that is followed
	cancel := func() {}
	for ctx.Err() == nil {
		var m wire.LookAt
		select {
		case m = <-a.shards:
		case <-ctx.Done():
		}
		if m.Turn == turn { // it was repeated
			continue
		}
		cancel()
		running.Wait()
		a.setLooking(wire.Looking{Turn: m.Turn})
		if turn = m.Turn; turn == 0 {
			l.LookAway()
			continue
		}
		looking, stop := context.WithCancel(ctx)
		cancel = stop
		running.Go(func() { a.look(looking, l, m) })
	}
	cancel()
	running.Wait()
}

// orderLook passes an order on to looks, in place of one that it has not taken yet. Only takeOrders calls it.
func (a *agent) orderLook(m wire.LookAt) {
	select {
	case <-a.shards:
	default:
	}
	a.shards <- m
}

// look does a shard, and reports it until the coordinator has heard that.
func (a *agent) look(ctx context.Context, l Looker, m wire.LookAt) {
	defer a.observe(m.Run, m.Storage, m.Submitted, m.Spec)()
	answer, err := l.Look(ctx, m, func(p wire.Looking) {
		p.Turn = m.Turn
		a.setLooking(p)
	})
	if ctx.Err() != nil {
		return
	}
	answer.Worker, answer.Session, answer.Turn = a.config.ID, a.session, m.Turn
	if err != nil {
		answer.Error = wire.Clip(err.Error())
	}
	_ = a.sendHeartbeat() // so that the shard's CPU time counts for its own phase; the request meets the same errors
	_, err = request[wire.Ack](ctx, a.nc, wire.WorkerSubject(a.config.ID, a.session), answer, a.interval)
	if err != nil && ctx.Err() == nil {
		a.logger.Warn("could not report a shard", "job", m.Run, "shard", m.Shard, "err", err)
	}
}

func (a *agent) setLooking(p wire.Looking) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.beat.Looking = p
}

// blind stands in for a Trainer that is not a Looker.
type blind struct{}

func (blind) LookAway() {}

func (blind) Look(context.Context, wire.LookAt, func(wire.Looking)) (wire.Looked, error) {
	return wire.Looked{}, errors.New("this worker's trainer cannot run a teacher with a head")
}
