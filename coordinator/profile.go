package main

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/certificate"
	"pupil/internal/cli/config"
	"pupil/internal/ops/invitation"
)

// profile names the cluster that this user's commands reach without flags. serve --public-host and login write it.
type profile struct {
	Addresses []string `json:"coordinator"`
	Authority string   `json:"tls_ca"`
	TokenFile string   `json:"token_file,omitempty"`
	Members   []string `json:"members,omitempty"` // those of Addresses that the cluster has named, and may withdraw
}

func profileFile() string { return defaultSecret("cluster.json") }

func hasProfile() bool {
	_, err := os.Stat(profileFile())
	return err == nil
}

func (p profile) save() (err error) {
	for _, path := range []*string{&p.Authority, &p.TokenFile} {
		if *path != "" {
			if *path, err = filepath.Abs(*path); err != nil {
				return err
			}
		}
	}
	if err := disk.MkdirAll(filepath.Dir(profileFile()), 0o700); err != nil {
		return err
	}
	return disk.Write(profileFile(), 0o600, func(w io.Writer) error { return printJSON(w, p) })
}

func loadProfile() (p profile, err error) {
	data, err := os.ReadFile(profileFile())
	if err == nil {
		err = json.Unmarshal(data, &p)
	}
	return p, err
}

// learn saves where the profile's coordinators are now, with the one that has answered first. If it cannot, the next command learns them again.
func (p profile) learn(answered string, members []string) {
	now, err := loadProfile()
	if err != nil || now.Authority != p.Authority { // the user has logged out, or in elsewhere
		return
	}
	own := slices.DeleteFunc(slices.Clone(now.Addresses), func(a string) bool { return slices.Contains(now.Members, a) })
	members = slices.Sorted(slices.Values(members))
	if all := invitation.Merge([]string{answered}, members, own); !slices.Equal(all, now.Addresses) || !slices.Equal(members, now.Members) {
		now.Addresses, now.Members = all, members
		_ = now.save()
	}
}

// vouchesFor reports whether the host at an address has a certificate from the profile's CA, as a coordinator has that joined since the last command.
func (p profile) vouchesFor(address string) bool {
	host, secure := strings.CutPrefix(strings.TrimSuffix(address, "/"), "https://")
	trusted, err := certificate.Open(certificate.Files{Authority: p.Authority}, nil)
	if !secure || err != nil || trusted == nil {
		return false
	}
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: 3 * time.Second}, "tcp", host, trusted.Client())
	if err == nil {
		_ = c.Close()
	}
	return err == nil
}

// applyProfile fills in the flags that were not given, once. The profile's token goes only to the profile's addresses, and to hosts that its CA has certified.
func (f *clientFlags) applyProfile() error {
	given := f.given
	if f.given = nil; given == nil || !hasProfile() {
		return nil
	}
	p, err := loadProfile()
	switch {
	case given("coordinator"):
		if err != nil || slices.ContainsFunc(f.addresses, func(a string) bool { return !slices.Contains(p.Addresses, a) && (given("tls-ca") || !p.vouchesFor(a)) }) {
			return nil
		}
	case f.prefersPlain(p):
		return nil
	case err != nil:
		return config.Usagef("%s: %w; delete the file, or log in again", profileFile(), err)
	default:
		f.addresses = p.Addresses
	}
	if !given("token-file") && p.TokenFile != "" {
		f.tokenFile = p.TokenFile
	}
	if !given("tls-ca") {
		if _, err := os.Stat(p.Authority); errors.Is(err, fs.ErrNotExist) {
			return config.Usagef("%s names a cluster whose CA, %s, is gone; start that cluster or log in again, or delete the file", profileFile(), p.Authority)
		}
		f.tls.files.Authority, f.learn = p.Authority, p.learn
	}
	return nil
}

// prefersPlain reports whether a plain coordinator serve runs at the default address, which a profile must not hide. If neither that nor the profile's
// cluster is up, one may be starting, so it spends the patience on waiting for either.
func (f *clientFlags) prefersPlain(p profile) bool {
	if !f.hasToken() {
		return false
	}
	for until := time.Now().Add(f.patience); time.Now().Before(until); time.Sleep(time.Second / 5) {
		// In this order: the profile's port may be the default one, where a plain coordinator may start at any moment.
		up := slices.ContainsFunc(p.Addresses, listens)
		if plain := f.plainResponds(); plain || up {
			return plain
		}
	}
	f.patience = time.Nanosecond
	return false
}

func (f *clientFlags) hasToken() bool {
	_, err := os.Stat(f.tokenFile)
	return f.token != "" || err == nil
}

// plainResponds asks the default address for its health, without a token.
func (f *clientFlags) plainResponds() bool {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 3 * time.Second}
	r, err := client.Get(f.addresses[0] + "/healthz")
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
