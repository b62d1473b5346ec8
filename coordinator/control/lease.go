package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"pupil/coordinator/cluster"
	"pupil/internal/job"
	"pupil/internal/job/wire"
)

// lease is what the coordinator knows of a worker by its heartbeats. It lives in memory only.
type lease struct {
	session  string
	subject  string // of its orders
	deadline time.Time
	closed   string // why its connection closed; "" while it is open, as far as is known
	closedOn string // wire.ConnectionName of it
	missedBy string // who of its generation finds nobody at its ring's address any more; "": nobody
	beat     wire.Heartbeat
	beatAt   time.Time
	told     cluster.Order // the newest order that was pushed
	sentAt   time.Time
	letGo    string // why it has nothing to do any more

	steady time.Time // since when its heartbeats have come without a gap
	mark   mark      // of measure
	slow   slowSpell
	reach  reach
	meter  meter
}

func (l *lease) renew(now time.Time, timeout time.Duration) {
	l.deadline, l.closed, l.closedOn, l.missedBy = now.Add(timeout), "", "", ""
}

// late says whether a heartbeat was sent before the connection closed, and is only read now: it is no sign of life.
func (l *lease) late(m wire.Heartbeat) bool { return l.closed != "" && m.Connection == l.closedOn }

// overtaken says whether a later heartbeat has come first. A broker that was frozen delivers its old ones after the worker has moved to another broker.
func (l *lease) overtaken(m wire.Heartbeat) bool { return m.Timed < l.beat.Timed }

// why says why a lease has ended.
func (l *lease) why(timeout time.Duration) string {
	switch {
	case l.closed == "":
		return fmt.Sprintf("no heartbeat came for %s", timeout)
	case l.missedBy == "":
		return fmt.Sprintf("its connection closed (%s)", l.closed)
	}
	return fmt.Sprintf("its connection closed (%s), and worker %s finds its process gone", l.closed, l.missedBy)
}

func (s *Service) register(msg *nats.Msg, m wire.Register) {
	if err := job.CheckEdition("worker "+m.Worker, m.Edition, "the coordinator"); err != nil {
		s.refuse(msg, err.Error(), false)
		return
	}
	if err := s.config.DataPlane.Fits(m.RingAddress, m.RingKey); err != nil {
		s.refuse(msg, fmt.Sprintf("worker %s: %v", m.Worker, err), false)
		return
	}
	join := cluster.Join{
		Worker: m.Worker, Session: m.Session, Host: m.Host, PID: m.PID, Threads: m.Threads, Kernel: m.Kernel,
		Build: m.Build, Numerics: m.Numerics, RingAddress: m.RingAddress, RingKey: m.RingKey,
		FallbackKernel: m.FallbackKernel, Memory: m.Memory,
	}
	if s.state.Worker(m.Worker) != nil { // so it is a repetition, or is refused for now, and neither changes the log
		s.welcome(msg, m, s.state.Clone().Apply(time.Now(), join))
		return
	}
	s.queueFor(msg, join, func(err error) { s.welcome(msg, m, err) })
}

// welcome answers a worker whose Join has a result.
func (s *Service) welcome(msg *nats.Msg, m wire.Register, err error) {
	if err != nil { // the process that has the id may be dead, and its lease about to run out
		s.refuse(msg, err.Error(), errors.Is(err, cluster.ErrRefused))
		return
	}
	if l := s.leases[m.Worker]; l == nil || l.session != m.Session {
		s.lease(m.Worker, m.Session)
		s.logger.Info("worker joined", "worker", m.Worker, "host", m.Host, "pid", m.PID, "threads", m.Threads, "build", m.Build)
	}
	s.leases[m.Worker].renew(time.Now(), s.config.Timeout)
	s.reply(msg, wire.Registered{Interval: s.config.interval(), Timeout: s.config.Timeout})
}

// lease begins a worker's lease.
func (s *Service) lease(worker, session string) {
	now := time.Now()
	l := &lease{session: session, subject: wire.PushSubject(worker, session), beatAt: now, reach: reach{proven: map[string]time.Time{}}}
	l.beat = wire.Heartbeat{Worker: worker, Session: session, Activity: wire.Idle}
	l.renew(now, s.config.Timeout)
	s.leases[worker] = l
}

