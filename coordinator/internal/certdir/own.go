package certdir

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// Own is the data folder of a coordinator that is its own CA. The files are those of coordinator certs.
type Own string

// renewTime is how long before its expiry the coordinator's certificate is replaced. Warnings would start at 30 days.
const renewTime = 60 * 24 * time.Hour

// Folder holds the certificates and secrets.
func (o Own) Folder() string { return filepath.Join(string(o), "certs") }

// Files are those with which the coordinator serves TLS.
func (o Own) Files() certificate.Files {
	pair := filepath.Join(o.Folder(), "coordinator")
	return certificate.Files{Certificate: pair + ".pem", Key: pair + ".key", Authority: filepath.Join(o.Folder(), AuthorityFile)}
}

// Secret is the file in which an invited coordinator keeps the secret of a flag.
func (o Own) Secret(name string) string {
	return filepath.Join(o.Folder(), strings.TrimSuffix(name, "-file"))
}

// HasAuthority reports whether the folder's CA has a fingerprint.
func (o Own) HasAuthority(fingerprint [sha256.Size]byte) bool {
	a, _, err := loadAuthority(o.Folder())
	return err == nil && a.Fingerprint() == fingerprint
}

// Ensure returns the CA, which it creates the first time, and brings the certificate up to date.
func (o Own) Ensure(hosts []string, now time.Time) (*certificate.Authority, error) {
	if _, err := os.Stat(o.Files().Authority); errors.Is(err, fs.ErrNotExist) {
		a, err := certificate.NewAuthority("Pupil cluster", now, certificate.AuthorityLife)
		if err != nil {
			return nil, err
		}
		pair, err := a.Pair()
		if err == nil {
			err = Options{Folder: o.Folder()}.write("ca", pair)
		}
		if err != nil {
			return nil, usage.Errorf("create the CA in %s: %w; remove that folder, or choose another --data", o.Folder(), err)
		}
	}
	a, _, err := loadAuthority(o.Folder())
	if err != nil {
		return nil, usage.Errorf("the CA in %s is incomplete or damaged; restore %s and %s, or remove that folder and invite everyone again",
			o.Folder(), AuthorityFile, authorityKey)
	}
	return a, o.Renew(a, hosts, now)
}

// Renew issues the coordinator's certificate, unless the present one is for exactly these hosts and far from expiry.
func (o Own) Renew(a *certificate.Authority, public []string, now time.Time) error {
	hosts := slices.Concat(public, []string{"localhost", "127.0.0.1", "::1"})
	if present, err := certificate.Open(o.Files(), nil); err == nil {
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
	return Options{Folder: o.Folder(), Replace: true}.write("coordinator", pair)
}

// Adopt stores the authority of the cluster that has admitted the coordinator.
func (o Own) Adopt(authority certificate.Pair) error {
	return Options{Folder: o.Folder(), Replace: true}.write("ca", authority)
}

// IssuerOf loads the CA that issued the coordinator's certificate.
func IssuerOf(files certificate.Files, key string) (*certificate.Authority, error) {
	if files.Authority == "" || files.Certificate == "" {
		return nil, usage.Errorf("--tls-ca-key also needs --tls-cert, --tls-key and --tls-ca; a single coordinator can use --public-host instead")
	}
	bundle, err1 := os.ReadFile(files.Authority)
	private, err2 := os.ReadFile(key)
	own, err3 := os.ReadFile(files.Certificate)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, usage.Errorf("--tls-ca-key: %w", err)
	}
	a, err := certificate.LoadAuthority(certificate.Pair{Certificate: bundle, Key: private})
	if err != nil {
		return nil, usage.Errorf("--tls-ca-key: %s: %w; give the ca.key that belongs to --tls-ca", key, err)
	}
	if chain, err := certificate.Parse(own); err != nil || !a.Issued(chain[0]) {
		return nil, usage.Errorf("--tls-ca-key: %s did not sign %s; give the key of the CA that did", key, files.Certificate)
	}
	return a, nil
}
