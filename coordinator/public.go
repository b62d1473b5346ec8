package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/serve"
	"pupil/internal/certificate"
	"pupil/internal/cli/config"
	"pupil/internal/ops/hostport"
	"pupil/internal/ops/invitation"
)

// publicFlags let a coordinator invite workers and users.
type publicFlags struct {
	hosts []string
	key   string
}

func (p *publicFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&p.hosts, "public-host", nil, "names or IP addresses by which other machines reach this coordinator; it then creates its own\n"+
		"certificates in --data, listens on all interfaces, and can invite. Workers and other coordinators must be able to reach the first")
	cmd.Flags().StringVar(&p.key, "tls-ca-key", "", "PEM private key of --tls-ca, which lets coordinators with their own certificates invite; give it to all of them")
}

// goPublic fills in the CA and the certificate that --public-host and --tls-ca-key imply.
func (f *serveFlags) goPublic(c *serve.Config) (err error) {
	switch own := ownCerts(c.Folder); {
	case len(f.public.hosts) > 0:
		f.tls.files = own.files()
		c.Authority, err = own.ensure(f.public.hosts, time.Now())
	case f.public.key != "":
		c.Authority, err = issuerOf(f.tls.files, f.public.key)
	}
	return err
}

// publicAddresses fills in the addresses that --public-host implies. A coordinator that is alone listens for others too, so that it can invite them.
func (f *serveFlags) publicAddresses(cmd *cobra.Command, c *serve.Config) error {
	hosts := f.public.hosts
	switch {
	case len(hosts) == 0:
		return nil
	case c.Join || strings.Contains(f.peers, ",") || strings.HasPrefix(f.peers, "srv://"):
		return config.Usagef("--public-host does not go with --join or --peers; use --invite, with an invitation from coordinator invite --member, " +
			"or create certificates with coordinator certs init")
	case f.tls.files != certificate.Files{} || f.public.key != "":
		return config.Usagef("--public-host creates its own certificates; to invite with yours, replace it with --listen and --tls-ca-key")
	}
	if !cmd.Flags().Changed("listen") {
		c.Listen = net.JoinHostPort("0.0.0.0", portOf(c.Listen))
	}
	for _, host := range hosts {
		if err := certificate.CheckHost(host); err != nil || hostport.Any(host) || strings.HasPrefix(host, "*") {
			return config.Usagef("--public-host is %q; give a name or an IP address by which others reach this machine, without a port", host)
		}
		address := net.JoinHostPort(host, portOf(c.Listen))
		if hostport.Check(address) != nil {
			return config.Usagef("--listen is %q; with --public-host, give host:port with a fixed port", c.Listen)
		}
		c.PublicAddresses = append(c.PublicAddresses, "https://"+address)
	}
	f.embedded.listen = cmp.Or(f.embedded.listen, net.JoinHostPort(cmp.Or(hostOf(c.Listen), "0.0.0.0"), natsPort))
	f.embedded.advertise = cmp.Or(f.embedded.advertise, net.JoinHostPort(hosts[0], portOf(f.embedded.listen)))
	given := cmd.Flags().Changed("raft")
	if !given {
		c.Raft = net.JoinHostPort(cmp.Or(hostOf(c.Listen), "0.0.0.0"), portOf(c.Raft))
	}
	if address := net.JoinHostPort(hosts[0], portOf(c.Raft)); c.Advertise == "" && hostport.Check(address) == nil &&
		(!given || !hostport.Loopback(c.Raft) || hostport.Loopback(address) && hostOf(c.Raft) != "127.0.0.1") {
		c.Advertise = address
	}
	if f.embedded.routes == "" {
		f.embedded.routes = freeAddress(cmp.Or(hostOf(c.Raft), "0.0.0.0"), portOf(f.record.Routes), routePort, "0")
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

// issuerOf loads the CA that issued the coordinator's certificate.
func issuerOf(files certificate.Files, key string) (*certificate.Authority, error) {
	if files.Authority == "" || files.Certificate == "" {
		return nil, config.Usagef("--tls-ca-key also needs --tls-cert, --tls-key and --tls-ca; a single coordinator can use --public-host instead")
	}
	bundle, err1 := os.ReadFile(files.Authority)
	private, err2 := os.ReadFile(key)
	own, err3 := os.ReadFile(files.Certificate)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, config.Usagef("--tls-ca-key: %w", err)
	}
	a, err := certificate.LoadAuthority(certificate.Pair{Certificate: bundle, Key: private})
	if err != nil {
		return nil, config.Usagef("--tls-ca-key: %s: %w; give the ca.key that belongs to --tls-ca", key, err)
	}
	if chain, err := certificate.Parse(own); err != nil || !a.Issued(chain[0]) {
		return nil, config.Usagef("--tls-ca-key: %s did not sign %s; give the key of the CA that did", key, files.Certificate)
	}
	return a, nil
}

// announce points this user's commands at a coordinator with a public host, says how to invite, and renews its certificate until end is called.
func (f *serveFlags) announce(ctx context.Context, cmd *cobra.Command, c serve.Config) (end func()) {
	if len(f.public.hosts) == 0 {
		return func() {}
	}
	if err := f.profile(c).save(); err != nil {
		c.Logger.Warn("commands on this host will need --coordinator and --tls-ca", "err", err)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "The cluster is at %s. On this host, run\n"+
		"  coordinator invite           to add workers\n"+
		"  coordinator invite --user    to let someone submit jobs from their own machine\n"+
		"  coordinator invite --member  to add a coordinator\n", c.PublicAddresses[0])
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for daily := time.Tick(24 * time.Hour); ; {
			select {
			case <-ctx.Done():
				return
			case now := <-daily:
				if err := ownCerts(c.Folder).renew(c.Authority, f.public.hosts, now); err != nil {
					c.Logger.Warn("could not renew the certificate", "err", err)
				}
			}
		}
	})
	return func() { cancel(); wg.Wait() }
}

// profile is how commands on the coordinator's own host reach it.
func (f *serveFlags) profile(c serve.Config) profile {
	p := profile{Addresses: c.PublicAddresses, Authority: f.tls.files.Authority}
	if host := hostOf(c.Listen); hostport.Any(host) || host == "127.0.0.1" { // the public name may not resolve here
		p.Addresses = []string{"https://127.0.0.1:" + portOf(c.Listen)}
	}
	p.Members = f.others()
	p.Addresses = invitation.Merge(p.Addresses, p.Members)
	if f.token == "" {
		p.TokenFile = f.tokenFile
	}
	return p
}
