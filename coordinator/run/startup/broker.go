package startup

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"pupil/coordinator/control"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/run/profile"
	"pupil/coordinator/serve"
	"pupil/internal/ops/hostport"
)

// The ports of a broker within a coordinator, as NATS servers have them.
const (
	NATSPort  = "4222"
	RoutePort = "6222"
)

// Embedded says where the broker within a coordinator listens, and where those of the other coordinators are.
type Embedded struct {
	Listen, Advertise string // for workers
	Routes, Peers     string // for the other brokers: this one's address, and a comma-separated list of theirs
	Open              bool   // with TLS, clients need no certificate
}

// options are those of the broker of a coordinator.
func (e *Embedded) options(c serve.Config) (control.BrokerOptions, error) {
	o := control.BrokerOptions{Name: c.ID, TLS: c.TLS, Open: e.Open, Advertise: e.Advertise, Logger: c.Logger}
	listen := cmp.Or(e.Listen, net.JoinHostPort(hostOf(c.Listen), NATSPort))
	var err error
	if o.Host, o.Port, err = BrokerAddress(listen, c.TLS != nil, c.Insecure); err != nil {
		return o, fmt.Errorf("--nats-listen: %w", err)
	}
	own := ownHost(c)
	switch {
	case e.Advertise != "":
		if err := hostport.Check(e.Advertise); err != nil {
			return o, fmt.Errorf("--nats-advertise: %w", err)
		}
	case hostport.Any(o.Host) && o.Port != 0 && own != "" && own != "localhost" && !net.ParseIP(own).IsLoopback():
		o.Advertise = net.JoinHostPort(own, fmt.Sprint(o.Port))
	}
	o.Routes, err = e.route(c, own)
	return o, err
}

// route is the way to the other brokers; nil for a coordinator alone.
func (e *Embedded) route(c serve.Config, own string) (*control.Routes, error) {
	if len(c.Peers) < 2 && !c.Join && e.Routes == "" && e.Peers == "" {
		return nil, nil
	}
	listen := cmp.Or(e.Routes, net.JoinHostPort(hostOf(c.Raft), RoutePort))
	r := &control.Routes{}
	var err error
	if r.Host, r.Port, err = BrokerAddress(listen, c.TLS != nil, c.Insecure); err != nil {
		return nil, fmt.Errorf("--nats-routes: %w", err)
	}
	port := fmt.Sprint(r.Port)
	if own != "" && r.Port != 0 {
		r.Advertise = net.JoinHostPort(own, port)
	}
	if e.Peers != "" {
		for a := range strings.SplitSeq(e.Peers, ",") {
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

// addRoutes lets a broker connect to the brokers of the known coordinators, and to those of any that join later.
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

// openBroker connects to a standalone broker, or starts the embedded one.
func (o *Options) openBroker(ctx context.Context, c serve.Config, embedded control.BrokerOptions) (control.Link, func(), error) {
	if o.BrokerURL != "" {
		file := cmp.Or(o.BrokerFile, profile.Path("broker.json"))
		o.Await(ctx, file, c.Logger)
		users, err := control.LoadCredentials(file, false)
		if err != nil {
			return nil, nil, fmt.Errorf("%w; copy the file from the broker's host, or give its path with --nats-credentials", err)
		}
		r, err := control.NewRemote(o.BrokerURL, users, c.TLS)
		if err == nil {
			r.Check(c.Logger)
		}
		return r, func() {}, err
	}
	users := control.DeriveCredentials(c.Token)
	if o.BrokerFile != "" {
		o.Await(ctx, o.BrokerFile, c.Logger)
		var err error
		if users, err = control.LoadCredentials(o.BrokerFile, false); err != nil {
			return nil, nil, err
		}
	}
	embedded.Credentials = &users
	b, err := control.StartBroker(embedded)
	if err != nil {
		return nil, nil, fmt.Errorf("%w; choose other addresses with --nats-listen and --nats-routes, or use a running broker with --nats", err)
	}
	return b, b.Close, nil
}

// BrokerAddress parses where a broker is to listen, and refuses an address at which others could read its traffic.
func BrokerAddress(listen string, encrypted, insecure bool) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(listen)
	if err != nil {
		return "", 0, fmt.Errorf("the broker's address is %q; use host:port", listen)
	}
	if port, err = strconv.Atoi(text); err != nil {
		return "", 0, fmt.Errorf("the broker's address is %q; the port must be a number", listen)
	}
	ip := net.ParseIP(host)
	if !encrypted && !insecure && host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return "", 0, fmt.Errorf("the broker would listen on %s without TLS, so other machines could read its traffic; provide certificates, "+
			"or pass --insecure on a trusted network", listen)
	}
	return host, port, nil
}
