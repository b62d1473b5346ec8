package main

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/certificate"
	"pupil/internal/cli/config"
)

// ownCerts is the data folder of a coordinator that is its own CA. The files are those of coordinator certs.
type ownCerts string

// renewTime is how long before its expiry the coordinator's certificate is replaced. Warnings would start at 30 days.
const renewTime = 60 * 24 * time.Hour

func (o ownCerts) folder() string { return filepath.Join(string(o), "certs") }

func (o ownCerts) files() certificate.Files {
	pair := filepath.Join(o.folder(), "coordinator")
	return certificate.Files{Certificate: pair + ".pem", Key: pair + ".key", Authority: filepath.Join(o.folder(), authorityFile)}
}

// secret is the file in which an invited coordinator keeps one.
func (o ownCerts) secret(name string) string {
	return filepath.Join(o.folder(), strings.TrimSuffix(name, "-file"))
}

// hasAuthority reports whether the folder's CA has a fingerprint.
func (o ownCerts) hasAuthority(fingerprint [sha256.Size]byte) bool {
	a, _, err := loadAuthority(o.folder())
	return err == nil && a.Fingerprint() == fingerprint
}

// ensure returns the CA, which it creates the first time, and brings the certificate up to date.
func (o ownCerts) ensure(hosts []string, now time.Time) (*certificate.Authority, error) {
	if _, err := os.Stat(o.files().Authority); errors.Is(err, fs.ErrNotExist) {
		a, err := certificate.NewAuthority("Pupil cluster", now, certificate.AuthorityLife)
		if err != nil {
			return nil, err
		}
		pair, err := a.Pair()
		if err == nil {
			err = (&certsFlags{folder: o.folder()}).write("ca", pair)
		}
		if err != nil {
			return nil, config.Usagef("create the CA in %s: %w; remove that folder, or choose another --data", o.folder(), err)
		}
	}
	a, _, err := loadAuthority(o.folder())
	if err != nil {
		return nil, config.Usagef("the CA in %s is incomplete or damaged; restore %s and %s, or remove that folder and invite everyone again",
			o.folder(), authorityFile, authorityKey)
	}
	return a, o.renew(a, hosts, now)
}

// renew issues the coordinator's certificate, unless the present one is for exactly these hosts and far from expiry.
func (o ownCerts) renew(a *certificate.Authority, public []string, now time.Time) error {
	hosts := slices.Concat(public, []string{"localhost", "127.0.0.1", "::1"})
	if present, err := certificate.Open(o.files(), nil); err == nil {
		pair, _ := present.Certificate() // it never fails
		c := pair.Leaf
		same := len(c.DNSNames)+len(c.IPAddresses) == len(hosts) && !slices.ContainsFunc(hosts, func(h string) bool { return c.VerifyHostname(h) != nil })
		if same && a.Issued(c) && c.NotAfter.Sub(now) > renewTime {
			return nil
		}
	}
	pair, err := a.Issue(certificate.Request{Hosts: hosts}, now)
	if err != nil {
		return err
	}
	return (&certsFlags{folder: o.folder(), replace: true}).write("coordinator", pair)
}
