package agent

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strconv"

	"pupil/allreduce"
	"pupil/allreduce/meshlink"
	"pupil/allreduce/natslink"
	"pupil/internal/job/wire"
	"pupil/internal/ops/hostport"
)

func (c Config) checkRing() error {
	var errs []error
	if c.RingListen != "" {
		if err := hostport.CheckListen(c.RingListen); err != nil {
			errs = append(errs, fmt.Errorf("ring listen: %w", err))
		}
	}
	if c.RingPlain && (!hostport.Loopback(c.RingListen) || c.RingAdvertise != "") {
		errs = append(errs, errors.New("ring plain disables TLS and is only for workers on one machine: ring listen must be a loopback address, "+
			"such as 127.0.0.1:0, and ring advertise must not be set"))
	}
	if c.RingAdvertise != "" {
		if c.RingListen == "" {
			errs = append(errs, errors.New("ring advertise requires ring listen"))
		}
		if err := hostport.Check(c.RingAdvertise); err != nil {
			errs = append(errs, fmt.Errorf("ring advertise: %w", err))
		}
	}
	return errors.Join(errs...)
}

// DefaultRingPort is where a worker listens for the others that was not told where, if nobody else does.
const DefaultRingPort = 4223

// ownServer is the worker's server for the others' sums, which outlives sessions. The zero value is none.
type ownServer struct {
	*meshlink.Server
	name string // by which others reach it; "": by its address
}

// listen starts the server, if it does not run already.
func (o *ownServer) listen(address string, plain bool, logger *slog.Logger) (err error) {
	if o.Server == nil {
		o.Server, err = meshlink.Listen(meshlink.ServerConfig{Listen: address, Plain: plain, Logger: logger})
	}
	return err
}

func (o *ownServer) close(logger *slog.Logger) {
	if o.Server == nil {
		return
	}
	if err := o.Close(); err != nil {
		logger.Warn("close the ring's server", "err", err)
	}
}

// follow closes the server if this machine's address towards the broker has changed. A server on loopback stays open.
func (o *ownServer) follow(local string, logger *slog.Logger) {
	if o.Server != nil && o.name == "" && ipOf(o.Addr()) != ipOf(local) && !hostport.Loopback(local) {
		o.close(logger)
		o.Server = nil
	}
}

// listenAsWanted starts the server of a worker that was not told where to listen, when the coordinators' data plane wants it: at the
// address that the broker is spoken to from.
func (a *agent) listenAsWanted() {
	own := a.config.own
	if a.config.RingListen == "" {
		own.follow(a.line.local(), a.logger)
	}
	if own.Server != nil || !a.plane.Listens() {
		return
	}
	host, _, err := net.SplitHostPort(a.nc.LocalAddr())
	if name := sharedHost(a.nc.LocalAddr(), a.nc.ConnectedUrl()); a.config.RingByName && name != "" {
		host, own.name = "0.0.0.0", name
	}
	if err == nil {
		if own.listen(net.JoinHostPort(host, strconv.Itoa(DefaultRingPort)), false, a.logger) != nil { // another worker of this host has it
			err = own.listen(net.JoinHostPort(host, "0"), false, a.logger)
		}
	}
	if err != nil {
		a.logger.Warn("this worker accepts no direct connections; set an address with --ring-listen", "err", err)
		return
	}
	a.logger.Info("listening for the other workers", "address", own.Addr())
}

// sharedHost returns the broker's host name if it led to loopback, as a machine's own name often does. Other machines reach this one by that name.
func sharedHost(local, broker string) string {
	u, err := url.Parse(broker)
	if err != nil || !hostport.Loopback(local) || u.Hostname() == "localhost" || net.ParseIP(u.Hostname()) != nil {
		return ""
	}
	return u.Hostname()
}

// ringServer is where others reach the worker's own server, and its key in hex, "" without TLS. What listens on all of a machine's addresses
// is reached by the one that the coordinator is spoken to from.
func (a *agent) ringServer() (address, key string) {
	s := a.config.own.Server
	if s == nil {
		return "", ""
	}
	key = hex.EncodeToString(s.PublicKey())
	if a.config.RingAdvertise != "" {
		return a.config.RingAdvertise, key
	}
	host, port, _ := net.SplitHostPort(s.Addr())
	if hostport.Any(host) {
		host, _, _ = net.SplitHostPort(a.nc.LocalAddr())
	}
	return net.JoinHostPort(cmp.Or(a.config.own.name, host), port), key
}

// dataPlane is the way of a plan's ring.
func dataPlane(m wire.Plan) wire.DataPlane { return m.Mesh.Plane() }

// link opens the way of a plan's ring.
func (a *agent) link(ctx context.Context, m wire.Plan) (l allreduce.Link, closeLink func() error, err error) {
	if m.Mesh == nil {
		return a.brokerLink(ctx, m)
	}
	if a.config.own.Server == nil {
		return nil, nil, dataPlane(m).Fits("", "")
	}
	c := meshlink.Config{
		Prefix: m.RingPrefix, Generation: m.Generation, Rank: m.Rank, Authority: m.Mesh.Authority,
		Certificate: m.Mesh.Certificate, Password: m.Mesh.Password, Timeout: m.Deadline,
		Gone: func(rank int) { a.missing(m.Generation, m.Members[rank].ID) },
	}
	for _, p := range m.Mesh.Peers {
		c.Peers = append(c.Peers, meshlink.Peer{Address: p.Address, Name: p.Name})
	}
	closeRelay := func() error { return nil }
	if c.Relayed = m.Mesh.Relayed; len(c.Relayed) > 0 {
		if c.Relay, closeRelay, err = a.brokerLink(ctx, m); err != nil {
			return nil, nil, err
		}
	}
	mesh, err := meshlink.New(ctx, a.config.own.Server, c)
	if err != nil {
		return nil, nil, errors.Join(err, closeRelay())
	}
	return mesh, func() error { return errors.Join(mesh.Close(), closeRelay()) }, nil
}

// brokerLink is the way through the broker: by a connection of the ring's own, if the plan has a user for it.
func (a *agent) brokerLink(ctx context.Context, m wire.Plan) (allreduce.Link, func() error, error) {
	nc, end := a.nc, func() {}
	if m.Ring != nil {
		var err error
		if nc, end, err = a.ringConnection(ctx, *m.Ring); err != nil {
			return nil, nil, err
		}
	}
	l, err := natslink.New(ctx, nc, natslink.Config{
		Prefix: m.RingPrefix, Generation: m.Generation, Rank: m.Rank, Size: len(m.Members),
	})
	if err != nil {
		end()
		return nil, nil, err
	}
	return l, func() error {
		err := l.Close()
		end()
		return err
	}, nil
}
