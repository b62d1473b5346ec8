package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
)

// Config says who the worker is, and where its coordinator.
type Config struct {
	URL            string // of the coordinator's broker, nats://host:port
	User, Password string // for the broker
	// Access asks a coordinator for URL, User and Password of a session, when it begins and when they are about to expire. nil:
	// those above.
	Access        func(ctx context.Context, worker, session string) (*wire.Broker, error)
	TLS           *certificate.Source // for a broker with certificates; nil: the system's authorities
	ID            string              // unique among the workers, see wire.CheckName
	Threads       int                 // that the trainer uses, at least 1
	Version       string              // of this build, for people
	Kernel        string              // the best kernel class of the trainer
	RingListen    string              // host:port for the other workers' ring data (data plane mesh); port 0: one that is free; "": see listenAsWanted
	RingPlain     bool                // without TLS, on a loopback address (data plane local)
	RingAdvertise string              // host:port that they reach it by; "": where it listens
	RingByName    bool                // without RingListen, on the broker's own machine: listen on all interfaces and advertise the broker's host name
	JoinTimeout   time.Duration       // so long the worker tries to register; default 30s
	Patience      time.Duration       // the worker ends when for so long no coordinator has answered and no step was made; 0: never
	Drain         <-chan struct{}     // closed when the worker shall hand over its lanes and leave; may be nil
	Grace         time.Duration       // then it leaves after so long in any case; default 30s
	Joined        func(bool)          // called when the coordinator has taken the worker in, and when that is over; may be nil
	Logger        *slog.Logger        // nil: no logs
	Observer      Observer            // may be nil

	FallbackKernel string // class that the trainer switches to when an order names it; "": none

	Memory int64 // bytes that the trainer may use; 0: unknown

	own *ownServer // while Run runs
}

// Validate lists all that is wrong.
func (c Config) Validate() error {
	var errs []error
	for _, x := range []struct{ name, value string }{{"version", c.Version}, {"kernel", c.Kernel}} {
		if x.value == "" {
			errs = append(errs, fmt.Errorf("%s is missing", x.name))
		}
	}
	if c.URL == "" && c.Access == nil {
		errs = append(errs, errors.New("url is missing"))
	}
	errs = append(errs, c.checkRing())
	if c.Threads < 1 {
		errs = append(errs, fmt.Errorf("threads is %d; it must be at least 1", c.Threads))
	}
	if c.Memory < 0 {
		errs = append(errs, fmt.Errorf("memory is %d bytes; it must not be negative", c.Memory))
	}
	for _, x := range []struct {
		name  string
		value time.Duration
	}{{"join timeout", c.JoinTimeout}, {"patience", c.Patience}, {"grace", c.Grace}} {
		if x.value < 0 {
			errs = append(errs, fmt.Errorf("%s is %s; it must not be negative", x.name, x.value))
		}
	}
	return errors.Join(append(errs, wire.CheckName("worker", c.ID))...)
}
