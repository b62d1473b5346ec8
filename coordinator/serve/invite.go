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
	"pupil/internal/job/wire"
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
		in.Addresses = s.publicAddresses()
	}
	if err := invitation.CheckAddresses(in.Addresses); err != nil {
		return nil, refuse(api.Invalid, err.Error())
	}
	if !slices.Contains([]cluster.Role{cluster.Joiner, cluster.Submitter, cluster.Viewer, api.MemberRole}, in.Role) || in.Expires.IsZero() {
		return nil, refuse(api.Invalid, "an invitation needs a time of expiry, and the role worker, submitter or viewer, or member for a coordinator")
	}
	role := in.Role
	if role == api.MemberRole { // the state has it by a role that all builds know
		if err := s.mayGrow(); err != nil {
			return nil, err
		}
		role = cluster.Admin
	}
	for _, t := range s.log.Tokens() {
		if isInvitation(t) && expired(t) {
			if err := leader.RemoveToken(r.Context(), t.Name); err != nil && !errors.Is(err, cluster.ErrUnknown) {
				return nil, err
			}
		}
	}
	secret := sha256.Sum256([]byte(s.draw(invitation.NamePrefix, r.Header.Get(api.RequestID))))
	hash := invitationHash(secret[:])
	in.Name = invitation.NamePrefix + hash[:8]
	in.Text = invitation.Invitation{Addresses: in.Addresses, Fingerprint: s.config.Authority.Fingerprint(), Secret: secret}.Encode()
	return in, leader.AddToken(r.Context(), cluster.TokenAdded{Name: in.Name, Role: role, Hash: hash, Expires: in.Expires})
}

// accept exchanges an invitation for a token of its role, and for a worker also a certificate.
func (s *server) accept(r *http.Request, leader *control.Service) (any, error) {
	var in invitation.Application
	if err := s.decodeAsIssuer(r, &in); err != nil {
		return nil, err
	}
	kind := forUsers
	if len(in.CSR) > 0 {
		kind = forWorkers
	}
	invited, err := s.invitationOf(in.Secret, kind)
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

// audience is whom an invitation is for, with the commands that make and take it.
type audience struct{ name, make, take string }

var (
	forWorkers = audience{"workers", "coordinator invite", "worker join"}
	forUsers   = audience{"a user", "coordinator invite --user", "coordinator login"}
	forMembers = audience{"a coordinator", "coordinator invite --member", "coordinator serve"}
)

func audienceOf(t cluster.Token) audience {
	switch t.Role {
	case cluster.Joiner:
		return forWorkers
	case cluster.Admin:
		return forMembers
	}
	return forUsers
}

func expired(t cluster.Token) bool { return !time.Now().Before(t.Expires) }

// invitationOf finds the invitation with a secret, if it is valid for the applicant.
func (s *server) invitationOf(secret []byte, applicant audience) (t cluster.Token, err error) {
	all, hash := s.log.Tokens(), invitationHash(secret)
	if slices.ContainsFunc(all, func(t cluster.Token) bool { return t.Name == invitation.NamePrefix+hash[:8]+invitation.UsedSuffix }) {
		return t, errUsed
	}
	i := slices.IndexFunc(all, func(t cluster.Token) bool {
		return isInvitation(t) && !isUsed(t) && subtle.ConstantTimeCompare([]byte(hash), []byte(t.Hash)) == 1
	})
	if i < 0 {
		return t, refuse(api.Unauthorized, "the invitation was revoked or has expired; get a new one with "+applicant.make)
	}
	t = all[i]
	switch meant := audienceOf(t); {
	case expired(t):
		return t, refuse(api.Unauthorized, "the invitation expired at "+t.Expires.UTC().Format(time.RFC3339)+"; get a new one with "+applicant.make)
	case meant != applicant:
		return t, refuse(api.Forbidden, fmt.Sprintf("this invitation is for %s; give it to %s, or get one for %s with %s", meant.name, meant.take, applicant.name, applicant.make))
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
