package profile

import (
	"errors"
	"io/fs"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/certdir"
	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// Options say how to reach a cluster. The profile fills in those that the user has not chosen.
type Options struct {
	Addresses        []string
	Token, TokenFile string
	TLS              certificate.Files
	Patience         time.Duration

	ChoseAddresses, ChoseTokenFile, ChoseAuthority bool

	applied bool                                    // the profile has filled in the others
	learn   func(answered string, members []string) // keeps the profile up to date; nil: none is in use
}

// Open returns a client of the cluster.
func (o *Options) Open() (*api.Client, error) {
	if err := o.applyProfile(); err != nil {
		return nil, err
	}
	token := o.Token
	if token == "" {
		var err error
		if token, err = control.LoadToken(o.TokenFile, false); err != nil {
			if errors.Is(err, os.ErrNotExist) {
				return nil, usage.Errorf("cluster token: %w; copy it from a coordinator's host, or set PUPIL_TOKEN", err)
			}
			return nil, usage.Errorf("cluster token: %w", err)
		}
	}
	c := api.Config{Addresses: o.Addresses, Token: token, Patience: o.Patience, Learn: o.learn}
	var err error
	if c.TLS, err = certdir.Open(o.TLS, nil, false); err != nil {
		return nil, err
	}
	client, err := api.NewClient(c)
	return client, usage.Mark(err)
}

// applyProfile fills in the options that were not chosen, once. The profile's token goes only to the profile's addresses, and to hosts that its CA has certified.
func (o *Options) applyProfile() error {
	applied := o.applied
	if o.applied = true; applied || !Exists() {
		return nil
	}
	p, err := load()
	switch {
	case o.ChoseAddresses:
		if err != nil || slices.ContainsFunc(o.Addresses, func(a string) bool { return !slices.Contains(p.Addresses, a) && (o.ChoseAuthority || !p.vouchesFor(a)) }) {
			return nil
		}
	case o.prefersPlain(p):
		return nil
	case err != nil:
		return usage.Errorf("%s: %w; delete the file, or log in again", File(), err)
	default:
		o.Addresses = p.Addresses
	}
	if !o.ChoseTokenFile && p.TokenFile != "" {
		o.TokenFile = p.TokenFile
	}
	if !o.ChoseAuthority {
		if _, err := os.Stat(p.Authority); errors.Is(err, fs.ErrNotExist) {
			return usage.Errorf("%s names a cluster whose CA, %s, is gone; start that cluster or log in again, or delete the file", File(), p.Authority)
		}
		o.TLS.Authority, o.learn = p.Authority, p.learn
	}
	return nil
}

// prefersPlain reports whether a plain coordinator serve runs at the default address, which a profile must not hide. If neither that nor the profile's
// cluster is up, one may be starting, so it spends the patience on waiting for either.
func (o *Options) prefersPlain(p Profile) bool {
	if !o.hasToken() {
		return false
	}
	for until := time.Now().Add(o.Patience); time.Now().Before(until); time.Sleep(time.Second / 5) {
		// In this order: the profile's port may be the default one, where a plain coordinator may start at any moment.
		up := slices.ContainsFunc(p.Addresses, listens)
		if plain := o.PlainResponds(); plain || up {
			return plain
		}
	}
	o.Patience = time.Nanosecond
	return false
}

func (o *Options) hasToken() bool {
	_, err := os.Stat(o.TokenFile)
	return o.Token != "" || err == nil
}

// PlainResponds asks the default address for its health, without a token.
func (o *Options) PlainResponds() bool {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 3 * time.Second}
	r, err := client.Get(o.Addresses[0] + "/healthz")
	if err != nil {
		return false
	}
	defer r.Body.Close()
	return r.StatusCode == http.StatusOK
}

func listens(address string) bool {
	c, err := net.DialTimeout("tcp", strings.Trim(strings.TrimPrefix(address, "https://"), "/"), time.Second)
	if err == nil {
		_ = c.Close()
	}
	return err == nil
}
