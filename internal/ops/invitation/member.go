package invitation

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/schema"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// RenewEvery is how often a worker renews its certificate.
const RenewEvery = 24 * time.Hour

// Member is a worker that has joined. It holds a private folder with its token, key and certificate until it is closed.
type Member struct {
	Name       string `json:"name"` // of its token
	Token      string `json:"token"`
	Invitation string `json:"invitation"` // a digest of the one that it joined with

	Coordinators []string `json:"coordinators,omitempty"` // as it has learnt them since; see Learn

	mu        sync.Mutex // of Coordinators
	addresses []string
	folder    string
	lock      *os.File
	logger    *slog.Logger
}

var errRemoved = errors.New("this worker was removed from the cluster")

// Join resumes an unused membership of the invitation's cluster under root, or else accepts the invitation. A removed worker needs another invitation.
func (i Invitation) Join(ctx context.Context, root, name string, logger *slog.Logger) (*Member, error) {
	digest := fmt.Sprintf("%.8x", sha256.Sum256(i.Secret[:]))
	var removed error
	for slot := 0; ; slot++ {
		m := &Member{addresses: i.Addresses, logger: logger, folder: filepath.Join(root, fmt.Sprintf("%.8x", i.Fingerprint), strconv.Itoa(slot))}
		err := m.open()
		switch {
		case errors.Is(err, system.ErrLocked):
			continue
		case err != nil:
			return nil, usage.Mark(fmt.Errorf("%w; choose another folder with --identity", err))
		case m.Token != "":
			err = m.resume(ctx)
		case removed != nil:
			err = removed
		default:
			err = m.accept(ctx, i, name, digest)
		}
		if m.Token != "" && errors.Is(err, errRemoved) {
			if m.Invitation == digest { // a later slot may belong to a worker that is still welcome
				removed = usage.Mark(fmt.Errorf("%w (token %s was revoked); to join again, use a new invitation or delete %s", errRemoved, m.Name, m.folder))
				m.Close()
				continue
			}
			err = m.accept(ctx, i, name, digest)
		}
		if err != nil {
			m.Close()
			return nil, err
		}
		return m, nil
	}
}

// Files are the member's certificate, key and CA. The first two share a file, so that they are replaced at once.
func (m *Member) Files() certificate.Files {
	pair := filepath.Join(m.folder, "worker.pem")
	return certificate.Files{Certificate: pair, Key: pair, Authority: filepath.Join(m.folder, "ca.pem")}
}

// Run renews the certificate at each tick, until ctx ends.
func (m *Member) Run(ctx context.Context, ticks <-chan time.Time) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
			if err := m.renew(ctx); err != nil && ctx.Err() == nil {
				m.logger.Warn("could not renew the certificate; will try again", "in", RenewEvery, "err", err)
			}
		}
	}
}

// Learn keeps the coordinators' addresses, so that the worker finds them after a restart even if those of its invitation are gone.
func (m *Member) Learn(addresses []string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.Coordinators = addresses
	return m.store()
}

// Addresses are the coordinators that the worker has learnt of, and then the rest of its invitation's.
func (m *Member) Addresses() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return Merge(m.Coordinators, m.addresses)
}

// Merge joins lists of addresses in their order, without repetitions.
func Merge(lists ...[]string) (all []string) {
	for _, a := range slices.Concat(lists...) {
		if !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	return all
}

// Folder is where the membership is kept.
func (m *Member) Folder() string { return m.folder }

func (m *Member) store() error {
	return disk.Write(m.record(), 0o600, func(w io.Writer) error { return json.NewEncoder(w).Encode(m) })
}

// Close frees the folder for another process.
func (m *Member) Close() { _ = m.lock.Close() }

func (m *Member) record() string { return filepath.Join(m.folder, "member.json") }

// open locks the folder, and reads the membership if there is one.
func (m *Member) open() (err error) {
	if err := disk.MkdirAll(m.folder, 0o700); err != nil {
		return err
	}
	if m.lock, err = os.OpenFile(filepath.Join(m.folder, "lock"), os.O_RDWR|os.O_CREATE, 0o600); err != nil {
		return err
	}
	var data []byte
	if err = system.Lock(m.lock, false); err == nil {
		data, err = os.ReadFile(m.record())
	}
	if err == nil {
		err = schema.One(data, m)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.Close()
		return fmt.Errorf("open %s: %w", m.folder, err)
	}
	return nil
}

func (m *Member) accept(ctx context.Context, i Invitation, name, digest string) error {
	csr, key, err := certificate.NewRequest()
	if err != nil {
		return err
	}
	g, err := i.Accept(ctx, name, csr)
	if err != nil {
		return err
	}
	if err := m.save(g, key); err != nil {
		return err
	}
	m.Name, m.Token, m.Invitation = g.Name, g.Token, digest
	m.logger.Info("the invitation was accepted", "name", m.Name, "folder", m.folder)
	return m.store()
}

// resume renews the certificate, which may have expired meanwhile. A coordinator that cannot issue one may still accept the old one.
func (m *Member) resume(ctx context.Context) error {
	err := m.renew(ctx)
	r, refused := errors.AsType[*refusal](err)
	switch {
	case !refused:
		return err
	case r.status == http.StatusUnauthorized:
		return errRemoved
	}
	m.logger.Warn("could not renew the certificate; keeping the previous one", "err", err)
	return nil
}

// renew replaces the key, the certificate and the CAs. It presents the token alone, since an expired certificate would fail the handshake.
func (m *Member) renew(ctx context.Context) error {
	trusted, err := certificate.Open(certificate.Files{Authority: m.Files().Authority}, nil)
	if err != nil {
		return fmt.Errorf("%w; delete %s and join again", err, m.folder)
	}
	csr, key, err := certificate.NewRequest()
	if err != nil {
		return err
	}
	x := exchange{addresses: m.Addresses(), token: m.Token, trust: func(string) *tls.Config { return trusted.Client() }}
	var g Grant
	if err := x.post(ctx, "/v1/certificates", Application{CSR: csr}, &g); err != nil {
		return err
	}
	return m.save(&g, key)
}

func (m *Member) save(g *Grant, key []byte) error {
	if err := disk.Write(m.Files().Authority, 0o600, disk.Bytes([]byte(g.Authority))); err != nil {
		return err
	}
	return disk.Write(m.Files().Certificate, 0o600, disk.Bytes(append([]byte(g.Certificate), key...)))
}