func (s *Service) heartbeat(msg *nats.Msg, m wire.Heartbeat) {
	l := s.leases[m.Worker]
	if l == nil || l.session != m.Session {
		// Another coordinator may lead meanwhile, and know the worker.
		if err := s.config.Log.Verify(); err != nil {
			s.fatal = errors.Join(s.fatal, err)
		}
		s.refuse(msg, fmt.Sprintf("worker %s is not registered; its lease ran out, or the coordinator was restarted",
			m.Worker), false)
		return
	}
	if l.overtaken(m) {
		return
	}
	now := time.Now()
	if !l.late(m) {
		l.renew(now, s.config.Timeout)
	}
	if now.Sub(l.beatAt) > s.config.steadiness() {
		l.steady = now
	}
	l.count(m)
	l.beat, l.beatAt = m, now
	s.reply(msg, wire.Ack{Idle: s.why(m.Worker), Probe: s.probe(l, m, now)})
	for _, id := range m.Gone {
		s.missed(id, m)
	}
	s.measure(m.Worker, now)
	if now.Sub(l.sentAt) >= s.config.interval() && (!followed(l.told, m) || s.prepares(m.Worker)) {
		s.give(m.Worker, l, l.told)
	}
	s.beaten = true
}

func (s *Service) leave(msg *nats.Msg, m wire.Leave) {
	s.flushProgress()
	s.queueFor(msg, cluster.Leave{Worker: m.Worker, Session: m.Session}, func(err error) {
		if l := s.leases[m.Worker]; err == nil && l != nil && l.session == m.Session {
			delete(s.leases, m.Worker)
			s.logger.Info("worker left", "worker", m.Worker)
		}
		s.answer(msg, err)
	})
}

// connectionClosed shortens the lease of a worker whose connection has closed, when it does not come back at once.
func (s *Service) connectionClosed(msg *nats.Msg) {
	var e server.DisconnectEventMsg
	if err := json.Unmarshal(msg.Data, &e); err != nil {
		s.logger.Error("broker", "subject", msg.Subject, "err", err)
		return
	}
	worker, session := workerOf(e.Client.User, e.Client.Name)
	l := s.leases[worker]
	if l == nil || l.session != session || e.Reason == server.ServerShutdown.String() { // then it is the broker that has gone
		return
	}
	on := wire.ConnectionName(e.Server.ID, e.Client.ID)
	if by := l.beat.Connection; by != "" && by != on {
		return // the worker has left it for another, before its broker has noticed
	}
	l.closed, l.closedOn = e.Reason, on
	if s.dead(worker, l) {
		return
	}
	if soon := time.Now().Add(s.config.comesBack()); soon.Before(l.deadline) {
		l.deadline = soon
	}
}

// missed notes that a worker finds another one of its generation gone.
func (s *Service) missed(worker string, by wire.Heartbeat) {
	l, w, witness := s.leases[worker], s.state.Worker(worker), s.state.Worker(by.Worker)
	if l == nil || w == nil || witness == nil || worker == by.Worker || w.Session != l.session || w.Run == "" || w.Run != witness.Run ||
		w.Generation != by.Generation || witness.Generation != by.Generation {
		return
	}
	l.missedBy = by.Worker
	s.dead(worker, l)
}

// dead gives a worker up that two witnesses have seen go: the broker its connection, and another worker its own server. It does
// not come back. A broker or coordinator that dies closes no server of a worker, and a network that fails closes nothing.
func (s *Service) dead(worker string, l *lease) bool {
	if l.closed == "" || l.missedBy == "" {
		return false
	}
	_ = s.lose(worker, l.session, l.why(s.config.Timeout)) // refused only if it has gone already
	return true
}

// expire gives up the workers whose lease has run out. Those that are silent are not given up when the broker is silent as
// well: then it is this coordinator that is cut off, or the broker.
func (s *Service) expire(now time.Time) {
	var gone []string
	quiet := false
	for id, l := range s.leases {
		if now.After(l.deadline) {
			gone = append(gone, id)
			quiet = quiet || l.closed == ""
		}
	}
	if quiet && !s.reachesBroker() {
		s.logger.Warn("the broker does not answer; restarting the workers' leases", "broker", s.config.Broker.URL())
		s.renewAll(now)
		return
	}
	slices.Sort(gone)
	for _, id := range gone {
		l := s.leases[id]
		s.queueLoss(id, l.session, l.why(s.config.Timeout), new(error)) // refused only if it has gone already
	}
	s.commit()
}

// reachesBroker says whether the broker answers now, on a connection that may be open and carry nothing.
func (s *Service) reachesBroker() bool {
	s.silent = s.nc.FlushTimeout(s.config.interval()) != nil
	return !s.silent
}

func (s *Service) renewAll(now time.Time) {
	for _, l := range s.leases {
		l.renew(now, s.config.Timeout)
	}
}

// lose gives a worker up. With session "" it is whatever process has the id.
func (s *Service) lose(id, session, reason string) (err error) {
	s.queueLoss(id, session, reason, &err)
	s.commit()
	return err
}

// queueLoss is lose for the next write, which sets the result.
func (s *Service) queueLoss(id, session, reason string, result *error) {
	s.flushProgress()
	s.queue(cluster.Lost{Worker: id, Session: session, Reason: reason}, func(err error) {
		if *result = err; err == nil {
			s.logger.Info("worker lost", "worker", id, "reason", reason)
		}
		delete(s.leases, id)
	})
}
