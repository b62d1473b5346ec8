package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/roster"
	"pupil/coordinator/peer"
	"pupil/coordinator/raftlog"
	"pupil/internal/base/sleep"
	"pupil/internal/base/usage"
	"pupil/internal/ops/hostport"
)

const (
	joinPause     = time.Second / 2 // which doubles after a failure
	joinPauseMost = 5 * time.Second
	leaveTime     = 5 * time.Second
	remain        = 3 // members that a cluster keeps when coordinators end
)

// others are the peers but for this coordinator.
func (c Config) others() []raftlog.Peer {
	return slices.DeleteFunc(slices.Clone(c.Peers), func(p raftlog.Peer) bool { return p.ID == c.ID })
}

// ask makes the client by which this coordinator asks all others that it knows of, each of them once and again while patience lasts.
func (s *server) ask(patience time.Duration) (*api.Client, error) {
	c := api.Config{Token: s.config.Token, Patience: patience, Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
		return s.port.Service(peer.Web).Dial(ctx, address)
	}}
	peers := slices.Concat(s.config.others(), s.otherMembers())
	for _, m := range s.roster.record().Others {
		peers = append(peers, raftlog.Peer{Address: m.Address})
	}
	for _, p := range peers {
		if a := "http://" + p.Address; !slices.Contains(c.Addresses, a) {
			c.Addresses = append(c.Addresses, a)
		}
	}
	return api.NewClient(c)
}

// begin notes in the record who this coordinator is, and lets its broker connect to the members'.
func (s *server) begin() {
	if b := s.embedded(); b != nil {
		b.TrustHosts(s.memberHosts)
	}
	members, _ := s.log.Members()
	if r := s.roster.record(); r.ID == "" && len(members) > 0 && len(s.otherMembers()) == len(members) {
		s.logger.Warn("this coordinator's id is not among the members in its data folder; it was removed, or needs the --id that the folder was made with",
			"id", s.config.ID, "members", members)
		return
	}
	s.note(func(r *roster.Record) {
		r.ID, r.Identity, r.Routes, r.Hosts = s.config.ID, cmp.Or(r.Identity, control.NewSecret()), s.self().Routes, nil
		for _, a := range s.config.PublicAddresses {
			r.Hosts = append(r.Hosts, hostOf(strings.TrimPrefix(a, "https://")))
		}
	})
}

// keepMembership takes care, while the coordinator runs, that it is a member of its cluster, at the right address, and knows the others.
func (s *server) keepMembership(ctx context.Context) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { s.learn(ctx) })
	wg.Go(func() {
		if err := s.join(ctx); ctx.Err() == nil {
			s.stop(usage.Mark(err))
		}
	})
	return func() { cancel(); wg.Wait() }
}

// hopeless is a reason for which the cluster will never take this coordinator in.
type hopeless struct{ error }

// join runs until ctx ends, or it is clear that this coordinator must not run.
func (s *server) join(ctx context.Context) error {
	if err := s.checkOriginal(ctx, s.listedAddress()); err != nil {
		return err
	}
	record := s.roster.record()
	// One without Config.Join asks only if its folder was new: it may have been taken out for good.
	wants := len(s.config.others()) > 0 && (s.config.Join || s.log.IsNew()) || record.Invited && !record.Joined
	reported, pause, pauses := "", joinPause, sleep.Doubling(2*joinPause, joinPauseMost)
	for failures := 0; sleep.For(ctx, pause) == nil; {
		var err error
		if wants || !s.led() { // a leader speaks to members only, and for a moment to one that was just taken out
			err = s.standing(ctx, wants)
			wants = wants && err != nil
		}
		if err == nil {
			err = s.correctAddress(ctx)
		}
		if _, ok := errors.AsType[hopeless](err); ok {
			return err
		}
		if err == nil {
			failures, pause, reported = 0, joinPause, ""
			pauses.Reset()
			continue
		}
		failures, pause = failures+1, pauses.NextBackOff()
		// The others may be starting. Those that a cluster begins with, and members without a leader, just wait.
		quiet := errors.Is(err, errUnanswered) && (failures < 3 || !wants || !s.config.Join && !record.Invited)
		if !quiet && err.Error() != reported && ctx.Err() == nil {
			reported = err.Error()
			s.logger.Warn("the cluster has not accepted this coordinator; retrying", "err", err)
		}
	}
	return context.Cause(ctx)
}

var errUnanswered = errors.New("the other coordinators do not answer")

