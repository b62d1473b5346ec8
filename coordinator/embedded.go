package main

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/serve"
	"pupil/internal/cli/config"
	"pupil/internal/ops/hostport"
)

// The ports of a broker within a coordinator, as NATS servers have them.
const (
	natsPort  = "4222"
	routePort = "6222"
)

// embeddedFlags say where the broker within a coordinator listens, and where those of the other coordinators are.
type embeddedFlags struct {
	listen, advertise, routes, peers string
	open                             bool
}

func (f *embeddedFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.listen, "nats-listen", "", "address of the embedded broker (default: the host of --listen, port "+natsPort+")")
	flags.StringVar(&f.advertise, "nats-advertise", "", "address at which workers reach the embedded broker (default: --nats-listen; if that is a wildcard\n"+
		"address, this coordinator's host in --peers or --advertise)")
	flags.StringVar(&f.routes, "nats-routes", "", "address to listen on for the other coordinators' brokers (default: the host of --raft, port "+routePort+",\n"+
		"if there are other coordinators)")
	flags.StringVar(&f.peers, "nats-peers", "", "--nats-routes addresses of the other coordinators, host:port,... (default: the hosts of --peers, with the\n"+
		"port of --nats-routes)")
	addOpenBroker(cmd, &f.open)
}

// refuse says that a flag makes no sense together with --nats.
func (f *embeddedFlags) refuse(cmd *cobra.Command) error {
	for _, name := range []string{"nats-listen", "nats-advertise", "nats-routes", "nats-peers", openBrokerFlag} {
		if cmd.Flags().Changed(name) {
			return config.Usagef("--%s configures the embedded broker, which --nats replaces; use only one of them", name)
		}
	}
	return nil
}

// options are those of the broker of a coordinator.
func (f *embeddedFlags) options(c serve.Config) (control.BrokerOptions, error) {
	o := control.BrokerOptions{Name: c.ID, TLS: c.TLS, Open: f.open, Advertise: f.advertise, Logger: c.Logger}
	listen := cmp.Or(f.listen, net.JoinHostPort(hostOf(c.Listen), natsPort))
	var err error
	if o.Host, o.Port, err = brokerAddress(listen, c.TLS != nil, c.Insecure); err != nil {
		return o, fmt.Errorf("--nats-listen: %w", err)
	}
	own := ownHost(c)
	switch {
	case f.advertise != "":
		if err := hostport.Check(f.advertise); err != nil {
			return o, fmt.Errorf("--nats-advertise: %w", err)
		}
	case hostport.Any(o.Host) && o.Port != 0 && own != "" && own != "localhost" && !net.ParseIP(own).IsLoopback():
		o.Advertise = net.JoinHostPort(own, fmt.Sprint(o.Port))
	}
	o.Routes, err = f.route(c, own)
	return o, err
}

// route is the way to the other brokers; nil for a coordinator alone.
func (f *embeddedFlags) route(c serve.Config, own string) (*control.Routes, error) {
	if len(c.Peers) < 2 && !c.Join && f.routes == "" && f.peers == "" {
		return nil, nil
	}
	listen := cmp.Or(f.routes, net.JoinHostPort(hostOf(c.Raft), routePort))
	r := &control.Routes{}
	var err error
	if r.Host, r.Port, err = brokerAddress(listen, c.TLS != nil, c.Insecure); err != nil {
		return nil, fmt.Errorf("--nats-routes: %w", err)
	}
	port := fmt.Sprint(r.Port)
	if own != "" && r.Port != 0 {
		r.Advertise = net.JoinHostPort(own, port)
	}
	if f.peers != "" {
		for _, a := range strings.Split(f.peers, ",") {
			if a = strings.TrimSpace(a); a == r.Advertise || a == listen || a == "" {
				continue
			}
			if err := hostport.Check(a); err != nil {
				return nil, fmt.Errorf("--nats-peers: %w", err)
			}
			r.Peers = append(r.Peers, a)
		}
		return r, nil
	}
	if c.Join && len(c.Peers) == 0 {
		return nil, fmt.Errorf("a joining coordinator needs the addresses of the other brokers: list their --nats-routes in --nats-peers host:port,..., " +
			"or use a standalone broker with --nats")
	}
	seen := map[string]bool{}
	for _, p := range c.Peers {
		host := hostOf(p.Address)
		if p.ID == c.ID {
			continue
		}
		if seen[host] || host == own {
			return nil, fmt.Errorf("several coordinators share the host %s, so their brokers' addresses cannot be derived from --peers; "+
				"give each its own --nats-listen and --nats-routes, and list all routes in --nats-peers", host)
		}
		seen[host] = true
		r.Peers = append(r.Peers, net.JoinHostPort(host, port))
	}
	return r, nil
}

// ownHost is by what name or address others reach this coordinator; "" if nothing says so.
func ownHost(c serve.Config) string {
	for _, p := range c.Peers {
		if p.ID == c.ID {
			return hostOf(p.Address)
		}
	}
	for _, a := range []string{c.Advertise, c.Raft} {
		if host := hostOf(a); !hostport.Any(host) {
			return host
		}
	}
	return ""
}

// hostOf is an address without its port; "" for what is none, which its own check reveals.
func hostOf(address string) string {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return ""
	}
	return host
}

// addRoutes lets a broker connect to those of the coordinators that its own remembers, and of those that will join.
func addRoutes(r *control.Routes, others []roster.Member) {
	if r == nil {
		return
	}
	r.Growing = true
	for _, m := range others {
		if m.Routes != "" && m.Routes != r.Advertise && !slices.Contains(r.Peers, m.Routes) {
			r.Peers = append(r.Peers, m.Routes)
		}
	}
}
