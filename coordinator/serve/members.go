package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
	"pupil/coordinator/raftlog"
	"pupil/internal/ops/hostport"
	"pupil/storage/location"
)

func (s *server) members(*http.Request, *control.Service) (any, error) {
	all, err := s.log.Members()
	if err != nil {
		return nil, err
	}
	out, silent := []api.Member{}, s.log.Silent()
	for _, m := range all {
		out = append(out, api.Member{ID: m.ID, Address: m.Address, Leader: m.ID == s.config.ID, Joining: m.Joining, Silent: slices.Contains(silent, m.ID)})
	}
	return out, nil
}

func (s *server) addMember(r *http.Request, leader *control.Service) (any, error) {
	var in api.Member
	if err := decode(r, &in); err != nil {
		return nil, err
	}
	p := raftlog.Peer{ID: in.ID, Address: in.Address}
	if err := raftlog.CheckPeers([]raftlog.Peer{p}); err != nil {
		return nil, refuse(api.Invalid, err.Error())
	}
	if err := s.change(s.add(r.Context(), p)); err != nil {
		return nil, err
	}
	return s.members(r, leader)
}

// add takes a coordinator in, or changes its address, unless that would harm the cluster.
func (s *server) add(ctx context.Context, p raftlog.Peer) error {
	s.adding.Lock()
	defer s.adding.Unlock()
	members, err := s.log.Members()
	if err != nil {
		return err
	}
	i := slices.IndexFunc(members, func(m raftlog.Peer) bool { return m.ID == p.ID })
	if i >= 0 && members[i].Address != p.Address {
		old, err1 := s.askAt(ctx, members[i].Address, "")
		now, err2 := s.askAt(ctx, p.Address, "")
		if cmp.Or(err1, err2) == nil && old.ID == p.ID && old.Process != now.Process {
			return fmt.Errorf("the id %s belongs to the coordinator that runs at %s; give the one at %s another --id and an empty data folder",
				p.ID, members[i].Address, p.Address)
		}
	}
	if i < 0 {
		if err := s.prepareFor(ctx, p); err != nil {
			return fmt.Errorf("add coordinator %s: %w", p.ID, err)
		}
	}
	return s.log.AddMember(ctx, p)
}

// prepareFor makes sure that a newcomer can work with the cluster.
func (s *server) prepareFor(ctx context.Context, p raftlog.Peer) error {
	d, err := s.meet(ctx, p.Address)
	if err != nil { // it may be starting
		if err := s.log.Reach(ctx, p); err != nil {
			return err
		}
		d, err = s.meet(ctx, p.Address)
	}
	if err == nil {
		err = s.checkMember(d)
	}
	switch folder := location.Local(s.config.Storage); {
	case err != nil:
		return err
	case d.ID != p.ID:
		return fmt.Errorf("the coordinator at %s has the id %s", p.Address, d.ID)
	case folder && !d.Shares && s.servesWorkers():
		return fmt.Errorf("it does not share the folder %s, which has the runs and is served to the workers; give all coordinators one shared folder "+
			"as --storage, or first move the runs: %s", s.config.Storage, moveCommand)
	case !folder && location.Local(d.Storage):
		return fmt.Errorf("it would keep runs in its own folder; start it with --storage %s", location.Redact(s.config.Storage))
	}
	if err := cmp.Or(s.reachableFrom(p.Address), s.correctAddress(ctx)); err != nil {
		return err
	}
	s.remember(d.Member)
	return nil
}

// reachableFrom refuses to grow a cluster of one that a newcomer at an address could not reach.
func (s *server) reachableFrom(address string) error {
	own := hostOf(s.address())
	switch b := s.embedded(); {
	case len(s.otherMembers()) > 0:
	case (loopback(own) || hostport.Any(own)) && !loopback(hostOf(address)):
		return fmt.Errorf("coordinator %s has the address %s, which other machines cannot reach; restart it with another --raft or --advertise", s.config.ID, s.address())
	case b != nil && b.RoutePort() == 0:
		return fmt.Errorf("the broker of coordinator %s does not listen for other brokers; restart it with --nats-routes HOST:6222", s.config.ID)
	}
	return nil
}

func (s *server) removeMember(r *http.Request, leader *control.Service) (any, error) {
	id := r.PathValue("id")
	members, err := s.log.Members()
	if err != nil {
		return nil, err
	}
	// Raft would take the change, and then have no majority with which to commit or undo it.
	if silent := s.log.Silent(); len(silent) > 0 && !slices.Contains(silent, id) && 2*len(silent) >= len(members)-1 &&
		slices.ContainsFunc(members, func(m raftlog.Peer) bool { return m.ID == id }) {
		return nil, refuse(api.Refused, fmt.Sprintf("without %s, no majority of the coordinators would answer; first restart or remove %s", id, silent[0]))
	}
	if err := s.change(s.log.RemoveMember(r.Context(), id)); err != nil {
		return nil, err
	}
	return s.members(r, leader)
}

// change makes what the group refuses an error of the one who asked.
func (s *server) change(err error) error {
	if err == nil || errors.Is(err, raftlog.ErrNotLeader) || errors.Is(err, raftlog.ErrClosed) {
		return err
	}
	return refuse(api.Refused, err.Error())
}

// noLeader is errNoLeader, with advice for a cluster of two.
func (s *server) noLeader() *api.Error {
	others := s.otherMembers()
	if len(others) != 1 {
		return errNoLeader
	}
	return refuse(api.NoLeader, fmt.Sprintf("%s, and of two coordinators that is both; start %s again, or if it is lost for good, stop %s and run "+
		"coordinator members recover %[3]s=%s", errNoLeader.Text, others[0].ID, s.config.ID, s.address()))
}
