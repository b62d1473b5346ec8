package raftlog

import (
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// silence is which others do not answer this node while it leads.
type silence struct {
	mu  sync.Mutex
	ids map[raft.ServerID]bool
}

// observe is a filter of raft's notices that lets none pass.
func (s *silence) observe(o *raft.Observation) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch d := o.Data.(type) {
	case raft.RaftState: // another term, or none
		s.ids = nil
	case raft.FailedHeartbeatObservation:
		if s.ids == nil {
			s.ids = map[raft.ServerID]bool{}
		}
		s.ids[d.PeerID] = true
	case raft.ResumedHeartbeatObservation:
		delete(s.ids, d.PeerID)
	case raft.PeerObservation:
		delete(s.ids, d.Peer.ID)
	}
	return false
}

// Silent are the members that do not answer this one, which leads; none if it does not.
func (l *Log) Silent() (ids []string) {
	members, _ := l.Members() // a log that is closed has none
	l.silence.mu.Lock()
	defer l.silence.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(l.silence.ids)) {
		if slices.ContainsFunc(members, func(m Peer) bool { return m.ID == string(id) }) { // a heartbeat may still fail after its member's removal
			ids = append(ids, string(id))
		}
	}
	return ids
}