// standing asks the other coordinators whether this one is a member at its present address. If not, it corrects the address, or asks to join if wants is set.
func (s *server) standing(ctx context.Context, wants bool) error {
	peers, err := s.ask(time.Nanosecond)
	if err != nil { // it knows nobody
		return nil
	}
	defer peers.Close()
	members, err := peers.Members(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w; check that most are running, and that the port of --raft is open between all coordinators", errUnanswered, err)
	}
	i, record := slices.IndexFunc(members, s.isThis), s.roster.record()
	invited, moved := record.Invited && !record.Joined, i >= 0 && members[i].Address != s.address()
	if moved {
		if err := s.checkOriginal(ctx, members[i].Address); err != nil {
			return err
		}
	}
	switch {
	case invited && moved:
		return hopeless{fmt.Errorf("the id %s belongs to the coordinator at %s; start this one again with another --id", s.config.ID, members[i].Address)}
	case i < 0 && !wants:
		return errors.New("this coordinator was removed from the cluster; to add it again: coordinator members add " + s.config.ID + "=" + s.address())
	case invited && i < 0 && s.embedded() != nil && s.embedded().Routed() == 0:
		return fmt.Errorf("%w: this one's broker reaches none of theirs; open the port of --nats-routes, %s here, between all coordinators",
			errUnanswered, s.self().Routes)
	case i < 0, wants && members[i].Joining, moved && (members[i].Silent || s.hasOutgrown(members[i].Address)) && s.mayAdvertise():
		if members, err = peers.AddMember(ctx, api.Member{ID: s.config.ID, Address: s.address()}); err != nil {
			return err
		}
	}
	if invited {
		s.note(func(r *roster.Record) { r.Joined = true })
		s.logger.Info("this coordinator has joined the cluster", "coordinators", len(members))
		if advice := api.Tolerance(members); advice != "" {
			s.logger.Warn(advice)
		}
	}
	return nil
}

// listedAddress is where the log says that this coordinator is; "" if it is no member.
func (s *server) listedAddress() string {
	members, _ := s.log.Members()
	if i := slices.IndexFunc(members, func(p raftlog.Peer) bool { return p.ID == s.config.ID }); i >= 0 {
		return members[i].Address
	}
	return ""
}

// mayAdvertise reports whether the other members could reach this coordinator's present address.
func (s *server) mayAdvertise() bool {
	host := hostOf(s.address())
	return !hostport.Any(host) && (!loopback(host) || !slices.ContainsFunc(s.otherMembers(), func(p raftlog.Peer) bool { return !loopback(hostOf(p.Address)) }))
}

// hasOutgrown reports whether this coordinator is listed on loopback, but no longer runs there.
func (s *server) hasOutgrown(listed string) bool {
	return loopback(hostOf(listed)) && !loopback(hostOf(s.address()))
}

// correctAddress gives the log the present address of a leader that is alone, or that is listed on loopback from when it was. Another address may be the
// operator's choice, and stays until the others cannot reach it.
func (s *server) correctAddress(ctx context.Context) error {
	listed := s.listedAddress()
	outgrown := len(s.otherMembers()) == 0 || s.hasOutgrown(listed)
	if !s.log.Leads() || listed == "" || listed == s.address() || !outgrown || !s.mayAdvertise() {
		return nil
	}
	s.logger.Info("this coordinator has a new address", "address", s.address(), "before", listed)
	return s.log.AddMember(ctx, raftlog.Peer{ID: s.config.ID, Address: s.address()})
}

// checkOriginal refuses to run from a copy of the data folder of a coordinator that still runs at an address.
func (s *server) checkOriginal(ctx context.Context, address string) error {
	if address == "" {
		return nil
	}
	d, err := s.askAt(ctx, address, "")
	same := err == nil && d.Identity != "" && d.Identity == s.roster.record().Identity && d.Process != s.roster.process
	// The first coordinator's token is not in its folder. Its CA is, and the token is compared only after the certificates.
	if !same && (len(s.config.PublicAddresses) == 0 || !errors.Is(err, peer.ErrToken)) {
		return nil
	}
	return hopeless{fmt.Errorf("%s is a copy of the data folder of coordinator %s, which is running at %s; to add a coordinator, start it with an empty "+
		"folder and an invitation from coordinator invite --member, or to move one, stop it first", s.config.Folder, s.config.ID, address)}
}

// address is where other coordinators reach this one.
func (s *server) address() string {
	for _, p := range s.config.Peers {
		if p.ID == s.config.ID {
			return p.Address
		}
	}
	return s.port.Address()
}

// leave takes a coordinator that joined by itself out of the cluster, since it may never come back. The first three by name remain: they keep the state when
// all end.
func (s *server) leave() {
	if !s.config.Join || len(s.config.others()) == 0 {
		return
	}
	peers, err := s.ask(leaveTime)
	if err != nil { // Config.Check has seen the addresses
		return
	}
	defer peers.Close()
	ctx, cancel := context.WithTimeout(context.Background(), leaveTime)
	defer cancel()
	members, err := peers.Members(ctx)
	slices.SortFunc(members, func(a, b api.Member) int { return strings.Compare(a.ID, b.ID) })
	if err == nil && slices.IndexFunc(members, s.isThis) >= remain {
		_, err = peers.RemoveMember(ctx, s.config.ID)
	}
	if err != nil {
		s.logger.Warn("this coordinator is exiting without leaving the cluster; if it does not come back: coordinator members remove "+s.config.ID, "err", err)
	}
}

func (s *server) isThis(m api.Member) bool { return m.ID == s.config.ID }
