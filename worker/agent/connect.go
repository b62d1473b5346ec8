package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
)

// connect opens the connection that control and ring share.
// A broker that is not there yet, or is away for a while, is tried until the join timeout.
func (a *agent) connect(ctx context.Context) error {
	until := time.Now().Add(a.config.JoinTimeout)
	for tried := false; ; tried = true {
		nc, err := a.dial()
		if err == nil {
			a.nc = nc
			return nil
		}
		err = fmt.Errorf("connect to the coordinator at %s: %w", a.config.URL, err)
		if errors.Is(err, nats.ErrAuthorization) {
			return fmt.Errorf("%w; the broker requires a user and a password: use --coordinator to get them, or set PUPIL_NATS_USER and PUPIL_NATS_PASSWORD", err)
		}
		if errors.Is(err, nats.ErrTLS) && !a.config.TLS.HasCertificate() {
			return fmt.Errorf("%w; a broker with TLS requires a certificate from this worker: give --tls-cert and --tls-key", err)
		}
		if !unreachable(err) || time.Now().After(until) {
			return err
		}
		if !tried {
			a.logger.Warn("the broker does not answer; trying again", "for", a.config.JoinTimeout, "err", err)
		}
		if ended := sleep.For(ctx, reconnectWait); ended != nil {
			return errors.Join(err, ended)
		}
	}
}

// unreachable says whether an error of a connection means that nobody is there, who may come back.
func unreachable(err error) bool {
	var network *net.OpError
	return errors.Is(err, nats.ErrNoServers) || errors.Is(err, nats.ErrTimeout) || errors.Is(err, io.EOF) ||
		errors.As(err, &network) && (network.Op == "dial" || network.Op == "read" || network.Op == "write")
}

// reconnectWait is the time between two tries.
const reconnectWait = 100 * time.Millisecond

func (a *agent) dial() (*nats.Conn, error) {
	const wait = reconnectWait
	a.line = newLine()
	nc, err := nats.Connect(a.config.URL,
		a.line.options(),
		secure(a.config.TLS),
		nats.UserInfoHandler(a.user),
		nats.Name(a.config.ID+" "+a.session), // the coordinator knows it again when it closes
		nats.CustomInboxPrefix(wire.InboxPrefix(a.config.ID, a.session)),
		nats.FlusherTimeout(a.config.JoinTimeout),                                              // a write that is stuck does not hold up the end for longer
		nats.ReconnectBufSize(-1),                                                              // what is sent without a connection fails at once; the sender tries again
		nats.ReconnectWait(wait), nats.ReconnectJitter(wait/2, wait/2), nats.MaxReconnects(-1), // see absence
		nats.NoCallbacksAfterClientClose(),
		nats.ReconnectHandler(func(*nats.Conn) {
			a.logger.Info("connected to the coordinator again")
			a.wake()
		}),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil {
				a.logger.Warn("the connection to the coordinator broke", "err", err)
			}
		}),
		nats.ClosedHandler(func(nc *nats.Conn) {
			a.gone(errors.Join(ErrCoordinatorGone, nc.LastError()))
		}),
		nats.ErrorHandler(func(_ *nats.Conn, s *nats.Subscription, err error) {
			subject := ""
			if s != nil {
				subject = s.Subject
			}
			a.logger.Error("connection to the coordinator", "subject", subject, "err", err)
		}),
	)
	if err == nil {
		a.line.count(nc)
	}
	return nc, err
}

// watchLine leaves a broker that is silent, or over which no coordinator answers, while there are others. The coordinator gives
// a worker up after a.timeout, so there is time to come by another way.
func (a *agent) watchLine(ctx context.Context) (end func()) {
	a.answered()
	a.quiet.Store(int64(joinQuiet))
	quiet := func() time.Duration {
		if !a.nc.IsConnected() { // then all brokers are tried in turn
			return stale
		}
		return time.Duration(a.quiet.Load())
	}
	var cut time.Time
	inVain := func(now time.Time) bool {
		since := time.Unix(0, a.heard.Load())
		if cut.After(since) {
			since = cut
		}
		if now.Sub(since) < max(4*quiet(), leastWait) {
			return false
		}
		cut = now
		return true
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { a.line.watch(ctx, quiet, inVain, func(why string) { a.logger.Warn(why) }) })
	return func() { cancel(); wg.Wait() }
}

// leastWait is how long the coordinators may be without a leader, before the reason is looked for in the broker.
const leastWait = 5 * time.Second

// answered notes that a coordinator has said something.
func (a *agent) answered() { a.heard.Store(time.Now().UnixNano()) }

// secure says with which certificates, at each connection again. A tls:// URL demands that they are used.
func secure(s *certificate.Source) nats.Option {
	return func(o *nats.Options) error {
		if s != nil {
			o.TLSConfig, o.RootCAsCB, o.TLSCertCB = s.Client(), s.Roots, s.Certificate
		}
		return nil
	}
}
