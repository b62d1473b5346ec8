package meshlink

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"net"
	"time"

	"pupil/internal/base/sleep"
)

// probeName is the server name of a probe's handshake. No ring has it.
const probeName = "probe.ring"

var errImpostor = errors.New("another process answers there")

// probeAnswer makes a server's side of a probe: it proves its key, and then refuses the client, which never gets to speak NATS.
func probeAnswer(key ed25519.PrivateKey) (*tls.Config, error) {
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{probeName}}
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key) // Ed25519 needs no randomness
	if err != nil {
		return nil, fmt.Errorf("make a certificate for probes: %w", err)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, SessionTicketsDisabled: true,
		VerifyConnection: func(tls.ConnectionState) error { return fmt.Errorf("ring %q %s", probeName, notOpen) },
	}, nil
}

// Probe tries to reach the TLS server that has a public key, until ctx ends; then it returns why that failed. It needs no generation's credentials.
func Probe(ctx context.Context, address string, key ed25519.PublicKey) (err error) {
	for {
		last := probe(ctx, address, key)
		if last == nil {
			return nil
		}
		if err == nil || !over(ctx) { // a try that ctx has cut off says nothing
			err = last
		}
		if sleep.For(ctx, 4*retryTime) != nil {
			return err
		}
	}
}

func probe(ctx context.Context, address string, key ed25519.PublicKey) error {
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	d := tls.Dialer{Config: &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: probeName,
		InsecureSkipVerify: true, // the key is the proof, not an authority
		VerifyConnection: func(s tls.ConnectionState) error {
			if !key.Equal(s.PeerCertificates[0].PublicKey) {
				return errImpostor
			}
			return nil
		},
	}}
	conn, err := d.DialContext(ctx, "tcp", address)
	var failed *net.OpError
	switch {
	case err == nil:
		_ = conn.SetReadDeadline(time.Now().Add(flushTime))
		_, _ = conn.Read(make([]byte, 1)) // the refusal; closing before it would be a warning in the server's log
		_ = conn.Close()
		return nil
	case over(ctx):
		return errors.New("no answer")
	case !errors.As(err, &failed):
		return err
	}
	return failed.Err // without the address, which the caller knows
}
