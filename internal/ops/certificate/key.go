package certificate

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"strings"

	"pupil/internal/base/charset"
)

// parseKey reads the first private key of a PEM file, as PKCS #8, PKCS #1 or SEC 1. Other blocks, such as the parameters that openssl ecparam writes
// first, are passed over.
func parseKey(data []byte) (crypto.Signer, error) {
	block, rest := pem.Decode(charset.Unmark(data))
	for block != nil && !strings.HasSuffix(block.Type, "PRIVATE KEY") {
		block, rest = pem.Decode(rest)
	}
	switch {
	case block == nil:
		return nil, errors.New("the file has no private key in PEM; convert a DER key with openssl pkey -inform DER -in OLD -out NEW, " +
			"or a PKCS #12 file with openssl pkcs12 -nocerts -nodes -in OLD -out NEW")
	case block.Type == "ENCRYPTED PRIVATE KEY" || strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
		return nil, errors.New("the key is protected by a passphrase; remove it with openssl pkey -in OLD -out NEW")
	}
	if key, err := x509.ParsePKCS1PrivateKey(block.Bytes); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
		return key, nil
	}
	parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes) // its errors speak of Go's functions
	if key, ok := parsed.(crypto.Signer); ok {
		return key, nil
	}
	return nil, fmt.Errorf("the %s is damaged, or not RSA, Ed25519 or ECDSA on a named NIST curve; inspect it with openssl pkey -text -noout -in FILE", block.Type)
}

// loadPair reads a certificate and its key, in any form that a CA's key may have.
func loadPair(certificateFile, keyFile string) (tls.Certificate, error) {
	chain, err := os.ReadFile(certificateFile)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := os.ReadFile(keyFile)
	if err == nil {
		_, err = parseKey(key)
	}
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(charset.Unmark(chain), charset.Unmark(key))
}
