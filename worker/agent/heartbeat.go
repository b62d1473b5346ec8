package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/internal/base/system"
	"pupil/internal/job/wire"
)

// request sends a message until it is answered, refused for good, or ctx ends. It is repeated after each patience, and the answer to any
// of its tries counts, since a busy coordinator may be late with all.
func request[T wire.Message](ctx context.Context, nc *nats.Conn, subject string, m wire.Message,
	patience time.Duration,
) (T, error) {
	var none T
	data, err := wire.Encode(m)
	if err != nil {
		return none, err
	}
	answers, err := nc.SubscribeSync(nc.NewInbox())
	if err != nil {
		return none, err
	}
	defer answers.Unsubscribe() // which fails only on a closed connection
	var refused *wire.Refused   // the newest, which says more than a try without an answer
	for {
		next := time.NewTimer(patience)
		answer, err := try[T](ctx, nc, &nats.Msg{Subject: subject, Reply: answers.Subject, Data: data}, answers, patience)
		isRefused := errors.As(err, &refused)
		if err == nil || errors.Is(err, nats.ErrConnectionClosed) || errors.Is(err, wire.ErrVersion) || isRefused && !refused.Retry {
			next.Stop()
			return answer, err
		}
		select {
		case <-ctx.Done():
			next.Stop()
			if refused != nil {
				err = refused
			}
			return none, fmt.Errorf("%w: %w", context.Cause(ctx), err)
		case <-next.C:
		}
	}
}

// try sends a message once, and returns the next answer that is not a refusal for now. If none comes, it returns the last such refusal.
func try[T wire.Message](ctx context.Context, nc *nats.Conn, m *nats.Msg, answers *nats.Subscription, patience time.Duration) (answer T, last error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if err := ctx.Err(); err != nil {
		return answer, err
	}
	if err := nc.PublishMsg(m); err != nil {
		return answer, err
	}
	for {
		reply, err := answers.NextMsgWithContext(ctx)
		if errors.Is(err, nats.ErrNoResponders) { // while the leader changes
			last = cmp.Or(last, err)
			continue
		} else if err != nil {
			return answer, cmp.Or(last, err)
		}
		answer, last = wire.As[T](reply.Data)
		if refused, ok := errors.AsType[*wire.Refused](last); !ok || !refused.Retry {
			return answer, last
		}
	}
}

// heartbeats tells the coordinator every interval that the worker lives, without waiting for an answer before the next.
// A coordinator that is silent is waited for: the training does not need it (see absence). One that does not know the worker
// ends the session.
func (a *agent) heartbeats(ctx context.Context, answers <-chan *nats.Msg) {
	ticker := time.NewTicker(a.interval)
	defer ticker.Stop()
	alone, last := absence{timeout: a.timeout, patience: a.config.Patience}, time.Now()
	idle := ""
	var probes prober
	defer probes.stop()
	for {
		select {
		case <-ctx.Done():
			return
		case msg := <-answers:
			ack, err := wire.As[wire.Ack](msg.Data)
			if _, ok := errors.AsType[*wire.Refused](err); ok {
				a.gone(fmt.Errorf("%w: %w", errForgotten, err))
				return
			}
			if err == nil {
				a.answered()
				probes.follow(ctx, a, ack.Probe)
				if alone.end() {
					a.logger.Info("the coordinator answers again")
				}
				if ack.Idle != "" && ack.Idle != idle {
					idle = ack.Idle
					a.logger.Info("idle", "reason", idle)
				}
			}
			continue
		case now := <-ticker.C:
			a.wait(&alone, min(now.Sub(last), 2*a.interval)) // what this process stood still does not count
			last = now
		case <-a.beatNow:
		}
		if err := a.sendHeartbeat(); err != nil {
			a.logger.Debug("could not send a heartbeat", "err", err)
		}
	}
}

func (a *agent) sendHeartbeat() error {
	a.mu.Lock()
	m := a.beat
	a.mu.Unlock()
	m.CPUSeconds = system.ProcessorSeconds()
	outage := m.Looking.Outage
	if o := a.config.Observer; o != nil {
		outage = cmp.Or(o.Outage(), outage)
	}
	if outage != "" {
		m.Outage = wire.Clip(outage)
	}
	if client, err := a.nc.GetClientID(); err == nil { // else there is no connection
		m.Connection = wire.ConnectionName(a.nc.ConnectedServerId(), client)
	}
	data, err := wire.Encode(m)
	if err != nil {
		return err
	}
	return a.nc.PublishRequest(wire.WorkerSubject(a.config.ID, a.session), a.answers(), data)
}

