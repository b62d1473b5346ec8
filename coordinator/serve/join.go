package serve

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/peer"
	"pupil/coordinator/raftlog"
	"pupil/internal/base/sleep"
)

const (
	joinPause     = time.Second // which doubles
	joinPauseMost = 5 * time.Second
	leaveTime     = 5 * time.Second
	remain        = 3 // members that a cluster keeps when coordinators end
)

// others are the peers but for this coordinator.
func (c Config) others() []raftlog.Peer {
	return slices.DeleteFunc(slices.Clone(c.Peers), func(p raftlog.Peer) bool { return p.ID == c.ID })
}

// ask makes the client by which this coordinator asks its peers, each of them once and again while patience lasts.
func (s *server) ask(patience time.Duration) (*api.Client, error) {
	c := api.Config{Token: s.config.Token, Patience: patience, Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
		return s.port.Service(peer.Web).Dial(ctx, address)
	}}
	for _, p := range s.config.others() {
		c.Addresses = append(c.Addresses, "http://"+p.Address)
	}
	return api.NewClient(c)
}

// join takes care, while the coordinator runs, that it becomes a member of its peers' cluster.
func (s *server) join(ctx context.Context) (end func(), err error) {
	if len(s.config.others()) == 0 {
		return func() {}, nil
	}
	peers, err := s.ask(time.Nanosecond)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer peers.Close()
		sent := false
		for pause := joinPause; ; pause = min(2*pause, joinPauseMost) {
			if sleep.For(ctx, pause) != nil {
				return
			}
			done, err := s.joined(ctx, peers)
			if done || ctx.Err() != nil {
				return
			}
			if err != nil && !sent {
				sent = true
				s.logger.Warn("the cluster has not accepted this coordinator; retrying", "err", err)
			}
		}
	})
	return func() { cancel(); wg.Wait() }, nil
}

// joined says whether there is nothing more to do, and otherwise asks the peers to take this coordinator in. One without Config.Join asks only if its folder was
// new: it may have been taken out for good.
func (s *server) joined(ctx context.Context, peers *api.Client) (bool, error) {
	may := s.config.Join || s.log.IsNew()
	if !may && s.led() { // a leader speaks to members only, and for a moment to one that was just taken out
		return true, nil
	}
	members, err := peers.Members(ctx)
	switch {
	case err != nil: // there is no leader yet
		return false, nil
	case slices.ContainsFunc(members, func(m api.Member) bool { return s.isThis(m) && !m.Joining }):
		return true, nil
	case !may:
		s.logger.Warn("this coordinator was removed from the cluster; to add it again: coordinator members add " + s.config.ID + "=" + s.address())
		return true, nil
	}
	_, err = peers.AddMember(ctx, api.Member{ID: s.config.ID, Address: s.address()})
	return err == nil, err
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
	if err != nil { // join had the same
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
