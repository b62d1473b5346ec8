package raftlog

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"pupil/internal/base/disk"
)

// store keeps raft's entries and its few numbers in a write-ahead log (raft-wal), and repairs what that leaves behind at a full disk:
//
//   - After a write that failed it takes no other one. The store opens it again, and forgets what raft was not told to be there.
//   - A process that ends while the last file is closed with its index, or before the next one is begun, leaves a log that can be read and not
//     continued ("segment is sealed"). The store copies it into a new one.
type store struct {
	folder  string
	files   types.VFS
	segment int // bytes of a file of the log
	logger  *slog.Logger
	details hclog.Logger // the log's own, at debug level

	mu     sync.RWMutex // held for writing while the log is opened again
	log    *wal.WAL
	failed atomic.Pointer[error] // why entries could not be written; nil: they could
}

// openStore opens the log in a folder, or begins one there.
func openStore(folder string, files types.VFS, segment int, logger *slog.Logger) (*store, error) {
	s := &store{folder: folder, files: files, segment: segment, logger: logger, details: newLogger(logger)}
	if logger == nil {
		s.logger = slog.New(slog.DiscardHandler)
	}
	err := s.open()
	if err != nil {
		err = errors.Join(err, s.Close())
	}
	return s, err
}

// systemFiles are the files of this operating system.
func systemFiles() types.VFS {
	if runtime.GOOS == "windows" {
		return windowsFiles{fs.New()}
	}
	return fs.New()
}

// The endings of a copy of the log. One that is whole is the log, whatever its place has.
const partEnding, wholeEnding = ".part", ".whole"

// open opens the log, and copies one that cannot be continued. If that fails the log is still open, for reading and for raft's numbers.
func (s *store) open() error {
	sealed, err := s.openNewest()
	if err != nil || !sealed {
		return err
	}
	part := s.folder + partEnding
	if err := s.copyTo(part); err != nil {
		return errors.Join(fmt.Errorf("copy the log into %s: %w", part, err), disk.RemoveAll(part))
	}
	if err = s.Close(); err == nil {
		err = disk.Rename(part, s.folder+wholeEnding)
	}
	_, reopened := s.openNewest()
	return errors.Join(err, reopened)
}

// openNewest opens the log, after it has moved a whole copy to its place. A copy that cannot be moved is opened where it is.
func (s *store) openNewest() (sealed bool, err error) {
	whole := s.folder + wholeEnding
	if _, err = os.Stat(whole); err == nil {
		if err := replace(whole, s.folder); err != nil {
			_, opened := s.openFolder(whole)
			return false, errors.Join(fmt.Errorf("move the log from %s to its place: %w", whole, err), opened)
		}
	} else if !errors.Is(err, os.ErrNotExist) {
		return false, err
	} else if err := os.MkdirAll(s.folder, 0o750); err != nil {
		return false, err
	}
	if sealed, err = s.openFolder(s.folder); err != nil {
		return false, err
	}
	return sealed, disk.SyncFolder(filepath.Dir(s.folder))
}

// replace moves a folder to the place of another one next to it.
func replace(from, to string) error {
	if err := disk.SyncFolder(filepath.Dir(from)); err != nil { // else a power cut could undo the name of the only one that is left
		return err
	}
	if err := disk.RemoveAll(to); err != nil {
		return err
	}
	return disk.Rename(from, to)
}

// openFolder says whether the log there can only be read.
func (s *store) openFolder(folder string) (sealed bool, err error) {
	meta := &metadb.BoltMetaDB{}
	if runtime.GOOS == "windows" {
		_, _ = meta.Load(folder) // makes a new file, and then fails to flush the folder; Open loads the file
	}
	filer := &tailFiler{SegmentFiler: segment.NewFiler(folder, s.files)}
	log, err := wal.Open(folder, wal.WithMetaStore(meta), wal.WithLogger(s.details), wal.WithSegmentSize(s.segment), wal.WithSegmentFiler(filer))
	if err != nil {
		return false, errors.Join(err, meta.Close())
	}
	s.log = log
	return filer.sealed, nil
}

// tailFiler notes whether the file to continue is full.
type tailFiler struct {
	types.SegmentFiler
	sealed bool
}

func (f *tailFiler) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := f.SegmentFiler.RecoverTail(info)
	if err == nil {
		f.sealed, _, err = w.Sealed()
	}
	return w, err
}

