package certdir

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// Entry describes a certificate.
type Entry struct {
	File     string    `json:"file"`
	Name     string    `json:"name"`
	Kind     string    `json:"kind"`  // authority, host or client
	Hosts    []string  `json:"hosts"` // names and addresses
	Issuer   string    `json:"issuer"`
	Serial   string    `json:"serial"`  // hex
	Revoked  bool      `json:"revoked"` // by the authority of --folder
	NotAfter time.Time `json:"not_after"`
	Days     int       `json:"days"` // until then; negative: it has expired
}

// List describes the certificates in some files, or else all in a folder.
func List(folder string, files []string) ([]Entry, error) {
	if len(files) == 0 {
		files, _ = filepath.Glob(filepath.Join(folder, "*.pem"))
		if len(files) == 0 {
			return nil, usage.Errorf("no certificates in %s; create them with coordinator certs init, or point --folder to them", folder)
		}
	}
	void, err := revokedIn(folder)
	if err != nil {
		return nil, usage.Mark(err)
	}
	var all []Entry
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, usage.Mark(err)
		}
		parsed, err := certificate.Parse(data)
		if err != nil {
			return nil, usage.Errorf("%s: %w", file, err)
		}
		for _, c := range parsed {
			s := Entry{
				File: file, Name: c.Subject.CommonName, Kind: "client", Hosts: append([]string{}, c.DNSNames...), Issuer: c.Issuer.CommonName,
				Serial: c.SerialNumber.Text(16), Revoked: slices.ContainsFunc(void, func(l *x509.RevocationList) bool { return lists(l, c) }),
				NotAfter: c.NotAfter.UTC(), Days: int(time.Until(c.NotAfter).Round(24*time.Hour) / (24 * time.Hour)),
			}
			for _, ip := range c.IPAddresses {
				s.Hosts = append(s.Hosts, ip.String())
			}
			switch {
			case c.IsCA:
				s.Kind = "authority"
			case len(s.Hosts) > 0:
				s.Kind = "host"
			}
			all = append(all, s)
		}
	}
	return all, nil
}
