package certificate

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
)

// Files are the paths of PEM files. A process that only dials may have the authority alone.
type Files struct {
	Certificate string // of this process
	Key         string // its key
	Authority   string // the trusted authorities (several during a rotation) and their revocation lists
}

// Source is a process's certificates. It may be used from several goroutines; a nil Source means no TLS.
type Source struct {
	files  Files
	logger *slog.Logger

	mu       sync.Mutex
	stamps   [3]stamp
	reported string // the newest trouble, so that it is reported once
	current  held
}

// held is the set of certificates in use.
type held struct {
	pair        *tls.Certificate // nil: none
	roots       *x509.CertPool
	revocations revoked
	bundle      []byte    // the authorities' file
	first       time.Time // the earliest expiry; of several authorities, the last one counts
}

// stamp detects that a file has been replaced.
type stamp struct {
	info os.FileInfo
}

func (s stamp) same(o stamp) bool {
	return s.info != nil && o.info != nil && os.SameFile(s.info, o.info) && s.info.Size() == o.info.Size() &&
		s.info.ModTime().Equal(o.info.ModTime())
}

// Open reads the files. Without any it returns nil.
func Open(f Files, logger *slog.Logger) (*Source, error) {
	if f == (Files{}) {
		return nil, nil
	}
	if f.Authority == "" {
		return nil, errors.New("the authority's certificate is missing")
	}
	if (f.Certificate == "") != (f.Key == "") {
		return nil, errors.New("a certificate and its key are both required, but one is missing")
	}
	if logger == nil {
		logger = slog.New(slog.DiscardHandler)
	}
	s := &Source{files: f, logger: logger}
	stamps, err := s.stat()
	if err != nil {
		return nil, err
	}
	if s.current, err = s.read(); err != nil {
		return nil, err
	}
	s.stamps = stamps
	return s, nil
}

// stat asks the file system for the files' stamps.
func (s *Source) stat() (all [3]stamp, err error) {
	for i, name := range []string{s.files.Certificate, s.files.Key, s.files.Authority} {
		if name == "" {
			continue
		}
		if all[i].info, err = os.Stat(name); err != nil {
			return all, err
		}
	}
	return all, nil
}

func (s *Source) read() (h held, err error) {
	data, err := os.ReadFile(s.files.Authority)
	if err != nil {
		return h, err
	}
	authorities, err := Parse(data)
	if err != nil {
		return h, fmt.Errorf("%s: %w", s.files.Authority, err)
	}
	h.roots, h.bundle = x509.NewCertPool(), charset.Unmark(data)
	for _, c := range authorities {
		h.roots.AddCert(c)
		if c.NotAfter.After(h.first) { // an old one of a bundle may end
			h.first = c.NotAfter
		}
	}
	if h.revocations, err = readRevoked(data, authorities); err != nil {
		return h, fmt.Errorf("%s: %w", s.files.Authority, err)
	}
	if s.files.Certificate == "" {
		return h, nil
	}
	pair, err := loadPair(s.files.Certificate, s.files.Key)
	if err != nil {
		return h, fmt.Errorf("certificate %s with key %s: %w", s.files.Certificate, s.files.Key, err)
	}
	presentIssuer(&pair, authorities)
	h.pair = &pair
	if pair.Leaf.NotAfter.Before(h.first) {
		h.first = pair.Leaf.NotAfter
	}
	return h, nil
}

// use returns the files' current content, or their last usable one.
func (s *Source) use() held {
	s.mu.Lock()
	defer s.mu.Unlock()
	stamps, err := s.stat()
	changed := false
	for i := range stamps {
		changed = changed || (stamps[i].info != nil || s.stamps[i].info != nil) && !stamps[i].same(s.stamps[i])
	}
	if err == nil && !changed {
		return s.current
	}
	if err == nil {
		var next held
		if next, err = s.read(); err == nil {
			s.current, s.stamps, s.reported = next, stamps, ""
			s.logger.Info("certificates were reloaded", "certificate", s.files.Certificate, "until", day(next.first))
			return next
		}
	}
	if err.Error() != s.reported {
		s.reported = err.Error()
		s.logger.Warn("the changed certificates cannot be used; keeping the previous ones", "err", err)
	}
	return s.current
}

// Server returns a listener's configuration, which follows renewals. clients says how to authenticate clients.
func (s *Source) Server(clients tls.ClientAuthType) *tls.Config {
	if s == nil {
		return nil
	}
	now := func() *tls.Config {
		h := s.use()
		c := &tls.Config{
			MinVersion: tls.VersionTLS13, ClientAuth: clients, ClientCAs: h.roots,
			NextProtos: []string{"http/1.1"}, // other protocols do not ask for one
			// An old ticket would let a session outlive a change of authority.
			SessionTicketsDisabled: true,
			VerifyConnection:       h.revocations.verify,
		}
		if h.pair != nil {
			c.Certificates = []tls.Certificate{*h.pair}
		}
		return c
	}
	c := now() // what is looked at before a handshake
	c.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return now(), nil }
	return c
}

