package serve

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/raftlog"
	"pupil/internal/ops/invitation"
	"pupil/storage/location"
)

// mayGrow refuses an invitation for a coordinator that could not work with the cluster.
func (s *server) mayGrow() error {
	others := s.others()
	switch {
	case len(others) == 0 && location.Local(s.config.Storage):
		return refuse(api.Refused, fmt.Sprintf("the runs are in a folder that coordinator %s serves, and would be lost with it; first move them to S3: %s",
			s.config.ID, moveCommand))
	case len(others)+1 >= raftlog.MaxPeers:
		return refuse(api.Refused, fmt.Sprintf("there are already %d coordinators, which is the maximum; first remove one with coordinator members remove", raftlog.MaxPeers))
	case s.embedded() == nil:
		return refuse(api.Refused, "this cluster has a separate broker, so add coordinators with serve --join")
	case s.self().Routes == "":
		return refuse(api.Refused, "the broker of coordinator "+s.config.ID+" does not listen for other brokers; restart it with --nats-routes HOST:6222")
	}
	return nil
}

// admitMember exchanges an invitation for the cluster's secrets, once. The newcomer then joins like any coordinator.
func (s *server) admitMember(r *http.Request, leader *control.Service) (any, error) {
	var in roster.Application
	if err := s.decodeAsIssuer(r, &in); err != nil {
		return nil, err
	}
	// The token that takes a used invitation's place has a hash that only the same request matches.
	proof := invitationHash(slices.Concat(in.Secret, []byte(in.Nonce)))
	tokens := s.log.Tokens()
	if slices.ContainsFunc(tokens, func(t cluster.Token) bool { return isUsed(t) && t.Hash == proof && !expired(t) }) {
		return s.admission()
	}
	invited, err := s.invitationOf(in.Secret, forMembers)
	if err != nil {
		return nil, err
	}
	if err := s.checkApplicant(in); err != nil {
		return nil, err
	}
	err = leader.AddToken(r.Context(), cluster.TokenAdded{Name: invited.Name + invitation.UsedSuffix, Role: cluster.Admin, Hash: proof, Expires: invited.Expires})
	if err != nil && slices.ContainsFunc(s.log.Tokens(), func(t cluster.Token) bool { return t.Name == invited.Name+invitation.UsedSuffix }) {
		return nil, errUsed // by another machine, just now
	}
	if err != nil {
		return nil, err
	}
	if err := leader.RemoveToken(r.Context(), invited.Name); err != nil && !errors.Is(err, cluster.ErrUnknown) {
		return nil, err
	}
	s.logger.Info("an invitation was accepted", "invitation", invited.Name, "coordinator", in.ID, "address", in.Address, "from", r.RemoteAddr)
	return s.admission()
}

var errUsed = refuse(api.Unauthorized, "the invitation was already used, and each coordinator needs its own; get a new one with coordinator invite --member")

func isUsed(t cluster.Token) bool {
	return isInvitation(t) && strings.HasSuffix(t.Name, invitation.UsedSuffix)
}

// checkApplicant finds what would keep a coordinator out, before its invitation is spent.
func (s *server) checkApplicant(in roster.Application) error {
	if err := raftlog.CheckPeers([]raftlog.Peer{{ID: in.ID, Address: in.Address}}); err != nil {
		return refuse(api.Invalid, err.Error())
	}
	if len(in.Nonce) < 16 {
		return refuse(api.Invalid, "the nonce is too short; send 16 random characters or more")
	}
	for _, m := range append(s.others(), s.self()) {
		switch {
		case m.ID == in.ID:
			return refuse(api.Refused, fmt.Sprintf("the id %s belongs to the coordinator at %s; choose another --id, or if this machine replaces that one, "+
				"first run coordinator members remove %[1]s", m.ID, m.Address))
		case m.Address == in.Address:
			return refuse(api.Refused, fmt.Sprintf("%s is the address of coordinator %s; give this machine's own name as --public-host, or if it replaces that one, "+
				"first run coordinator members remove %[2]s", m.Address, m.ID))
		case loopback(hostOf(in.Address)) && !loopback(hostOf(m.Address)):
			return refuse(api.Refused, fmt.Sprintf("coordinator %s could not reach %s; give a --public-host and a --raft that are not loopback", m.ID, in.Address))
		}
	}
	if err := s.mayGrow(); err != nil {
		return err
	}
	return s.change(s.reachableFrom(in.Address))
}

func (s *server) admission() (any, error) {
	ca, err := s.config.Authority.Pair()
	if err != nil {
		return nil, err
	}
	a := roster.Admission{
		Authority: string(s.config.TLS.Bundle()), Key: string(ca.Key), Members: append(s.others(), s.self()),
		Secrets: map[string]string{roster.TokenFlag: s.config.Token},
		Storage: s.config.Storage, MovedFrom: s.moved().From, Flags: s.config.Inherited,
	}
	if s.config.WorkerToken != "" {
		a.Secrets[roster.WorkerTokenFlag] = s.config.WorkerToken
	}
	if users := s.config.Broker.Users(); users != control.DeriveCredentials(s.config.Token) {
		data, err := json.Marshal(users)
		if err != nil {
			return nil, err
		}
		a.Secrets[roster.BrokerFlag] = string(data)
	}
	return a, nil
}