// answers is the subject of the answers to heartbeats.
func (a *agent) answers() string { return wire.InboxPrefix(a.config.ID, a.session) + ".beats" }

// wake asks for a heartbeat at once.
func (a *agent) wake() {
	select {
	case a.beatNow <- struct{}{}:
	default: // one is due already
	}
}

// setActivity changes what heartbeats report while p is the newest part, and sends one.
func (a *agent) setActivity(p *part, v wire.Activity) {
	a.mu.Lock()
	if a.part == p {
		a.beat.Activity = v
	}
	a.mu.Unlock()
	a.wake()
}

// missing puts a member of a generation whose process seems to have ended into the heartbeats, and sends one.
func (a *agent) missing(generation uint64, worker string) {
	a.logger.Warn("another worker's process is gone", "worker", worker, "generation", generation)
	a.mu.Lock()
	if a.beat.Generation == generation {
		a.beat.Gone = append(slices.Clip(a.beat.Gone), worker)
	}
	a.mu.Unlock()
	a.wake()
}

// takeOrders follows what the coordinator pushes. Orders of earlier generations, and those that were heard before, change
// nothing.
func (a *agent) takeOrders(ctx context.Context, orders <-chan *nats.Msg) {
	for {
		select {
		case <-ctx.Done():
			return
		case msg := <-orders:
			m, err := wire.Decode(msg.Data)
			if err != nil {
				a.logger.Error("cannot read an order", "err", err)
				continue
			}
			a.follow(ctx, m)
		}
	}
}

func (a *agent) follow(ctx context.Context, m wire.Message) {
	a.mu.Lock()
	p := a.part
	a.mu.Unlock()
	current := func(generation uint64) bool { return p != nil && generation == p.plan.Generation }
	switch m := m.(type) {
	case wire.Inspect:
		a.describe(m)
	case wire.Plan:
		if p == nil || m.Generation > p.plan.Generation {
			a.begin(ctx, p, m)
		}
	case wire.Prepare:
		select {
		case a.prepare <- m:
		default: // one waits already; the coordinator asks again
		}
	case wire.LookAt:
		a.orderLook(m)
	case wire.LookAway:
		a.orderLook(wire.LookAt{})
	case wire.Pause:
		if current(m.Generation) {
			a.ask(p, Pause, m.Reason)
		}
	case wire.Stop:
		if current(m.Generation) {
			a.ask(p, Stop, m.Reason)
		}
	case wire.Abort:
		if m.Generation == 0 {
			a.gone(fmt.Errorf("%w: %s", ErrCoordinatorGone, m.Reason))
		} else if current(m.Generation) {
			p.abandon(m.Reason)
		}
	}
}

// ask passes a request on to the trainer.
func (a *agent) ask(p *part, r Request, reason string) {
	if old := p.requested.Swap(int32(r)); old == int32(r) {
		return
	}
	a.logger.Info("asked to stop after a step", "job", p.plan.Run, "generation", p.plan.Generation, "reason", reason)
	a.mu.Lock()
	if a.part == p && a.beat.Activity == wire.Training {
		a.beat.Activity = wire.Stopping
	}
	a.mu.Unlock()
	a.wake()
}

// begin takes a plan in place of an earlier one.
func (a *agent) begin(ctx context.Context, before *part, m wire.Plan) {
	if got := m.Members[m.Rank].ID; got != a.config.ID {
		a.logger.Error("a plan for another worker", "worker", got)
		return
	}
	p := newPart(ctx, a, m)
	var skipped *part // it was not begun with
	a.mu.Lock()
	a.part = p
	a.beat.Generation, a.beat.Activity, a.beat.Gone = m.Generation, wire.Training, nil
	select {
	case skipped = <-a.plans:
	default:
	}
	a.plans <- p // there is room: only this goroutine sends. No heartbeat tells of a plan before a worker that leaves sees it
	a.mu.Unlock()
	a.wake()
	if before != nil {
		before.abandon(fmt.Sprintf("generation %d follows", m.Generation))
	}
	if skipped != nil {
		skipped.close()
	}
}