// Client returns the current configuration, for one outgoing connection.
func (s *Source) Client() *tls.Config {
	if s == nil {
		return nil
	}
	h := s.use()
	c := &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: h.roots, VerifyConnection: s.verify}
	if h.pair != nil {
		c.Certificates = []tls.Certificate{*h.pair}
	}
	return c
}

// Routes returns one lasting configuration for both dialling and listening. Each side presents its certificate. The listener's must match one of the
// hosts, or the dialled name.
// Since a cluster can grow, a listener's certificate from the CA is also accepted if member says so.
func (s *Source) Routes(member func(*x509.Certificate) bool, hosts ...string) *tls.Config {
	if s == nil {
		return nil
	}
	c := s.Server(tls.RequireAndVerifyClientCert)
	c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := s.Certificate()
		return &pair, err
	}
	// A configuration's roots are fixed, so VerifyConnection checks against the current ones. Listeners use GetConfigForClient instead.
	c.InsecureSkipVerify = true
	c.VerifyConnection = func(state tls.ConnectionState) error {
		if len(state.PeerCertificates) == 0 {
			return errors.New("the peer presented no certificate")
		}
		if err := s.verify(state); err != nil {
			return err
		}
		roots, _ := s.Roots() // it never fails
		o := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, between := range state.PeerCertificates[1:] {
			o.Intermediates.AddCert(between)
		}
		leaf := state.PeerCertificates[0]
		if _, err := leaf.Verify(o); err != nil { // by default for servers
			return err
		}
		// ServerName is empty if an IP address was dialled.
		if Covers(leaf, state.ServerName) || Covers(leaf, hosts...) || member(leaf) {
			return nil
		}
		return fmt.Errorf("the certificate of %s is valid for no coordinator of this cluster", leaf.Subject.CommonName)
	}
	return c
}

// Covers reports whether a certificate is valid for one of the hosts.
func Covers(c *x509.Certificate, hosts ...string) bool {
	return slices.ContainsFunc(hosts, func(h string) bool { return h != "" && c.VerifyHostname(h) == nil })
}

// verify rejects a peer whose certificate is currently revoked.
func (s *Source) verify(state tls.ConnectionState) error { return s.use().revocations.verify(state) }

// DialTLS connects and makes the handshake, as http.Transport.DialTLSContext does.
func (s *Source) DialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	d := &tls.Dialer{Config: s.Client()}
	return d.DialContext(ctx, network, address)
}

// Roots returns the current authorities. It is a callback for NATS clients.
func (s *Source) Roots() (*x509.CertPool, error) { return s.use().roots, nil }

// Certificate returns this process's current certificate, or an empty one. It is a callback for NATS clients.
func (s *Source) Certificate() (tls.Certificate, error) {
	if h := s.use(); h.pair != nil {
		return *h.pair, nil
	}
	return tls.Certificate{}, nil
}

// HasCertificate reports whether this process has a certificate of its own.
func (s *Source) HasCertificate() bool { return s != nil && s.files.Certificate != "" }

// NotAfter returns when the certificates in use expire.
func (s *Source) NotAfter() time.Time { return s.use().first }

// warnTime is how long before a certificate expires the daily warnings start.
const warnTime = 30 * 24 * time.Hour

// Watch warns about expiring certificates and reloads changed files, even without connections, until ctx ends. It does nothing for a nil Source.
func (s *Source) Watch(ctx context.Context) {
	if s == nil {
		return
	}
	const often, daily = time.Minute, 24 * time.Hour
	ticker := time.NewTicker(often)
	defer ticker.Stop()
	var reported time.Time
	for {
		if now := time.Now(); now.Sub(reported) >= daily {
			if text := s.Ending(now); text != "" {
				s.logger.Warn(text, "certificate", s.files.Certificate, "authority", s.files.Authority)
				reported = now
			}
		}
		s.use()
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
}

// Ending returns a warning if the certificates have expired or soon will, and "" otherwise.
func (s *Source) Ending(now time.Time) string {
	end := s.NotAfter()
	switch left := end.Sub(now); {
	case left <= 0:
		return fmt.Sprintf("the certificate expired on %s and is no longer accepted; issue a new one (coordinator certs issue --replace)", day(end))
	case left < warnTime:
		return fmt.Sprintf("the certificate expires on %s, in %s; issue a new one (coordinator certs issue --replace)", day(end),
			plural.Count(int(left/(24*time.Hour)), "day"))
	}
	return ""
}
