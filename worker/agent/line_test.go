package agent_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"pupil/internal/job/wire"
	"pupil/internal/tools/testlimit"
	"pupil/internal/tools/testline"
	"pupil/worker/agent"
)

// TestSilentBroker: of two brokers the one that a worker uses stands still. Its session continues over the
// one that is left.
func TestSilentBroker(t *testing.T) {
	c := newCoordinator(t)
	to := strings.TrimPrefix(c.server.ClientURL(), "nats://")
	a, b := testline.New(t, to), testline.New(t, to)
	ended := c.run(context.Background(), train(block), func(c *agent.Config) {
		c.URL = "nats://" + a.Address + ",nats://" + b.Address
	})
	m, msg := hear(c, always[wire.Register])
	c.answer(msg, wire.Registered{Interval: 50 * time.Millisecond, Timeout: time.Second})
	first, msg := hear(c, always[wire.Heartbeat])
	c.answer(msg, wire.Ack{})
	if a.Came() > 0 {
		a.Freeze()
	} else {
		b.Freeze()
	}
	hear(c, func(h wire.Heartbeat) bool {
		if h.Session != m.Session {
			t.Fatal("it has begun another session")
		}
		return h.Connection != first.Connection
	})
	c.send(wire.PushSubject(m.Worker, m.Session), wire.Abort{Reason: "it was shut down"})
	if err := testlimit.Receive(t, ended, "the end of the worker"); !errors.Is(err, agent.ErrCoordinatorGone) {
		t.Error(err)
	}
}

// TestNoCoordinator: a broker over which no coordinator answers is left for another one.
func TestNoCoordinator(t *testing.T) {
	far, c := newCoordinator(t), newCoordinator(t) // nobody answers at the first
	a := testline.New(t, strings.TrimPrefix(far.server.ClientURL(), "nats://"))
	ended := c.run(context.Background(), train(block), func(c *agent.Config) {
		c.URL = "nats://" + a.Address + "," + c.URL
	})
	m, msg := hear(c, always[wire.Register])
	c.answer(msg, wire.Registered{Interval: 50 * time.Millisecond, Timeout: time.Second})
	hear(c, always[wire.Heartbeat])
	c.send(wire.PushSubject(m.Worker, m.Session), wire.Abort{Reason: "it was shut down"})
	if err := testlimit.Receive(t, ended, "the end of the worker"); !errors.Is(err, agent.ErrCoordinatorGone) {
		t.Error(err)
	}
}
