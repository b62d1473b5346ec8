package video

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"strings"
	"testing"
	"time"

	"pupil/internal/tools/testfile"
)

// issue makes a certificate for a name, and for 127.0.0.1 if the name is loopback. Without an issuer it signs itself, as those of cameras do.
func issue(t *testing.T, name string, issuer *tls.Certificate) *tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), nil)
	if err != nil {
		t.Fatal(err)
	}
	c := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: issuer == nil, BasicConstraintsValid: true,
	}
	if name == "loopback" {
		c.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)}
	}
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: c, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(nil, c, issuer.Leaf, &key.PublicKey, issuer.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: first(x509.ParseCertificate(der))}
}

func first[T any](value T, _ error) T { return value }

func TestReadTrustRefuses(t *testing.T) {
	binary := in(t, "camera.cer")
	testfile.Write(t, binary, issue(t, "camera", nil).Certificate[0])
	for file, want := range map[string]string{binary: "PEM", t.TempDir(): "not a file", binary + "2": "camera.cer2"} {
		if _, err := ReadTrust(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", file, err, want)
		}
	}
}
