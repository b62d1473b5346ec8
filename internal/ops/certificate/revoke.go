package certificate

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"time"
)

// listBlock is the PEM type of a revocation list (RFC 5280, section 5).
const listBlock = "X509 CRL"

// ErrRevoked means that a certificate has been revoked.
var ErrRevoked = errors.New("the certificate is revoked")

// revoked is a set of revoked certificates, by issuer and serial number.
type revoked map[string]bool

func revokedKey(issuer []byte, serial *big.Int) string {
	return string(issuer) + "\x00" + serial.Text(16)
}

// Lists reads the revocation lists in a PEM file. Each must be signed by one of the authorities.
func Lists(data []byte, authorities []*x509.Certificate) (all []*x509.RevocationList, err error) {
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			return all, nil
		}
		if block.Type != listBlock {
			continue
		}
		l, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("list of revoked certificates %d: %w", len(all)+1, err)
		}
		signed := false
		for _, a := range authorities {
			signed = signed || l.CheckSignatureFrom(a) == nil
		}
		if !signed {
			return nil, fmt.Errorf("list of revoked certificates %d: it is not signed by any authority in the file", len(all)+1)
		}
		all = append(all, l)
	}
}

// readRevoked merges the revocation lists in a PEM file. They never expire.
func readRevoked(data []byte, authorities []*x509.Certificate) (revoked, error) {
	lists, err := Lists(data, authorities)
	if err != nil {
		return nil, err
	}
	all := revoked{}
	for _, l := range lists {
		for _, e := range l.RevokedCertificateEntries {
			all[revokedKey(l.RawIssuer, e.SerialNumber)] = true
		}
	}
	return all, nil
}

// verify is a callback for tls.Config that checks all of the peer's certificates.
func (r revoked) verify(state tls.ConnectionState) error {
	for _, c := range state.PeerCertificates {
		if r[revokedKey(c.RawIssuer, c.SerialNumber)] {
			return fmt.Errorf("%w: %s, serial %x", ErrRevoked, c.Subject.CommonName, c.SerialNumber)
		}
	}
	return nil
}

// Issued reports whether this authority issued a certificate, and so can revoke it.
func (a *Authority) Issued(c *x509.Certificate) bool {
	return c.CheckSignatureFrom(a.certificate) == nil
}

// Revoke adds serial numbers to the authority's revocation list, and returns the new bundle. Everything else in the bundle is kept.
func (a *Authority) Revoke(bundle []byte, serials []*big.Int, now time.Time) ([]byte, error) {
	authorities, err := Parse(bundle)
	if err != nil {
		return nil, err
	}
	lists, err := Lists(bundle, authorities)
	if err != nil {
		return nil, err
	}
	next := &x509.RevocationList{
		Number: big.NewInt(1), ThisUpdate: now.Add(-margin), NextUpdate: a.certificate.NotAfter,
	}
	var out []byte
	for _, c := range authorities {
		out = append(out, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	for _, l := range lists {
		if l.CheckSignatureFrom(a.certificate) != nil {
			out = append(out, pem.EncodeToMemory(&pem.Block{Type: listBlock, Bytes: l.Raw})...)
			continue
		}
		next.RevokedCertificateEntries = append(next.RevokedCertificateEntries, l.RevokedCertificateEntries...)
		if l.Number != nil && l.Number.Cmp(next.Number) >= 0 {
			next.Number.Add(l.Number, big.NewInt(1))
		}
	}
	for _, serial := range serials {
		if serial.Cmp(a.certificate.SerialNumber) == 0 {
			return nil, errors.New("this is the authority's own certificate; replace the authority instead")
		}
		known := false
		for _, e := range next.RevokedCertificateEntries {
			known = known || e.SerialNumber.Cmp(serial) == 0
		}
		if !known {
			next.RevokedCertificateEntries = append(next.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: now})
		}
	}
	issuer := *a.certificate
	if issuer.KeyUsage == 0 { // as openssl req makes it; without the extension, a key may do everything
		issuer.KeyUsage = x509.KeyUsageCRLSign
	}
	der, err := x509.CreateRevocationList(rand.Reader, next, &issuer, a.key)
	if err != nil {
		return nil, fmt.Errorf("sign the list of revoked certificates: %w", err)
	}
	return append(out, pem.EncodeToMemory(&pem.Block{Type: listBlock, Bytes: der})...), nil
}
