package raftlog

import "github.com/hashicorp/raft"

// MissHeartbeat reports a failed heartbeat, as raft does.
func (l *Log) MissHeartbeat(id string) {
	l.silence.observe(&raft.Observation{Data: raft.FailedHeartbeatObservation{PeerID: raft.ServerID(id)}})
}
