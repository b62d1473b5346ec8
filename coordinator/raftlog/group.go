package raftlog

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Group says how a log stands among those of other coordinators.
type Group struct {
	ID     string // of this coordinator, unique in the group; it never changes
	Stream Stream // to the others; the log closes it
	// Peers are the coordinators that a new group begins with, this one included; all of them are given the same. An
	// existing group keeps its members, but reaches those named here at these addresses. Without any, a new folder
	// waits until a member of a group adds this coordinator.
	Peers []Peer
	// Timeout is how long the leader may be silent before another one is chosen, within one to two of them. The
	// leader gives up as soon as it has not reached most of the others for so long. Default 500ms.
	Timeout time.Duration
}

// Peer is a coordinator.
type Peer struct {
	ID      string `json:"id"`
	Address string `json:"address"` // host:port

	Joining bool `json:"joining,omitempty"` // it has no voice yet, for it lacks a part of the log
}

// MaxPeers is the largest group. More nodes do not make it safer, only slower.
const MaxPeers = 5

const defaultTimeout = 500 * time.Millisecond

// Validate lists all that is wrong.
func (g *Group) Validate() error {
	var errs []error
	if g.ID == "" {
		errs = append(errs, errors.New("the coordinator has no id"))
	}
	if g.Stream == nil {
		errs = append(errs, errors.New("the coordinator has no transport to the others"))
	}
	if g.Timeout < 0 || g.Timeout > 0 && g.Timeout < 5*time.Millisecond {
		errs = append(errs, fmt.Errorf("the timeout of the coordinators is %s; it must be at least 5ms", g.Timeout))
	}
	if len(g.Peers) > 0 {
		errs = append(errs, CheckPeers(g.Peers))
		if !slices.ContainsFunc(g.Peers, func(p Peer) bool { return p.ID == g.ID }) {
			errs = append(errs, fmt.Errorf("the coordinator %s is not among the peers %s; give all coordinators the same list, including each of them", g.ID, ids(g.Peers)))
		}
	}
	return errors.Join(errs...)
}

// CheckPeers says what is wrong with the coordinators that a group begins with.
func CheckPeers(peers []Peer) error {
	var errs []error
	if n := len(peers); n > MaxPeers || n%2 == 0 {
		errs = append(errs, fmt.Errorf("%d coordinators; use 1, 3 or 5: an even number tolerates no more failures than the odd number below it", n))
	}
	seen := map[string]bool{}
	for _, p := range peers {
		if p.ID != "" {
			errs = append(errs, CheckID(p.ID))
		}
		if _, _, err := net.SplitHostPort(p.Address); err != nil || p.ID == "" {
			errs = append(errs, fmt.Errorf("the peer %q at %q; use id=host:port", p.ID, p.Address))
		}
		if seen[p.ID] {
			errs = append(errs, fmt.Errorf("the peer %s is listed twice", p.ID))
		}
		seen[p.ID] = true
	}
	return errors.Join(errs...)
}

// CheckID says whether a coordinator can have this id. Those of older clusters may have more than letters and digits, but nothing that
// --peers, paths and logs take for something else.
func CheckID(id string) error {
	odd := func(r rune) bool {
		return unicode.IsSpace(r) || !unicode.IsPrint(r) || strings.ContainsRune(`/\=,"`, r)
	}
	if id == "" || len(id) > 128 || id == "." || id == ".." || strings.ContainsFunc(id, odd) {
		return fmt.Errorf("the coordinator's id %.140q is not valid; use letters, digits, '-', '_' and '.'", id)
	}
	return nil
}

func ids(peers []Peer) []string {
	var all []string
	for _, p := range peers {
		all = append(all, p.ID)
	}
	return all
}

func (g *Group) timeout() time.Duration {
	switch {
	case g == nil:
		return aloneTimeout
	case g.Timeout > 0:
		return g.Timeout
	}
	return defaultTimeout
}

// begin are the members of a new group.
func (g *Group) begin(t raft.Transport) []raft.Server {
	if g == nil {
		return []raft.Server{{ID: nodeID, Address: t.LocalAddr()}}
	}
	var all []raft.Server
	for _, p := range g.Peers {
		all = append(all, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Address)})
	}
	return all
}

// hasBegun says whether one of the others knows of elections. A coordinator with an empty folder then waits for what that one knows: two of three that
// have lost their folders would otherwise begin a new group, and undo the third.
func (g *Group) hasBegun(t raft.Transport) bool {
	if g == nil {
		return false
	}
	const patience = time.Second // those that begin as well do not answer yet
	terms := make(chan uint64, len(g.Peers))
	asked := 0
	for _, p := range g.Peers {
		if p.ID == g.ID {
			continue
		}
		asked++
		go func() { // ends with the transport at the latest
			// Nobody votes for a candidate of term 0, or changes anything for it; the answer has the other's term.
			request := &raft.RequestVoteRequest{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(g.ID), Addr: []byte(t.LocalAddr())}
			var answer raft.RequestVoteResponse
			if err := t.RequestVote(raft.ServerID(p.ID), raft.ServerAddress(p.Address), request, &answer); err != nil {
				answer.Term = 0
			}
			terms <- answer.Term
		}()
	}
	late := time.After(patience)
	for range asked {
		select {
		case term := <-terms:
			if term > 1 { // a new group begins with 1
				return true
			}
		case <-late:
			return false
		}
	}
	return false
}

// transport is the way to the others.
func (g *Group) transport(logger hclog.Logger) (transport, error) {
	if g == nil {
		_, t := raft.NewInmemTransport(nodeID)
		return t, nil
	}
	s := newStream(g.Stream)
	c := &raft.NetworkTransportConfig{
		Stream: s, MaxPool: 2, Timeout: 10 * time.Second, Logger: logger, MsgpackUseNewTimeFormat: true,
		// This turns raft's pipeline off. The pipeline stops reading answers after a refusal, and may then block for ever in its next request: the follower
		// gets no more entries, and the leader cannot shut down.
		MaxRPCsInFlight: 1,
	}
	if len(g.Peers) > 0 {
		s.configured = newConfigured(g.Peers)
		c.ServerAddressProvider = s.configured
	}
	return &closing{NetworkTransport: raft.NewNetworkTransportWithConfig(c), stream: s}, nil
}
