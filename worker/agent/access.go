package agent

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
)

// access is a session's user at the broker.
type access struct {
	mu             sync.Mutex
	user, password string
	asked          time.Time
}

const (
	renewTime  = 24 * time.Hour          // after so long a connection that is opened again asks for a new user first
	accessTime = 1500 * time.Millisecond // within the 2 s that a new connection to the broker may take in all
)

// obtain learns where the broker is, and as whom the session may connect to it.
func (a *agent) obtain(ctx context.Context) error {
	a.access.user, a.access.password = a.config.User, a.config.Password
	if a.config.Access == nil {
		return nil
	}
	b, err := a.config.Access(ctx, a.config.ID, a.session)
	if err != nil {
		return err
	}
	a.config.URL, a.plane = b.URL, b.DataPlane
	a.access.user, a.access.password, a.access.asked = b.User, b.Password, time.Now()
	return nil
}

// user implements nats.UserInfoCB, at each connection.
func (a *agent) user() (user, password string) {
	c := &a.access
	c.mu.Lock()
	defer c.mu.Unlock()
	if a.config.Access != nil && time.Since(c.asked) > renewTime {
		ctx, cancel := context.WithTimeout(context.Background(), accessTime)
		defer cancel()
		if b, err := a.config.Access(ctx, a.config.ID, a.session); err == nil {
			c.user, c.password, c.asked = b.User, b.Password, time.Now()
		} else {
			a.logger.Warn("could not renew the broker credentials", "err", err)
		}
	}
	return c.user, c.password
}

// ringConnection connects as a user that may use only the ring's subjects. It also returns the function that closes the connection.
func (a *agent) ringConnection(ctx context.Context, as wire.Access) (*nats.Conn, func(), error) {
	for {
		// Of several brokers the one that the worker was told of may be gone. The session has heard of the others.
		nc, end, err := a.dialRing(strings.Join(a.nc.Servers(), ","), as)
		if err != nil && !unreachable(err) { // as with certificates that hold for the configured name alone
			nc, end, err = a.dialRing(a.config.URL, as)
		}
		if err == nil || !unreachable(err) {
			return nc, end, err
		}
		if ended := sleep.For(ctx, reconnectWait); ended != nil {
			return nil, nil, fmt.Errorf("%w (%w)", ended, err)
		}
	}
}

// dialRing is ringConnection's single try, at one of the brokers.
func (a *agent) dialRing(brokers string, as wire.Access) (*nats.Conn, func(), error) {
	const wait = reconnectWait
	l := newLine()
	nc, err := nats.Connect(brokers,
		l.options(), secure(a.config.TLS), nats.UserInfo(as.User, as.Password), nats.Name("ring of "+a.config.ID),
		nats.FlusherTimeout(a.config.JoinTimeout), nats.ReconnectBufSize(-1),
		nats.ReconnectWait(wait), nats.ReconnectJitter(wait/2, wait/2), nats.MaxReconnects(-1),
		nats.NoCallbacksAfterClientClose(),
		nats.ErrorHandler(func(_ *nats.Conn, s *nats.Subscription, err error) {
			subject := ""
			if s != nil {
				subject = s.Subject
			}
			a.logger.Error("the ring's connection", "subject", subject, "err", err)
		}),
	)
	if err != nil {
		return nil, nil, fmt.Errorf("connect the ring to the broker at %s: %w", brokers, err)
	}
	l.count(nc)
	return nc, a.watchRing(nc, l), nil
}

// watchRing watches the line of a ring's connection, on which bulk data may hold an answer up for a while.
func (a *agent) watchRing(nc *nats.Conn, l *line) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	quiet := func() time.Duration {
		if !nc.IsConnected() { // then all brokers are tried in turn
			return stale
		}
		return max(a.timeout, ringQuiet)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		l.watch(ctx, quiet, func(time.Time) bool { return false }, func(why string) { a.logger.Warn("ring: " + why) })
	})
	return func() {
		nc.Close()
		cancel()
		wg.Wait()
	}
}

// ringQuiet is the shortest time without a word from the broker after which a ring goes by another one.
const ringQuiet = 2 * time.Second
