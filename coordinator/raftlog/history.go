package raftlog

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"pupil/coordinator/cluster"
)

// checkHistory says whether the state can be made from the newest whole snapshot and the log after it. raft itself would panic where the log does not
// reach back to an older snapshot, and does not say what is wrong with one.
func checkHistory(snapshots raft.SnapshotStore, logs raft.LogStore, alone bool) error {
	metas, err := snapshots.List()
	if err != nil || len(metas) == 0 {
		return err
	}
	first, err := logs.FirstIndex()
	if err != nil {
		return err
	}
	last, err := logs.LastIndex()
	if err != nil {
		return err
	}
	var damage error
	for _, m := range metas { // the newest first
		data, err := readSnapshot(snapshots, m.ID)
		if err != nil {
			damage = errors.Join(damage, fmt.Errorf("the snapshot %s is damaged: %w", m.ID, err))
			continue
		}
		if _, err := cluster.Decode(data); err != nil {
			return fmt.Errorf("the snapshot %s was written by another build: %w; start this coordinator with that build", m.ID, err)
		}
		if last <= m.Index || first <= m.Index+1 {
			return nil
		}
		damage = errors.Join(damage, fmt.Errorf("the log begins at %d, and the snapshot before that one ends at %d", first, m.Index))
		break
	}
	advice := "the others have all its data: remove it with `coordinator members remove`, and start a new one with a new id and an empty folder"
	if alone {
		advice = "restore the folder from a backup, or start with an empty one and resume the runs from their checkpoints"
	}
	return fmt.Errorf("%w; %s", damage, advice)
}

// readSnapshot returns one whose checksum is right.
func readSnapshot(snapshots raft.SnapshotStore, id string) ([]byte, error) {
	_, file, err := snapshots.Open(id)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxSnapshot))
}
