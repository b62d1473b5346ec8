package command

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/cli/config"
	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/invitation"
	"pupil/worker/agent"
)

// current returns the coordinators that the worker has learnt of, and then the rest of those that it was given.
func (f *clusterFlags) current() []string {
	if learnt := f.learnt.Load(); learnt != nil {
		return invitation.Merge(*learnt, f.addresses)
	}
	return f.addresses
}

// follower learns where a cluster's coordinators are, and reports what the broker's client cannot tell: a reinstalled coordinator, or a twin of this worker.
type follower struct {
	cluster *clusterFlags
	member  *invitation.Member // nil: the worker was not invited
	client  *http.Client
	logger  *slog.Logger

	query   url.Values
	foreign map[string]bool // addresses that have been reported for their CA
}

// followCoordinators runs a follower until end is called. Only clusters with a CA of their own publish addresses.
func (j *joining) followCoordinators(ctx context.Context, logger *slog.Logger) (end func()) {
	if j.agent.Access == nil || j.agent.TLS == nil {
		return func() {}
	}
	const patience = 35 * time.Second // a coordinator answers after 25
	f := &follower{cluster: &j.cluster, member: j.member, client: httpClient(j.agent.TLS, patience), logger: logger, query: url.Values{}, foreign: map[string]bool{}}
	if f.member != nil {
		host, _ := os.Hostname() // the number is still of use
		f.query.Set("process", fmt.Sprintf("process %d on %s, started at %s", os.Getpid(), host, time.Now().UTC().Format(time.TimeOnly+" MST")))
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { f.run(ctx) })
	return func() { cancel(); wg.Wait(); f.client.CloseIdleConnections() }
}

func (f *follower) run(ctx context.Context) {
	for at, pause := 0, time.Duration(0); sleep.For(ctx, pause) == nil; {
		addresses := f.cluster.current()
		address := addresses[at%len(addresses)]
		var c wire.Coordinators
		token, err := f.cluster.credential(ctx, slog.New(slog.DiscardHandler))
		if err == nil {
			err = get(ctx, f.client, address, wire.CoordinatorsPath+"?"+f.query.Encode(), token, &c)
		}
		switch {
		case err == nil:
			delete(f.foreign, address)
			f.take(ctx, c)
			at, pause = max(0, slices.Index(f.cluster.current(), address)), time.Second/10
		case errors.Is(err, errRefused): // the token is void, which the agent will find
			at, pause = at+1, 5*time.Second
		default:
			at, pause = at+1, time.Second
		}
		if certificate.OtherAuthority(err) && !f.foreign[address] {
			f.foreign[address] = true
			f.logger.Error(reinstalled(address).Error())
		}
	}
}

// take acts on a coordinator's response.
func (f *follower) take(ctx context.Context, c wire.Coordinators) {
	if c.Twin != "" && !f.query.Has("warned") {
		f.query.Set("warned", "true")
		f.logger.Warn("another worker has this one's identity: "+copyAdvice(f.member), "other", c.Twin)
	}
	f.query.Set("known", strings.Join(c.Addresses, " "))
	before := f.cluster.current()
	if learnt := f.cluster.learnt.Load(); invitation.CheckAddresses(c.Addresses) != nil || learnt != nil && slices.Equal(*learnt, c.Addresses) {
		return
	}
	f.cluster.learnt.Store(&c.Addresses)
	if f.member != nil {
		if err := f.member.Learn(c.Addresses); err != nil {
			f.logger.Warn("could not save the coordinators' addresses", "err", err)
		}
	}
	for _, a := range c.Addresses {
		if slices.Contains(before, a) {
			continue
		}
		f.logger.Info("the cluster has another coordinator", "address", a)
		quick, cancel := context.WithTimeout(ctx, 3*time.Second)
		if err := get(quick, f.client, a, "/healthz", "", nil); err != nil && ctx.Err() == nil {
			f.logger.Warn("this worker cannot reach that coordinator; open its port, and its broker's, to the workers", "address", a, "err", err)
		}
		cancel()
	}
}

func reinstalled(address string) error {
	return fmt.Errorf("the coordinator at %s: %w, so %s; restart this worker with a new invitation from coordinator invite, or with that cluster's certificates",
		address, certificate.ErrOtherAuthority, certificate.Reinstalled)
}

func copyAdvice(m *invitation.Member) string {
	return fmt.Sprintf("the folder %s was copied from one machine to another, as in a cloned disk; delete it on one of them, and join again there with a "+
		"valid invitation", m.Folder())
}

// explain replaces the error with which the agent has ended, if the cause is the worker's identity.
func (j *joining) explain(ctx context.Context, err error) error {
	if refused, ok := errors.AsType[*wire.Refused](err); ok && j.member != nil && j.agent.ID == j.member.Name && strings.Contains(refused.Reason, "the worker id") {
		return config.Usagef("%s, so %s", refused.Reason, copyAdvice(j.member))
	}
	if !errors.Is(err, agent.ErrCoordinatorGone) || j.agent.Access == nil {
		return err
	}
	// A broker does not say why it shuts a worker out, but a coordinator does.
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if _, why := j.cluster.broker(ctx, j.agent.TLS, slog.New(slog.DiscardHandler), j.agent.ID, "last"); errors.Is(why, errRefused) {
		return fmt.Errorf("this worker was shut out of the cluster: %w", why)
	}
	return err
}
