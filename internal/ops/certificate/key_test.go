package certificate_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/internal/ops/certificate"
	"pupil/internal/tools/testfile"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// TestKeyForms: the keys of CAs and of hosts may have any form that OpenSSL writes, or the error says how to convert them.
func TestKeyForms(t *testing.T) {
	ec, rs := must(ecdsa.GenerateKey(elliptic.P384(), rand.Reader)), must(rsa.GenerateKey(rand.Reader, 2048))
	block := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	pkcs8 := must(x509.MarshalPKCS8PrivateKey(ec))
	sec1 := block("EC PRIVATE KEY", must(x509.MarshalECPrivateKey(ec)))
	for name, x := range map[string]struct {
		key          crypto.Signer
		text, advice string
	}{
		"SEC 1":              {ec, sec1, ""},
		"with parameters":    {ec, block("EC PARAMETERS", []byte{6, 5, 43, 129, 4, 0, 34}) + sec1, ""},
		"PKCS #1":            {rs, block("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rs)), ""},
		"saved by Notepad":   {ec, "\ufeff" + strings.ReplaceAll(block("PRIVATE KEY", pkcs8), "\n", "\r\n"), ""},
		"encrypted":          {ec, block("ENCRYPTED PRIVATE KEY", pkcs8), "passphrase; remove it with openssl"},
		"encrypted, old way": {ec, strings.Replace(sec1, "-\n", "-\nProc-Type: 4,ENCRYPTED\n\n", 1), "passphrase; remove it with openssl"},
		"DER":                {ec, string(pkcs8), "openssl pkey -inform DER"},
		"cut off":            {ec, block("PRIVATE KEY", pkcs8[:40]), "is damaged"},
	} {
		// As from openssl req -x509, the certificate has no key usage.
		root := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true}
		pair := certificate.Pair{Certificate: []byte(block("CERTIFICATE", must(x509.CreateCertificate(rand.Reader, root, root, x.key.Public(), x.key)))), Key: []byte(x.text)}
		folder := t.TempDir()
		files := certificate.Files{Certificate: filepath.Join(folder, "c"), Key: filepath.Join(folder, "k"), Authority: filepath.Join(folder, "c")}
		testfile.Write(t, files.Certificate, pair.Certificate)
		testfile.Write(t, files.Key, pair.Key)
		_, asHost := certificate.Open(files, nil)
		a, asCA := certificate.LoadAuthority(pair)
		if asCA == nil {
			_, asCA = a.Revoke(pair.Certificate, []*big.Int{big.NewInt(7)}, time.Now())
		}
		for _, err := range []error{asHost, asCA} {
			if (err == nil) != (x.advice == "") || err != nil && !strings.Contains(err.Error(), x.advice) {
				t.Errorf("%s: %v; want %q", name, err, x.advice)
			}
		}
	}
}
