package startup

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/internal/certdir"
	"pupil/coordinator/run/profile"
	"pupil/coordinator/serve"
	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/hostport"
	"pupil/internal/ops/invitation"
)

// goPublic fills in the CA and the certificate that --public-host and --tls-ca-key imply.
func (o *Options) goPublic(c *serve.Config) (err error) {
	switch own := certdir.Own(c.Folder); {
	case len(o.Hosts) > 0:
		o.TLS = own.Files()
		c.Authority, err = own.Ensure(o.Hosts, time.Now())
	case o.AuthorityKey != "":
		c.Authority, err = certdir.IssuerOf(o.TLS, o.AuthorityKey)
	}
	return err
}

// publicAddresses fills in the addresses that --public-host implies. A coordinator that is alone listens for others too, so that it can invite them.
func (o *Options) publicAddresses(c *serve.Config) error {
	hosts := o.Hosts
	switch {
	case len(hosts) == 0:
		return nil
	case c.Join || strings.Contains(o.Peers, ",") || strings.HasPrefix(o.Peers, "srv://"):
		return usage.Errorf("--public-host does not go with --join or --peers; use --invite, with an invitation from coordinator invite --member, " +
			"or create certificates with coordinator certs init")
	case o.TLS != certificate.Files{} || o.AuthorityKey != "":
		return usage.Errorf("--public-host creates its own certificates; to invite with yours, replace it with --listen and --tls-ca-key")
	}
	if !o.ChoseListen {
		c.Listen = net.JoinHostPort("0.0.0.0", portOf(c.Listen))
	}
	for _, host := range hosts {
		if err := certificate.CheckHost(host); err != nil || hostport.Any(host) || strings.HasPrefix(host, "*") {
			return usage.Errorf("--public-host is %q; give a name or an IP address by which others reach this machine, without a port", host)
		}
		address := net.JoinHostPort(host, portOf(c.Listen))
		if hostport.Check(address) != nil {
			return usage.Errorf("--listen is %q; with --public-host, give host:port with a fixed port", c.Listen)
		}
		c.PublicAddresses = append(c.PublicAddresses, "https://"+address)
	}
	o.Embedded.Listen = cmp.Or(o.Embedded.Listen, net.JoinHostPort(cmp.Or(hostOf(c.Listen), "0.0.0.0"), NATSPort))
	o.Embedded.Advertise = cmp.Or(o.Embedded.Advertise, net.JoinHostPort(hosts[0], portOf(o.Embedded.Listen)))
	if !o.ChoseRaft {
		c.Raft = net.JoinHostPort(cmp.Or(hostOf(c.Listen), "0.0.0.0"), portOf(c.Raft))
	}
	if address := net.JoinHostPort(hosts[0], portOf(c.Raft)); c.Advertise == "" && hostport.Check(address) == nil &&
		(!o.ChoseRaft || !hostport.Loopback(c.Raft) || hostport.Loopback(address) && hostOf(c.Raft) != "127.0.0.1") {
		c.Advertise = address
	}
	if o.Embedded.Routes == "" {
		o.Embedded.Routes = freeAddress(cmp.Or(hostOf(c.Raft), "0.0.0.0"), portOf(o.record.Routes), RoutePort, "0")
	}
	return nil
}

// freeAddress returns the address of the first of some ports that is free on a host, or "". The other coordinators learn which one it is.
func freeAddress(host string, ports ...string) string {
	for _, port := range slices.DeleteFunc(ports, func(p string) bool { return p == "" }) {
		if l, err := net.Listen("tcp", net.JoinHostPort(host, port)); err == nil {
			_ = l.Close() // nothing was accepted
			return net.JoinHostPort(host, portOf(l.Addr().String()))
		}
	}
	return ""
}

func portOf(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}

// announce points this user's commands at a coordinator with a public host, calls Ready, and renews its certificate until end is called.
func (o *Options) announce(ctx context.Context, c serve.Config) (end func()) {
	if len(o.Hosts) == 0 {
		return func() {}
	}
	if err := o.localProfile(c).Save(); err != nil {
		c.Logger.Warn("commands on this host will need --coordinator and --tls-ca", "err", err)
	}
	o.Ready(c.PublicAddresses[0])
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for daily := time.Tick(24 * time.Hour); ; {
			select {
			case <-ctx.Done():
				return
			case now := <-daily:
				if err := certdir.Own(c.Folder).Renew(c.Authority, o.Hosts, now); err != nil {
					c.Logger.Warn("could not renew the certificate", "err", err)
				}
			}
		}
	})
	return func() { cancel(); wg.Wait() }
}

// localProfile is how commands on the coordinator's own host reach it.
func (o *Options) localProfile(c serve.Config) profile.Profile {
	p := profile.Profile{Addresses: c.PublicAddresses, Authority: o.TLS.Authority}
	if host := hostOf(c.Listen); hostport.Any(host) || host == "127.0.0.1" { // the public name may not resolve here
		p.Addresses = []string{"https://127.0.0.1:" + portOf(c.Listen)}
	}
	p.Members = o.others()
	p.Addresses = invitation.Merge(p.Addresses, p.Members)
	if o.Token == "" {
		p.TokenFile = o.TokenFile
	}
	return p
}
