package main

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/serve"
	"pupil/internal/certificate"
	"pupil/internal/cli/config"
	"pupil/internal/ops/hostport"
)

// publicFlags let a coordinator invite workers and users.
type publicFlags struct {
	hosts []string
	key   string
}

func (p *publicFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&p.hosts, "public-host", nil, "names or IP addresses by which other machines reach this single coordinator; it then creates its own\n"+
		"certificates in --data, listens on all interfaces, and can invite. Workers must be able to reach the first")
	cmd.Flags().StringVar(&p.key, "tls-ca-key", "", "PEM private key of --tls-ca, which lets coordinators with their own certificates invite; give it to all of them")
}

// goPublic fills in what --public-host and --tls-ca-key imply: the CA, the certificate and the addresses.
func (f *serveFlags) goPublic(cmd *cobra.Command, c *serve.Config) (err error) {
	hosts := f.public.hosts
	switch {
	case len(hosts) == 0 && f.public.key == "":
		return nil
	case len(hosts) == 0:
		c.Authority, err = issuerOf(f.tls.files, f.public.key)
		return err
	case c.Join || strings.Contains(f.peers, ",") || strings.HasPrefix(f.peers, "srv://"):
		return config.Usagef("--public-host is for a single coordinator; for several, create certificates with coordinator certs init, " +
			"and give each --tls-cert, --tls-key, --tls-ca and --tls-ca-key")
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
	own := ownCerts(c.Folder)
	f.tls.files = own.files()
	c.Authority, err = own.ensure(hosts, time.Now())
	return err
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
		"  coordinator invite --user    to let someone submit jobs from their own machine\n", c.PublicAddresses[0])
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
	if f.token == "" {
		p.TokenFile = f.tokenFile
	}
	return p
}