// Open reads a file without an index as the last file is read, by scanning it. raft-wal 0.4.0, which earlier releases have, left such a file when
// it dropped the newest entries, as a follower does for a new leader. No version of raft-wal opens that file by itself.
func (f *tailFiler) Open(info types.SegmentInfo) (types.SegmentReader, error) {
	if info.IndexStart == 0 {
		return f.SegmentFiler.RecoverTail(info)
	}
	return f.SegmentFiler.Open(info)
}

// copyTo makes a log with the same entries and numbers.
func (s *store) copyTo(folder string) (err error) {
	if err := disk.RemoveAll(folder); err != nil {
		return err
	}
	if err := disk.Mkdir(folder, 0o750); err != nil {
		return err
	}
	to := &store{files: s.files, segment: s.segment, details: s.details}
	if _, err := to.openFolder(folder); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Close()) }()
	for _, key := range []string{"CurrentTerm", "LastVoteTerm", "LastVoteCand"} { // raft's
		value, err := s.log.Get([]byte(key))
		if err == nil && value != nil {
			err = to.log.Set([]byte(key), value)
		}
		if err != nil {
			return err
		}
	}
	first, err1 := s.log.FirstIndex()
	last, err2 := s.log.LastIndex()
	if err := errors.Join(err1, err2); err != nil || first == 0 {
		return err
	}
	const batch = 256
	for i := first; i <= last; i += batch {
		var entries []*raft.Log
		for j := i; j < i+batch && j <= last; j++ {
			entry := &raft.Log{}
			if err := s.log.GetLog(j, entry); err != nil {
				return err
			}
			entries = append(entries, entry)
		}
		if err := to.log.StoreLogs(entries); err != nil {
			return err
		}
	}
	return nil
}

// Close closes the log and its metadata.
func (s *store) Close() error {
	if s.log == nil {
		return nil
	}
	return s.log.Close()
}

// StoreLogs appends entries, or replaces those from the first one's index on that a failed write has left.
func (s *store) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 0 {
		return nil
	}
	broken := s.failed.Load() != nil // raft writes from one goroutine
	var err error
	if broken {
		err = s.reopen(entries[0].Index)
	}
	if err == nil {
		err = s.append(entries)
	}
	switch {
	case err != nil:
		s.failed.Store(&err)
		if !broken {
			s.logger.Error("cannot write the coordinator's log; retrying", "err", err)
		}
	case broken:
		s.failed.Store(nil)
		s.logger.Info("the coordinator's log can be written again")
	}
	return err
}

func (s *store) append(entries []*raft.Log) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.StoreLogs(entries)
}

// reopen opens the log again, without the entries from next on.
func (s *store) reopen(next uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.Close(); err != nil {
		s.logger.Warn("close the coordinator's log", "err", err)
	}
	if err := s.open(); err != nil {
		return err
	}
	last, err := s.log.LastIndex()
	if err != nil || last < next {
		return err
	}
	return s.log.DeleteRange(next, last)
}

// DeleteRange drops the oldest or the newest entries. For the newest, raft-wal closes their file with an index. It remembers that index even if it
// could not be written, and a second attempt would record it, so the log is opened again first.
func (s *store) DeleteRange(first, last uint64) error {
	oldest, err := s.FirstIndex()
	if err != nil {
		return err
	}
	newest := oldest > 0 && first > oldest // raft drops a range at one end
	if newest && s.failed.Load() != nil {
		return s.reopen(first)
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if err = s.log.DeleteRange(first, last); err != nil && newest {
		s.failed.Store(&err)
	}
	return err
}

// The rest is the log's.

func (s *store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

func (s *store) IsMonotonic() bool { return s.log.IsMonotonic() }

func (s *store) FirstIndex() (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.FirstIndex()
}

func (s *store) LastIndex() (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.LastIndex()
}

func (s *store) GetLog(index uint64, entry *raft.Log) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.GetLog(index, entry)
}

func (s *store) Set(key, value []byte) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.Set(key, value)
}

func (s *store) Get(key []byte) ([]byte, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.Get(key)
}

func (s *store) SetUint64(key []byte, value uint64) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.SetUint64(key, value)
}

func (s *store) GetUint64(key []byte) (uint64, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.GetUint64(key)
}
