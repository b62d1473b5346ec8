// Package profile finds the cluster that a user's command is for: the one in its flags, a plain coordinator on this machine, or the one that the user has
// logged in to.
package profile

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/schema"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/invitation"
)

// Profile names the cluster that this user's commands reach without flags. serve --public-host and login write it.
type Profile struct {
	Addresses []string `json:"coordinator"`
	Authority string   `json:"tls_ca"`
	TokenFile string   `json:"token_file,omitempty"`
	Members   []string `json:"members,omitempty"` // those of Addresses that the cluster has named, and may withdraw
}

// File holds the profile.
func File() string { return Path("cluster.json") }

// Exists reports whether the user has a profile.
func Exists() bool {
	_, err := os.Stat(File())
	return err == nil
}

// Save replaces the user's profile.
func (p Profile) Save() (err error) {
	for _, path := range []*string{&p.Authority, &p.TokenFile} {
		if *path != "" {
			if *path, err = filepath.Abs(*path); err != nil {
				return err
			}
		}
	}
	if err := disk.MkdirAll(filepath.Dir(File()), 0o700); err != nil {
		return err
	}
	data, _ := json.MarshalIndent(p, "", "  ") // strings cannot fail
	return disk.Write(File(), 0o600, disk.Bytes(append(data, '\n')))
}

func load() (p Profile, err error) {
	data, err := os.ReadFile(File())
	if err == nil {
		err = schema.One(data, &p)
	}
	return p, err
}

// learn saves where the profile's coordinators are now, with the one that has answered first. If it cannot, the next command learns them again.
func (p Profile) learn(answered string, members []string) {
	now, err := load()
	if err != nil || now.Authority != p.Authority { // the user has logged out, or in elsewhere
		return
	}
	own := slices.DeleteFunc(slices.Clone(now.Addresses), func(a string) bool { return slices.Contains(now.Members, a) })
	members = slices.Sorted(slices.Values(members))
	if all := invitation.Merge([]string{answered}, members, own); !slices.Equal(all, now.Addresses) || !slices.Equal(members, now.Members) {
		now.Addresses, now.Members = all, members
		_ = now.Save()
	}
}

// vouchesFor reports whether the host at an address has a certificate from the profile's CA, as a coordinator has that joined since the last command.
func (p Profile) vouchesFor(address string) bool {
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

// Path returns that of a file among the user's own settings, which all programs of this user find.
func Path(name string) string {
	folder, err := os.UserConfigDir()
	if err != nil {
		return filepath.Join(".pupil", name)
	}
	return filepath.Join(folder, "pupil", name)
}

// Login exchanges an invitation for a token whose name starts with name, and makes the invitation's cluster the profile.
func Login(ctx context.Context, i invitation.Invitation, name string) (g *invitation.Grant, err error) {
	if err := disk.MkdirAll(filepath.Dir(File()), 0o700); err != nil {
		return g, err
	}
	g, err = i.Accept(ctx, name, nil)
	if err != nil {
		return g, err
	}
	// Each cluster has its own files, so that an interruption cannot pair one's token with another's addresses.
	stem := Path(fmt.Sprintf("cluster-%.8x", i.Fingerprint))
	p := Profile{Addresses: i.Addresses, Authority: stem + ".pem", TokenFile: stem + ".token"}
	for file, text := range map[string]string{p.Authority: g.Authority, p.TokenFile: g.Token + "\n"} {
		if err := disk.Write(file, 0o600, disk.Bytes([]byte(text))); err != nil {
			return g, err
		}
	}
	return g, p.Save()
}
