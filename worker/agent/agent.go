package agent

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/internal/base/version"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/hostport"
)

// ErrCoordinatorGone says that the coordinator has ended, or its broker cannot be reached any more. Test with errors.Is.
var ErrCoordinatorGone = errors.New("the coordinator is gone")

// agent is a worker process's standing with the coordinator: one session of it.
type agent struct {
	config  Config
	logger  *slog.Logger
	session string
	nc      *nats.Conn
	gone    context.CancelCauseFunc // ends the session
	beatNow chan struct{}           // asks for a heartbeat at once
	access  access                  // to the broker
	plane   wire.DataPlane          // of the coordinators; "": not known
	line    *line                   // under nc
	quiet   atomic.Int64            // a broker that is silent for so long is left for another, nanoseconds
	heard   atomic.Int64            // when a coordinator answered, Unix nanoseconds

	interval, timeout time.Duration // of heartbeats, once registered
	announced         netip.Addr    // of the ring's server, unless the user has chosen it

	plans   chan *part // the newest one that is not handled yet
	prepare chan wire.Prepare
	shards  chan wire.LookAt // the newest order that is not followed yet
	drained chan struct{}    // closed when the coordinator knows that the worker leaves

	notices sync.WaitGroup // of preparations
	pending *noticeQueue   // notices of all parts

	mu   sync.Mutex
	part *part          // of the newest plan; nil: none
	beat wire.Heartbeat // the next one
}

// errForgotten says that the coordinator does not know the session any more.
var errForgotten = errors.New("the coordinator has dropped this worker")

// Run joins the coordinator and works on plans until ctx ends, Config.Drain is closed and the worker's lanes are handed
// over, or the coordinator is gone. A worker that the coordinator has given up, as one that stood still for too long,
// joins again, and so does one whose address has changed.
func Run(ctx context.Context, c Config, t Trainer) error {
	if err := c.Validate(); err != nil {
		return fmt.Errorf("worker: %w", err)
	}
	c.JoinTimeout = cmp.Or(c.JoinTimeout, 30*time.Second)
	c.Grace = cmp.Or(c.Grace, 30*time.Second)
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	c.own = &ownServer{}
	if c.RingListen != "" {
		if err := c.own.listen(c.RingListen, c.RingPlain, c.Logger); err != nil {
			return fmt.Errorf("worker: %w", err)
		}
	}
	defer c.own.close(c.Logger)
	for {
		err := runSession(ctx, c, t)
		if !errors.Is(err, errForgotten) && !errors.Is(err, errMoved) {
			return err
		}
		c.Logger.Warn("joining again", "worker", c.ID, "err", err)
	}
}

// runSession is one session, from the connection to the goodbye.
func runSession(ctx context.Context, c Config, t Trainer) error {
	ctx, gone := context.WithCancelCause(ctx)
	defer gone(nil)
	a := &agent{
		config: c, logger: c.Logger, session: randomName(), gone: gone,
		beatNow: make(chan struct{}, 1), plans: make(chan *part, 1), prepare: make(chan wire.Prepare, 1), drained: make(chan struct{}),
		shards: make(chan wire.LookAt, 1), pending: newNoticeQueue(),
	}
	a.beat = wire.Heartbeat{Worker: c.ID, Session: a.session, Activity: wire.Idle}
	if err := a.obtain(ctx); err != nil {
		return err
	}
	if err := a.connect(ctx); err != nil {
		return err
	}
	defer a.nc.Close()
	a.listenAsWanted()
	defer a.watchLine(ctx)()
	orders, answers := make(chan *nats.Msg, 256), make(chan *nats.Msg, 256)
	_, err1 := a.nc.ChanSubscribe(wire.PushSubject(c.ID, a.session), orders)
	_, err2 := a.nc.ChanSubscribe(a.answers(), answers)
	if err := errors.Join(err1, err2); err != nil {
		return fmt.Errorf("subscribe to the coordinator's messages: %w", err)
	}
	if err := a.register(ctx); err != nil {
		return fmt.Errorf("join the coordinator at %s: %w", a.config.URL, err)
	}
	a.logger.Info("joined", "coordinator", a.config.URL, "worker", c.ID)
	if c.Joined != nil {
		c.Joined(true)
		defer c.Joined(false)
	}

	var wg sync.WaitGroup
	living, end := context.WithCancel(ctx)
	wg.Go(func() { a.heartbeats(living, answers) })
	wg.Go(func() { a.takeOrders(living, orders) })
	wg.Go(func() { a.looks(living, t) })
	wg.Go(func() { a.drain(living) })
	wg.Go(func() { a.sendNotices(living) })
	wg.Go(func() { a.watchAddress(living) })
	err := a.serve(ctx, t)
	end() // before the goodbye: a heartbeat after it would be refused
	wg.Wait()
	a.notices.Wait()
	if !errors.Is(err, ErrCoordinatorGone) && !errors.Is(err, errForgotten) {
		a.leave(ctx)
	}
	return err
}

