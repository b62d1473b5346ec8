package certificate_test

import (
	"bytes"
	"crypto/x509"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pupil/coordinator/peer/peertest"
	"pupil/internal/ops/certificate"
	"pupil/internal/tools/testfile"
)

func TestSignClient(t *testing.T) {
	a := peertest.Authority(t)
	csr, _, err := certificate.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	signed, err := a.SignClient(csr, "a.lan", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	all, err := certificate.Parse(signed)
	if err != nil {
		t.Fatal(err)
	}
	if c := all[0]; c.IsCA || c.VerifyHostname("a.lan") == nil || !slices.Equal(c.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}) {
		t.Errorf("the certificate is for more than a client: %+v", c)
	}
	csr[len(csr)-1] ^= 1
	if _, err := a.SignClient(csr, "b", time.Now()); err == nil {
		t.Error("a request with a wrong signature was signed")
	}
}

func TestBundleHasNoKey(t *testing.T) {
	pair, err := peertest.Authority(t).Pair()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "ca.pem")
	testfile.Write(t, file, slices.Concat(pair.Key, pair.Certificate))
	if got := peertest.Open(t, certificate.Files{Authority: file}).Bundle(); !bytes.Equal(got, pair.Certificate) {
		t.Errorf("got %s", got)
	}
}
