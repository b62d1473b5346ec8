package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/coordinator/cluster"
	"pupil/internal/base/pause"
	"pupil/internal/job/wire"
)

// ErrClosed says that the service has ended.
var ErrClosed = errors.New("the coordinator's service has stopped")

// Service registers workers, keeps their leases, and carries out decisions. See Run.
type Service struct {
	config Config
	logger *slog.Logger
	calls  chan call
	ended  chan struct{}
	watch  watch

	started atomic.Bool // Run
	loop                // of Run's goroutine alone
}

// loop is the state of Run's goroutine.
type loop struct {
	nc       *nats.Conn
	messages chan *nats.Msg
	closings chan *nats.Msg

	state    *cluster.State // a copy of the log's
	batch    batch
	beaten   bool              // a heartbeat has come that the watchers do not know of
	dirty    bool              // the state has changed since the last decision
	until    time.Time         // when to decide again although nothing has changed; zero: never
	leases   map[string]*lease // by worker
	lastTick time.Time
	heard    time.Time            // when the broker was there
	silent   bool                 // the broker did not answer when it was asked last, on a connection that is open
	progress map[string]*progress // by run
	meshes   map[string]meshes    // by run
	courses  map[string]*course   // by run
	fatal    error

	begun         time.Time         // the service
	waiting, idle map[string]string // what runs wait for, and why workers are idle; replaced, not changed
	conditions    map[subject]*condition
	pulses        map[string]*pulse // of the runs that have workers

	inspections map[string]chan<- string // who waits for a worker's description, by request
}

// progress is what a run's rank 0 has reported.
type progress struct {
	report  *wire.Report // the newest of the generation
	written int          // steps that the log knows
	at      time.Time    // when it was reported
}

// call is a call of the API, to be made by Run's goroutine.
type call struct {
	make func() error
	done chan error
}

// room is the number of messages that may wait for the loop. A worker sends few, but the log may be slow for a while.
const room = 1 << 14

// patience is how many timeouts the service waits for a broker that is gone, before another coordinator may try.
const patience = 4

// New returns a service that waits for Run.
func New(c Config) (*Service, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("control: %w", err)
	}
	s := &Service{config: c, logger: c.Logger, calls: make(chan call), ended: make(chan struct{})}
	if s.logger == nil {
		s.logger = slog.New(slog.DiscardHandler)
	}
	return s, nil
}

// Run serves until ctx ends, which is not an error, or the log or the broker fails; a coordinator that no longer leads gets
// raftlog.ErrNotLeader. It returns after all its goroutines have ended. Without Config.Leader workers that work on a run
// are told to let go of it. A service runs once.
func (s *Service) Run(ctx context.Context) error {
	if !s.started.CompareAndSwap(false, true) {
		return errors.New("control: the service has already run")
	}
	defer close(s.ended)
	defer s.watch.close()
	s.leases, s.progress, s.courses = make(map[string]*lease), make(map[string]*progress), make(map[string]*course)
	s.meshes, s.conditions, s.begun = make(map[string]meshes), make(map[subject]*condition), time.Now()
	s.messages, s.closings = make(chan *nats.Msg, room), make(chan *nats.Msg, room)
	closeAll, err := s.connect()
	if err != nil {
		return err
	}
	defer closeAll()

	s.lastTick, s.heard = time.Now(), time.Now()
	s.begin()
	s.settle()
	ticker := time.NewTicker(min(s.config.interval()/2, reconnectTime/6))
	defer ticker.Stop()
	for s.fatal == nil {
		select {
		case <-ctx.Done():
			s.announceShutdown()
			return nil
		case m := <-s.messages:
			s.receiveAll(m)
		case m := <-s.closings:
			s.connectionClosed(m)
		case c := <-s.calls:
			err := c.make()
			s.settle()
			c.done <- err
			continue
		case now := <-ticker.C:
			s.tick(now)
		}
		s.settle()
	}
	s.announceShutdown()
	return s.fatal
}

// begin takes the state over. A failure is fatal, which the loop sees.
func (s *Service) begin() {
	if s.config.Leader == "" { // whatever workers the log knows, they have not registered with this process
		_ = s.apply(cluster.Restarted{})
		return
	}
	if s.apply(cluster.TookOver{Coordinator: s.config.Leader, Process: s.config.Process}) != nil {
		return
	}
	for _, w := range s.state.Workers {
		s.lease(w.ID, w.Session)
	}
}

