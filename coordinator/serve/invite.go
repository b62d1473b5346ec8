package serve

import (
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/wire"
	"pupil/internal/ops/invitation"
)

// invitationHash is what the state keeps of an invitation, in place of a token's SHA-256. With another hash function, no build can take it for a token.
func invitationHash(secret []byte) string {
	h := sha512.Sum512_256(secret)
	return hex.EncodeToString(h[:])
}

func isInvitation(t cluster.Token) bool { return strings.HasPrefix(t.Name, invitation.NamePrefix) }

// decodeAsIssuer reads a request that only a coordinator with the CA's key can serve.
func (s *server) decodeAsIssuer(r *http.Request, v any) error {
	if s.config.Authority == nil || s.config.TLS == nil {
		return refuse(api.Refused, "invitations need the CA's key, which the coordinator "+s.config.ID+" does not have; start a single coordinator "+
			"with --public-host HOST, or give every coordinator --tls-ca-key ca.key")
	}
	r.Body = http.MaxBytesReader(nil, r.Body, 1<<16)
	return decode(r, v)
}

// invite makes an invitation, and forgets those that have expired.
func (s *server) invite(r *http.Request, leader *control.Service) (any, error) {
	var in api.Invitation
	if err := s.decodeAsIssuer(r, &in); err != nil {
		return nil, err
	}
	if len(s.config.PublicAddresses) > 0 {
		in.Addresses = s.config.PublicAddresses
	}
	if err := invitation.CheckAddresses(in.Addresses); err != nil {
		return nil, refuse(api.Invalid, err.Error())
	}
	if !slices.Contains([]cluster.Role{cluster.Joiner, cluster.Submitter, cluster.Viewer}, in.Role) || in.Expires.IsZero() {
		return nil, refuse(api.Invalid, "an invitation needs a time of expiry, and the role worker, submitter or viewer")
	}
	for _, t := range s.log.Tokens() {
		if isInvitation(t) && time.Now().After(t.Expires) {
			if err := leader.RemoveToken(r.Context(), t.Name); err != nil && !errors.Is(err, cluster.ErrUnknown) {
				return nil, err
			}
		}
	}
	secret := sha256.Sum256([]byte(s.draw(invitation.NamePrefix, r.Header.Get(api.RequestID))))
	hash := invitationHash(secret[:])
	in.Name = invitation.NamePrefix + hash[:8]
	in.Text = invitation.Invitation{Addresses: in.Addresses, Fingerprint: s.config.Authority.Fingerprint(), Secret: secret}.Encode()
	return in, leader.AddToken(r.Context(), cluster.TokenAdded{Name: in.Name, Role: in.Role, Hash: hash, Expires: in.Expires})
}

// accept exchanges an invitation for a token of its role, and for a worker also a certificate.
func (s *server) accept(r *http.Request, leader *control.Service) (any, error) {
	var in invitation.Application
	if err := s.decodeAsIssuer(r, &in); err != nil {
		return nil, err
	}
	invited, err := s.invitationOf(in)
	if err != nil {
		return nil, err
	}
	if in.Nonce == "" {
		return nil, refuse(api.Invalid, "the nonce is missing; send a random text")
	}
	token := s.draw(invited.Hash, in.Nonce)
	hash := hashOf(token)
	g := invitation.Grant{Name: fmt.Sprintf("%.48s-%.6s", in.Name, hash), Role: string(invited.Role), Token: token}
	if err := wire.CheckName("token", g.Name); err != nil {
		return nil, refuse(api.Invalid, err.Error())
	}
	if g, err = s.certify(g, g.Name, in.CSR); err != nil {
		return nil, err
	}
	if err := leader.AddToken(r.Context(), cluster.TokenAdded{Name: g.Name, Role: invited.Role, Hash: hash}); err != nil {
		return nil, err
	}
	s.logger.Info("an invitation was accepted", "invitation", invited.Name, "name", g.Name, "role", g.Role, "from", r.RemoteAddr)
	return g, nil
}

// invitationOf finds the invitation of an application, if it is valid for that kind of applicant.
func (s *server) invitationOf(in invitation.Application) (t cluster.Token, err error) {
	all, hash := s.log.Tokens(), []byte(invitationHash(in.Secret))
	i := slices.IndexFunc(all, func(t cluster.Token) bool {
		return isInvitation(t) && subtle.ConstantTimeCompare(hash, []byte(t.Hash)) == 1
	})
	if i < 0 {
		return t, refuse(api.Unauthorized, "the invitation was revoked or has expired; get a new one with coordinator invite")
	}
	switch t = all[i]; {
	case !time.Now().Before(t.Expires):
		return t, refuse(api.Unauthorized, "the invitation expired at "+t.Expires.UTC().Format(time.RFC3339)+"; get a new one with coordinator invite")
	case t.Role != cluster.Joiner && len(in.CSR) > 0:
		return t, refuse(api.Forbidden, "this invitation is for a user; give it to coordinator login, or get one for workers with coordinator invite")
	case t.Role == cluster.Joiner && len(in.CSR) == 0:
		return t, refuse(api.Forbidden, "this invitation is for workers; give it to worker join, or get one for a user with coordinator invite --user")
	}
	return t, nil
}

// renew issues a certificate in the name of a worker's token.
func (s *server) renew(r *http.Request, _ *control.Service) (any, error) {
	var in invitation.Application
	if err := s.decodeAsIssuer(r, &in); err != nil {
		return nil, err
	}
	if len(in.CSR) == 0 {
		return nil, refuse(api.Invalid, "the certificate request is missing; send it as csr")
	}
	name, _, _ := s.owner(r.Header.Get("Authorization"))
	return s.certify(invitation.Grant{}, name, in.CSR)
}

// certify adds the CAs to a grant, and a client certificate if one is requested.
func (s *server) certify(g invitation.Grant, name string, csr []byte) (invitation.Grant, error) {
	g.Authority = string(s.config.TLS.Bundle())
	if len(csr) == 0 {
		return g, nil
	}
	signed, err := s.config.Authority.SignClient(csr, name, time.Now())
	if err != nil {
		return g, refuse(api.Invalid, err.Error())
	}
	g.Certificate = string(signed)
	return g, nil
}
