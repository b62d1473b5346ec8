package raftlog

import (
	"errors"
	"sync"

	"github.com/hashicorp/raft"
)

// configured are the addresses that this coordinator was started with. The group's own may be newer, after AddMember, or older, after a move of all: when nobody
// answers at the one, the other is tried.
type configured struct {
	mu    sync.Mutex
	peers map[raft.ServerID]*place
}

type place struct {
	address raft.ServerAddress
	passed  bool // the group's address is tried now
}

var _ raft.ServerAddressProvider = (*configured)(nil)

func newConfigured(peers []Peer) *configured {
	g := &configured{peers: map[raft.ServerID]*place{}}
	for _, p := range peers {
		g.peers[raft.ServerID(p.ID)] = &place{address: raft.ServerAddress(p.Address)}
	}
	return g
}

var errOfTheGroup = errors.New("the group's address is in use")

// ServerAddr is asked before each message. After an error raft takes the group's address.
func (g *configured) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if p := g.peers[id]; p != nil && !p.passed {
		return p.address, nil
	}
	return "", errOfTheGroup
}

// failed hears that nobody has answered at an address. One that is not given is the group's, of a coordinator that was passed.
func (g *configured) failed(address raft.ServerAddress) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	known := false
	for _, p := range g.peers {
		if p.address == address {
			p.passed, known = !p.passed, true
		}
	}
	if known {
		return
	}
	for _, p := range g.peers {
		p.passed = false
	}
}
