package agent

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/job/wire"
)

// errGrace says that a worker leaves with lanes that nobody has taken.
var errGrace = errors.New("the lanes were not handed over")

// drain waits for the word to leave, and tells the coordinator. After the grace the worker leaves in any case.
func (a *agent) drain(ctx context.Context) {
	select {
	case <-a.config.Drain:
	case <-ctx.Done():
		return
	}
	a.logger.Info("leaving as soon as others take over the lanes", "worker", a.config.ID, "grace", a.config.Grace)
	grace, cancel := context.WithTimeoutCause(ctx, a.config.Grace,
		fmt.Errorf("%w within the grace period of %s", errGrace, a.config.Grace))
	defer cancel()
	m := wire.Draining{Worker: a.config.ID, Session: a.session, Reason: "it was asked to stop"}
	_, err := request[wire.Ack](grace, a.nc, wire.WorkerSubject(a.config.ID, a.session), m, a.interval)
	if refused := new(wire.Refused); errors.Is(err, errGrace) && !errors.As(err, &refused) {
		err = fmt.Errorf("%w: no coordinator answers", context.Cause(grace))
	}
	if err != nil {
		a.gone(err)
		return
	}
	close(a.drained)
	<-grace.Done() // the session's end, or the grace's
	a.gone(context.Cause(grace))
}

// lastWords returns a context for what the coordinator is told also when ctx has ended, by a signal: as long as it
// lives, and for the timeout at most; for an interval when the grace is over.
func (a *agent) lastWords(ctx context.Context) (context.Context, context.CancelFunc) {
	most := a.timeout
	if errors.Is(context.Cause(ctx), errGrace) {
		most = a.interval
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), most)
	stop := context.AfterFunc(ctx, func() {
		if errors.Is(context.Cause(ctx), ErrCoordinatorGone) {
			cancel()
		}
	})
	return last, func() { stop(); cancel() }
}

// leave says goodbye, as far as there is somebody to hear it.
func (a *agent) leave(ctx context.Context) {
	ctx, cancel := a.lastWords(ctx)
	defer cancel()
	m := wire.Leave{Worker: a.config.ID, Session: a.session}
	if _, err := request[wire.Ack](ctx, a.nc, wire.WorkerSubject(a.config.ID, a.session), m, a.interval); err != nil {
		a.logger.Debug("could not say goodbye", "err", err)
	}
}
