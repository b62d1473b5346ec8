package certificate

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"time"
)

// WorkerLife is the lifetime of a certificate that its holder renews by itself.
const WorkerLife = 90 * 24 * time.Hour

// NewRequest makes a key, in PEM, and a request to certify it, in DER.
func NewRequest() (csr, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("generate a key: %w", err)
	}
	if csr, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, private); err != nil {
		return nil, nil, fmt.Errorf("create a certificate request: %w", err)
	}
	pair, err := encode(nil, private)
	return csr, pair.Key, err
}

// SignClient returns a client certificate, in PEM, for the key of a request. It ignores all else that is requested, so the holder cannot pose as a server.
func (a *Authority) SignClient(csr []byte, name string, now time.Time) ([]byte, error) {
	r, err := x509.ParseCertificateRequest(csr)
	if err != nil {
		return nil, fmt.Errorf("read the certificate request: %w", err)
	}
	if key, ok := r.PublicKey.(*ecdsa.PublicKey); !ok || key.Curve != elliptic.P256() || r.CheckSignature() != nil {
		return nil, errors.New("the certificate request must be for a P-256 key, and signed with it")
	}
	der, err := a.sign(Request{Name: name, Life: WorkerLife}, r.PublicKey, now)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), nil
}
