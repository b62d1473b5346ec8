package raftlog

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/types"

	"pupil/coordinator/cluster"
	"pupil/internal/tools/testdisk"
)

// faultyFiles are the log's files in a trial.
type faultyFiles struct {
	types.VFS
	x *testdisk.Trial
}

type faultyFile struct {
	types.WritableFile
	x *testdisk.Trial
}

func (v faultyFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	if err := v.x.Next("create", name); err != nil {
		return nil, err
	}
	f, err := v.VFS.Create(dir, name, size)
	return faultyFile{f, v.x}, err
}

func (f faultyFile) WriteAt(p []byte, at int64) (int, error) {
	if err := f.x.Next("write", "segment"); err != nil {
		n, _ := f.WritableFile.WriteAt(p[:len(p)/2], at)
		return n, err
	}
	return f.WritableFile.WriteAt(p, at)
}

func (f faultyFile) Sync() error {
	return errors.Join(f.x.Next("sync", "segment"), f.WritableFile.Sync())
}

// lastFile refuses to begin another file of the log.
type lastFile struct{ types.VFS }

func (lastFile) Create(string, string, uint64) (types.WritableFile, error) {
	return nil, os.ErrPermission
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sealedLog makes a log as a process leaves it that ends just after its last file got its index, and returns the last entry.
func sealedLog(t *testing.T, folder string, segment int) (last uint64) {
	t.Helper()
	s, err := openStore(folder, systemFiles(), segment, nil)
	must(t, err)
	must(t, s.SetUint64([]byte("CurrentTerm"), 7))
	must(t, s.Close())
	meta := filepath.Join(folder, "wal-meta.db")
	before, err := os.ReadFile(meta)
	must(t, err)
	s, err = openStore(folder, lastFile{systemFiles()}, segment, nil)
	must(t, err)
	for s.StoreLog(entry(last+1)) == nil {
		last++
	}
	must(t, s.Close())
	must(t, os.WriteFile(meta, before, 0o600))
	return last
}

// TestFaultsInCopy: whatever fails while a log that cannot be continued is replaced by its copy, no entry and no term is lost.
func TestFaultsInCopy(t *testing.T) {
	const segment = 4 << 10
	sealed := t.TempDir()
	last := sealedLog(t, sealed, segment)
	testdisk.Each(t, func(t *testing.T, x *testdisk.Trial) {
		folder := filepath.Join(x.Folder, "wal")
		must(t, os.CopyFS(folder, os.DirFS(sealed)))
		s := &store{folder: folder, files: faultyFiles{systemFiles(), x}, segment: 2 * segment, details: newLogger(nil)}
		x.Do(s.open)
		holds(t, s, last) // raft would panic if it could not read its log, or store a term
		must(t, s.SetUint64([]byte("LastVoteTerm"), 8))
		must(t, s.Close())

		s, err := openStore(folder, systemFiles(), 2*segment, nil)
		must(t, err)
		defer s.Close()
		must(t, s.StoreLog(entry(last+1)))
		holds(t, s, last+1)
		if term, err := s.GetUint64([]byte("LastVoteTerm")); err != nil || term != 8 {
			t.Errorf("the vote after the failure has the term %d, error %v", term, err)
		}
	})
}

// faultySnapshots are snapshots in a trial.
type faultySnapshots struct {
	raft.SnapshotStore
	x *testdisk.Trial
}

type faultySink struct {
	raft.SnapshotSink
	x *testdisk.Trial
}

func (s faultySnapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, at uint64, t raft.Transport) (raft.SnapshotSink, error) {
	if err := s.x.Next("create", "snapshot"); err != nil {
		return nil, err
	}
	sink, err := s.SnapshotStore.Create(v, index, term, c, at, t)
	return faultySink{sink, s.x}, err
}

func (s faultySink) Write(p []byte) (int, error) {
	if err := s.x.Next("write", "snapshot"); err != nil {
		n, _ := s.SnapshotSink.Write(p[:len(p)/2])
		return n, err
	}
	return s.SnapshotSink.Write(p)
}

func (s faultySink) Close() error {
	if err := s.x.Next("close", "snapshot"); err != nil {
		return errors.Join(err, s.Cancel())
	}
	return s.SnapshotSink.Close()
}

// TestFaultsInRecover: whatever fails while a snapshot takes the place of the log, the next attempt has the whole state. That also holds where only
// the log's copy is left.
func TestFaultsInRecover(t *testing.T) {
	only := Peer{ID: nodeID, Address: "127.0.0.1:1"}
	before := t.TempDir()
	l, err := Open(t.Context(), before, Options{})
	must(t, err)
	must(t, l.Apply(t.Context(), cluster.Join{Worker: "w", Session: "s"}))
	must(t, l.Close())
	testdisk.Each(t, func(t *testing.T, x *testdisk.Trial) {
		must(t, os.CopyFS(x.Folder, os.DirFS(before)))
		folder := filepath.Join(x.Folder, "wal")
		logs, err := openStore(folder, faultyFiles{systemFiles(), x}, segmentSize, nil)
		must(t, err)
		snapshots, err := raft.NewFileSnapshotStore(x.Folder, keptSnapshots, io.Discard)
		must(t, err)
		l := &Log{fsm: newFSM(), id: nodeID}
		x.Do(func() error { return l.goOnAlone(only, logs, faultySnapshots{snapshots, x}, nil) })
		must(t, errors.Join(l.close(), logs.Close()))
		if x.Dies {
			must(t, os.Rename(folder, folder+wholeEnding))
		}
		must(t, Recover(x.Folder, only, nil))
		l, err = Open(t.Context(), x.Folder, Options{})
		must(t, err)
		defer l.Close()
		if workers := l.State().Workers; len(workers) != 1 {
			t.Errorf("the workers are %+v", workers)
		}
	})
}
