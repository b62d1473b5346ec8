package raftlog

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
)

// Recover makes a coordinator whose process has ended the only one of its group, when most of the others are lost for good. What the others had
// agreed on, and this one had not heard of, is lost; what it had heard of counts as agreed. None of the others may start again with its old folder.
func Recover(dir string, only Peer, logger *slog.Logger) (err error) {
	if err := errors.Join(CheckID(only.ID), CheckPeers([]Peer{only})); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(dir, "wal")); err != nil {
		if _, copied := os.Stat(filepath.Join(dir, "wal"+wholeEnding)); copied != nil {
			return fmt.Errorf("%s is not a coordinator's data folder: %w", dir, err)
		}
	}
	l := &Log{fsm: newFSM(), id: raft.ServerID(only.ID)}
	defer func() {
		if err = errors.Join(err, l.close()); err != nil {
			err = fmt.Errorf("recover the group from %s: %w", dir, err)
		}
	}()
	unlock, err := lock(filepath.Join(dir, "lock"))
	if err != nil {
		return err
	}
	l.defers("lock", unlock)
	logs, snapshots, err := l.stores(dir, logger)
	if err != nil {
		return err
	}
	return l.goOnAlone(only, logs, snapshots, logger)
}

// goOnAlone writes a snapshot in which the group has one member, and then empties the log.
func (l *Log) goOnAlone(only Peer, logs *store, snapshots raft.SnapshotStore, logger *slog.Logger) error {
	if err := checkHistory(snapshots, logs, true); err != nil {
		return err
	}
	_, transport := raft.NewInmemTransport(raft.ServerAddress(only.Address))
	l.defers("transport", transport.Close)
	c := l.config(Options{Group: &Group{ID: only.ID}}, newLogger(logger), nil)
	before, err := raft.GetConfiguration(c, newFSM(), logs, logs, snapshots, transport)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(before.Servers, func(s raft.Server) bool { return s.ID == l.id }) {
		var known []Peer
		for _, s := range before.Servers {
			known = append(known, Peer{ID: string(s.ID)})
		}
		return fmt.Errorf("its group has %s, but not %s; give the id that this folder's coordinator had", ids(known), only.ID)
	}
	return raft.RecoverCluster(c, l.fsm, logs, logs, snapshots, transport, raft.Configuration{
		Servers: []raft.Server{{ID: l.id, Address: raft.ServerAddress(only.Address)}},
	})
}