// register asks to be taken in until that is granted, refused for good, or the time is up.
func (a *agent) register(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, a.config.JoinTimeout,
		fmt.Errorf("it did not accept worker %s within %s", a.config.ID, a.config.JoinTimeout))
	defer cancel()
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	m := wire.Register{
		Worker: a.config.ID, Session: a.session, Host: host, PID: os.Getpid(),
		Threads: a.config.Threads, Build: a.config.Version, Kernel: a.config.Kernel, FallbackKernel: a.config.FallbackKernel,
		Numerics: version.Numerics(), Edition: job.Edition(), Memory: a.config.Memory,
	}
	m.RingAddress, m.RingKey = a.ringServer()
	if host, _, _ := net.SplitHostPort(a.config.RingListen); a.config.RingAdvertise == "" && (host == "" || hostport.Any(host)) {
		a.announced = ipOf(m.RingAddress)
	}
	r, err := request[wire.Registered](ctx, a.nc, wire.WorkerSubject(a.config.ID, a.session), m, time.Second/2)
	if err != nil {
		return err
	}
	a.interval, a.timeout = r.Interval, r.Timeout
	a.answered()
	a.quiet.Store(int64(max(a.timeout/2, leastQuiet)))
	return nil
}

// serve works on one plan after the other. It returns nil when the worker has handed over its lanes.
func (a *agent) serve(ctx context.Context, t Trainer) error {
	for {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		select { // a plan that came before the word that the worker leaves is carried
		case p := <-a.plans:
			a.execute(ctx, t, p)
			continue
		default:
		}
		select {
		case p := <-a.plans:
			a.execute(ctx, t, p)
		case m := <-a.prepare:
			a.getReady(ctx, t, m)
		case <-a.drained:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// execute does a plan's part, reports how it ended, and lets go of it when the coordinator says so: others may still ask
// this worker's ring about the last step.
func (a *agent) execute(ctx context.Context, t Trainer, p *part) {
	defer p.close()
	defer a.observe(p.plan.Run, p.plan.Storage, p.plan.Submitted, p.plan.Spec)()
	if end, ok := p.execute(t); ok {
		p.logEnd(end)
		a.setActivity(p, wire.Done)
		// Until another generation makes the word idle: the part's own context may have ended with the ring.
		_, err := request[wire.Ack](p.over, a.nc, wire.WorkerSubject(a.config.ID, a.session), end, a.interval)
		if err != nil && p.over.Err() == nil {
			a.logger.Warn("could not report how the part ended", "generation", p.plan.Generation, "err", err)
		}
	}
	<-p.over.Done()
	a.setActivity(p, wire.Idle)
}

// getReady prepares for a run, alongside all else, and reports how that ended.
func (a *agent) getReady(ctx context.Context, t Trainer, m wire.Prepare) {
	defer a.observe(m.Run, m.Storage, m.Submitted, m.Spec)()
	report := func(err error) {
		answer := wire.Prepared{Worker: a.config.ID, Session: a.session, Run: m.Run}
		if err != nil {
			answer.Error = wire.Clip(err.Error())
		}
		ctx, cancel := context.WithTimeout(ctx, a.timeout) // then the coordinator has asked again
		defer cancel()
		if _, err := request[wire.Ack](ctx, a.nc, wire.WorkerSubject(a.config.ID, a.session), answer, a.interval); err != nil {
			a.logger.Debug("could not report the preparation", "job", m.Run, "err", err)
		}
	}
	if p, ok := t.(Preparer); ok {
		p.Prepare(m, report)
		return
	}
	a.notices.Go(func() { report(nil) })
}

// randomName returns 128 random bits in hex.
func randomName() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // it never fails
	return hex.EncodeToString(b[:])
}
