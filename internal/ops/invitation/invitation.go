// Package invitation lets a worker or a user into a cluster with one line of text.
//
// An invitation holds the coordinators' addresses, the fingerprint of their CA and a secret. Its holder checks the fingerprint, and then exchanges the
// secret for a token of its own. A worker also gets a client certificate, which it renews with that token.
package invitation

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"net/url"
	"slices"
	"strings"
)

const (
	// Prefix starts every invitation.
	Prefix = "pupil_invite_"
	// NamePrefix starts the name under which the coordinators list an invitation among their tokens. No other token's name can contain a colon.
	NamePrefix = "invitation:"
	// UsedSuffix ends the name that takes the place of a coordinator's invitation once that is used.
	UsedSuffix = ":used"
	// SecretSize is the length of a secret, in bytes.
	SecretSize = 32

	format = 1
)

// Invitation is what a newcomer needs to find a cluster, trust it and be admitted.
type Invitation struct {
	Addresses   []string          // https://host:port
	Fingerprint [sha256.Size]byte // of the CA's certificate
	Secret      [SecretSize]byte

	Logger *slog.Logger // is told while a coordinator keeps its holder waiting; may be nil, and is not encoded
}

// Encode returns the text to hand over: Prefix, and in base64url the format, fingerprint, secret, addresses and a CRC-32.
func (i Invitation) Encode() string {
	data := slices.Concat([]byte{format}, i.Fingerprint[:], i.Secret[:], []byte(strings.Join(i.Addresses, " ")))
	return Prefix + base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data)))
}

var errDamaged = errors.New("the invitation is damaged or incomplete; copy the whole line that coordinator invite printed")

// Parse reads an invitation, alone or at the end of the line that coordinator invite prints. Errors never quote it.
func Parse(text string) (Invitation, error) {
	_, encoded, ok := strings.Cut(text, Prefix)
	if !ok {
		return Invitation{}, errors.New("this is not an invitation, which starts with " + Prefix + "; get one with coordinator invite")
	}
	data, err := base64.RawURLEncoding.Strict().DecodeString(strings.Join(strings.Fields(encoded), "")) // mail may have wrapped it
	const head = 1 + sha256.Size + SecretSize
	end := len(data) - crc32.Size
	if err != nil || end < head || crc32.ChecksumIEEE(data[:end]) != binary.BigEndian.Uint32(data[end:]) {
		return Invitation{}, errDamaged
	}
	if data[0] != format {
		return Invitation{}, errors.New("the invitation is from a newer version of Pupil; upgrade this program")
	}
	i := Invitation{
		Fingerprint: [sha256.Size]byte(data[1:]), Secret: [SecretSize]byte(data[1+sha256.Size:]),
		Addresses: strings.Fields(string(data[head:end])),
	}
	if CheckAddresses(i.Addresses) != nil {
		return Invitation{}, errDamaged
	}
	return i, nil
}

// CheckAddresses requires at least one address, and TLS for all.
func CheckAddresses(addresses []string) error {
	if len(addresses) == 0 {
		return errors.New("an invitation needs the address of a coordinator")
	}
	for _, a := range addresses {
		if u, err := url.Parse(a); err != nil || u.Hostname() == "" || strings.TrimSuffix(a, "/") != "https://"+u.Host {
			return fmt.Errorf("%q is not a valid address for an invitation; use https://host:port", a)
		}
	}
	return nil
}
