// Package raftlog makes the cluster's state durable, as a raft log of commands with snapshots.
//
// A Log lives in a folder:
//
//	lock        held by the process that has the folder open
//	wal/        the log's segments and wal-meta.db
//	snapshots/  the newest two
//
// Apply returns after the command is on disk and applied, or refused. All of this survives a kill at any moment. Apply costs an fsync, about a
// millisecond: what a worker does in every step does not belong here.
//
// Without Options.Group a Log is a group of one. With it, it is one of up to five, and Apply returns when a majority has the command on disk:
//
//	log, err := raftlog.Open(ctx, folder, raftlog.Options{Group: &raftlog.Group{ID: "a", Stream: stream, Peers: peers}})
//	for {
//		lost, err := log.AwaitLeadership(ctx)
//		... // lead until lost is closed; Apply then gives ErrNotLeader
//	}
//
// A folder that was lost must not come back empty while its id is a member: the group would count on what it has forgotten.
// Remove the member first, then add it again.
package raftlog
