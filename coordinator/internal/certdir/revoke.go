package certdir

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/usage"
	"pupil/internal/ops/certificate"
)

// Revoke adds certificates to the list of a folder's authority. Each is given by its name in the folder, its file or its serial number.
func Revoke(folder string, args []string) error {
	a, p, err := loadAuthority(folder)
	if err != nil {
		return err
	}
	var serials []*big.Int
	for _, arg := range args {
		serial, err := serialOf(a, folder, arg)
		if err != nil {
			return usage.Mark(err)
		}
		serials = append(serials, serial)
	}
	bundle, err := a.Revoke(p.Certificate, serials, time.Now())
	if err != nil {
		return usage.Mark(err)
	}
	return Options{Folder: folder, Replace: true}.write("ca", certificate.Pair{Certificate: bundle})
}

// serialOf is the serial that an argument means: that of a file's certificate, or itself.
func serialOf(a *certificate.Authority, folder, arg string) (*big.Int, error) {
	for _, file := range []string{filepath.Join(folder, arg+".pem"), arg} {
		data, err := os.ReadFile(file)
		if errors.Is(err, os.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		all, err := certificate.Parse(data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		own := all[0] // what follows are those between it and the authority
		if !a.Issued(own) {
			return nil, fmt.Errorf("%s: %s was not issued by the authority in %s, so it cannot be revoked there", file, own.Subject.CommonName, folder)
		}
		return own.SerialNumber, nil
	}
	const (
		shortest = 16 // hex digits, for "dead" is rather a name that is written wrong; those of our authorities have 32
		longest  = 20 // bytes, RFC 5280
	)
	digits := strings.ReplaceAll(arg, ":", "")
	serial, ok := new(big.Int).SetString(digits, 16)
	if !ok || len(digits) < shortest || serial.Sign() <= 0 || serial.BitLen() > 8*longest {
		return nil, fmt.Errorf("%q is not a certificate in %s, a file, or a full serial number in hex; coordinator certs show lists them", arg, folder)
	}
	return serial, nil
}

// revokedIn are the lists of a folder's authority; none when there is no authority.
func revokedIn(folder string) ([]*x509.RevocationList, error) {
	data, err := os.ReadFile(filepath.Join(folder, AuthorityFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	authorities, err := certificate.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(folder, AuthorityFile), err)
	}
	lists, err := certificate.Lists(data, authorities)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(folder, AuthorityFile), err)
	}
	return lists, nil
}

// lists says whether a list has a certificate.
func lists(l *x509.RevocationList, c *x509.Certificate) bool {
	if !bytes.Equal(l.RawIssuer, c.RawIssuer) {
		return false
	}
	return slices.ContainsFunc(l.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(c.SerialNumber) == 0 })
}