// connect subscribes to all that the loop takes.
func (s *Service) connect() (closeAll func(), err error) {
	failed := func(_ *nats.Conn, sub *nats.Subscription, err error) {
		subject := ""
		if sub != nil {
			subject = sub.Subject
		}
		s.logger.Error("broker", "subject", subject, "err", err)
	}
	nc, err := s.config.Broker.connect(userCoordinator, failed)
	if err != nil {
		return nil, err
	}
	monitor, err := s.config.Broker.connect(userMonitor, failed)
	if err != nil {
		nc.Close()
		return nil, err
	}
	closeAll = func() { nc.Close(); monitor.Close() }
	subscribe := func(nc *nats.Conn, subject string, to chan *nats.Msg) {
		if _, e := nc.ChanSubscribe(subject, to); e != nil {
			err = errors.Join(err, fmt.Errorf("subscribe to %s: %w", subject, e))
		}
	}
	subscribe(nc, wire.WorkerSubjects, s.messages)
	subscribe(monitor, closings(accountOf(s.config.Broker, nc)), s.closings)
	if err = errors.Join(err, nc.Flush(), monitor.Flush()); err != nil {
		closeAll()
		return nil, err
	}
	s.nc = nc
	return closeAll, nil
}

// settle decides until there is nothing to do, gives the workers their orders, and notifies the watchers.
func (s *Service) settle() {
	if !s.dirty || s.fatal != nil {
		return
	}
	for s.dirty && s.fatal == nil {
		s.dirty = false
		d, why := s.decide()
		s.until = d.Until
		if d.Command == nil {
			s.commit()
			continue
		}
		log := s.logger.Info
		if d.Kind == cluster.DoLook { // there are thousands
			log = s.logger.Debug
		}
		log("decision", "kind", d.Kind, "job", d.Run, "reason", why)
		check := func(err error) {
			if err != nil {
				s.fatal = errors.Join(s.fatal, fmt.Errorf("apply the decision %s: %w", d.Kind, err))
			}
		}
		if s.flushProgress(); d.Kind == cluster.DoPrepare || d.Kind == cluster.DoLook { // one for each worker
			check(s.anticipate(d.Command, check))
		} else if check(s.apply(d.Command)); s.fatal == nil && d.Kind == cluster.DoPlan {
			s.course(s.state.Run(d.Run), time.Now())
			s.reportPlane(s.state.Run(d.Run))
		}
	}
	s.waits(time.Now())
	for id := range s.leases {
		s.order(id)
	}
	s.publish()
}

// decide gives workers the whole of their time to join or to stop again after a pause.
func (s *Service) decide() (cluster.Decision, string) {
	const never = 365 * 24 * time.Hour
	c, now := s.config.Decide, time.Now()
	grace := max(c.JoinTimeout, c.StopTimeout) - pause.Ago()
	if grace > 0 {
		c.JoinTimeout, c.StopTimeout = never, never
	}
	d, why := cluster.Decide(s.state, now, c)
	if grace > 0 && d.Until.After(now.Add(grace)) {
		d.Until = now.Add(grace)
	}
	return d, why
}

// tick looks at what time alone brings about.
func (s *Service) tick(now time.Time) {
	paused := now.Sub(s.lastTick) > s.config.Timeout/2
	s.lastTick = now
	cut := !s.nc.IsConnected() || s.silent && !s.reachesBroker()
	if !cut {
		s.heard = now
	} else if now.Sub(s.heard) > patience*s.config.Timeout {
		s.fatal = errors.Join(s.fatal, fmt.Errorf("the broker at %s has been unreachable for %s", s.config.Broker.URL(),
			patience*s.config.Timeout))
	}
	if paused || cut || pause.ChildrenStopped() { // no other worker could take over from those
		if paused && s.config.Leader != "" { // this process or machine stood still, which only a local run's user does on purpose
			s.logger.Warn("the coordinator was stalled; restarting the workers' leases")
		}
		// The workers' heartbeats may still wait to be read.
		s.renewAll(now)
		for _, c := range s.courses { // steps were made, but not heard of
			c.moved = now
		}
	}
	if len(s.messages) == 0 && len(s.closings) == 0 {
		s.expire(now)
	}
	for _, p := range s.progress {
		if now.Sub(p.at) >= s.config.CommitInterval {
			s.flush(p)
		}
	}
	if !s.until.IsZero() && !now.Before(s.until) {
		s.dirty = true
	}
	s.reportConditions(now)
	s.checkPulses(now)
	s.watchCourses(now)
}

// announceShutdown tells the workers that nobody looks after them any more, unless another coordinator will.
func (s *Service) announceShutdown() {
	s.flushProgress()
	if s.config.Leader != "" {
		return
	}
	for _, l := range s.leases {
		s.push(l.subject, wire.Abort{Reason: "it was shut down"})
	}
	if err := s.nc.FlushTimeout(s.config.Timeout); err != nil {
		s.logger.Warn("the workers may not know that the coordinator is shutting down", "err", err)
	}
}
