// Package certdir keeps a folder with a cluster's certificate authority and certificates: that of `coordinator certs`, or a coordinator's own.
package certdir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// The authority's files in a folder.
const (
	AuthorityFile = "ca.pem"
	authorityKey  = "ca.key"
)

// Options say which certificates to make, and where.
type Options struct {
	Folder  string
	Hosts   []string // each with the comma-separated names and addresses of one host
	Clients []string
	Days    int  // for which they are valid
	Replace bool // existing files are overwritten
}

// Init creates a certificate authority, and issues the first certificates.
func (o Options) Init(name string, life time.Duration) error {
	a, err := certificate.NewAuthority(name, time.Now(), life)
	if err != nil {
		return err
	}
	requests, err := o.requests()
	if err != nil {
		return err
	}
	p, err := a.Pair()
	if err != nil {
		return err
	}
	if err := o.free(append([]string{"ca"}, names(requests)...)); err != nil {
		return err
	}
	return o.issue(a, &p, requests)
}

// Issue issues certificates from the folder's authority.
func (o Options) Issue() error {
	requests, err := o.requests()
	if err != nil {
		return err
	}
	if len(requests) == 0 {
		return usage.Errorf("give at least one --host NAME or --client NAME")
	}
	a, _, err := loadAuthority(o.Folder)
	if err != nil {
		return err
	}
	if !o.Replace {
		if err := o.free(names(requests)); err != nil {
			return err
		}
	}
	return o.issue(a, nil, requests)
}

// loadAuthority reads the authority of a folder, with the whole of its file.
func loadAuthority(folder string) (*certificate.Authority, certificate.Pair, error) {
	var p certificate.Pair
	var err error
	if p.Certificate, err = os.ReadFile(filepath.Join(folder, AuthorityFile)); err == nil {
		p.Key, err = os.ReadFile(filepath.Join(folder, authorityKey))
	}
	if err != nil {
		return nil, p, usage.Errorf("certificate authority: %w; create one with coordinator certs init, or point --folder to it", err)
	}
	a, err := certificate.LoadAuthority(p)
	if err != nil {
		return nil, p, usage.Errorf("%s: %w", folder, err)
	}
	return a, p, nil
}

// requests lists the certificates for the hosts and clients.
func (o Options) requests() ([]certificate.Request, error) {
	if o.Days < 1 || o.Days > 3650 {
		return nil, usage.Errorf("--days is %d; it must be 1 to 3650", o.Days)
	}
	life := time.Duration(o.Days) * 24 * time.Hour
	var all []certificate.Request
	seen := map[string]bool{"ca": true}
	add := func(r certificate.Request) error {
		if r.Name == "" || strings.ContainsAny(r.Name, `/\`) || strings.HasPrefix(r.Name, ".") {
			return usage.Errorf("%q is not a valid file name; use --host NAME[,NAME...] or --client NAME", r.Name)
		}
		if seen[r.Name] {
			return usage.Errorf("the name %q is used twice, or is reserved for the certificate authority", r.Name)
		}
		seen[r.Name] = true
		all = append(all, r)
		return nil
	}
	for _, h := range o.Hosts {
		var hosts []string
		for name := range strings.SplitSeq(h, ",") {
			hosts = append(hosts, strings.TrimSpace(name))
		}
		if err := add(certificate.Request{Name: hosts[0], Hosts: hosts, Life: life}); err != nil {
			return nil, err
		}
	}
	for _, c := range o.Clients {
		if err := add(certificate.Request{Name: c, Life: life}); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func names(requests []certificate.Request) []string {
	var all []string
	for _, r := range requests {
		all = append(all, r.Name)
	}
	return all
}

// free refuses names whose files exist.
func (o Options) free(names []string) error {
	var errs []error
	for _, n := range names {
		for _, end := range []string{".pem", ".key"} {
			file := filepath.Join(o.Folder, n+end)
			if _, err := os.Lstat(file); !errors.Is(err, os.ErrNotExist) {
				hint := "use --replace to overwrite it"
				if n == "ca" {
					hint = "create the new authority in another --folder; docs/operations.md explains how to rotate it"
				}
				errs = append(errs, fmt.Errorf("%s already exists; %s", file, hint))
			}
		}
	}
	return usage.Mark(errors.Join(errs...))
}

// issue makes the certificates, all before the first is written. fresh is the authority, when it is new.
func (o Options) issue(a *certificate.Authority, fresh *certificate.Pair, requests []certificate.Request) error {
	pairs := make([]certificate.Pair, len(requests))
	for i, r := range requests {
		var err error
		if pairs[i], err = a.Issue(r, time.Now()); err != nil {
			return usage.Mark(err)
		}
	}
	if fresh != nil {
		if err := o.write("ca", *fresh); err != nil {
			return err
		}
	}
	for i, r := range requests {
		if err := o.write(r.Name, pairs[i]); err != nil {
			return err
		}
	}
	return nil
}

// write puts a pair into the folder, both files or none.
func (o Options) write(name string, p certificate.Pair) error {
	if err := disk.MkdirAll(o.Folder, 0o700); err != nil {
		return err
	}
	return disk.Together(func(b *disk.Batch) error {
		put := b.Create
		if o.Replace {
			put = b.Write
		}
		if p.Key != nil {
			if err := put(filepath.Join(o.Folder, name+".key"), 0o600, disk.Bytes(p.Key)); err != nil {
				return err
			}
		}
		return put(filepath.Join(o.Folder, name+".pem"), 0o600, disk.Bytes(p.Certificate))
	})
}
