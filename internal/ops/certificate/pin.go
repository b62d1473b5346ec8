package certificate

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"
)

// Fingerprint is the SHA-256 of the authority's certificate.
func (a *Authority) Fingerprint() [sha256.Size]byte { return sha256.Sum256(a.certificate.Raw) }

var errFingerprint = errors.New("the server's CA does not have the expected fingerprint")

// ErrOtherAuthority is the plain form of the errors that OtherAuthority recognises.
var ErrOtherAuthority = errors.New("its certificate is signed by an unknown authority")

// Reinstalled is the likely cause of ErrOtherAuthority at a coordinator that was trusted before.
const Reinstalled = "it was reinstalled with a new data folder and CA, or the address now belongs to another cluster"

// OtherAuthority reports whether a connection failed because the server's certificate is from a CA that the client does not trust.
func OtherAuthority(err error) bool {
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	return unknown || errors.Is(err, errFingerprint)
}

// Pinned returns the configuration of a client that knows only the CA's fingerprint. The server must present that CA, and a certificate from it for host.
func Pinned(fingerprint [sha256.Size]byte, host string) *tls.Config {
	verify := func(chain []*x509.Certificate) error {
		i := slices.IndexFunc(chain, func(c *x509.Certificate) bool { return sha256.Sum256(c.Raw) == fingerprint })
		if i < 1 {
			return errFingerprint
		}
		roots := x509.NewCertPool()
		roots.AddCert(chain[i])
		_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, DNSName: host})
		return err
	}
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the root is not known before the handshake, so VerifyConnection does the checks
		VerifyConnection: func(state tls.ConnectionState) error {
			if err := verify(state.PeerCertificates); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
			}
			return nil
		},
	}
}

// presentIssuer adds a lone certificate's CA to its chain, for clients that use Pinned.
func presentIssuer(pair *tls.Certificate, authorities []*x509.Certificate) {
	i := slices.IndexFunc(authorities, func(a *x509.Certificate) bool { return pair.Leaf.CheckSignatureFrom(a) == nil })
	if i >= 0 && len(pair.Certificate) == 1 && !pair.Leaf.Equal(authorities[i]) {
		pair.Certificate = append(pair.Certificate, authorities[i].Raw)
	}
}

// Bundle returns the current authorities and their revocation lists, in PEM, without any key that their file may contain.
func (s *Source) Bundle() (public []byte) {
	for block, rest := pem.Decode(s.use().bundle); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" || block.Type == listBlock {
			public = append(public, pem.EncodeToMemory(block)...)
		}
	}
	return public
}
