package raftlog

import (
	"archive/zip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/types"
)

// fullDisk is a file system with so many bytes left for what is written to the log's files; -1: enough.
type fullDisk struct {
	types.VFS
	left int
}

type diskFile struct {
	types.WritableFile
	disk *fullDisk
}

func (d *fullDisk) Create(dir, name string, size uint64) (types.WritableFile, error) {
	if d.left == 0 {
		return nil, syscall.ENOSPC
	}
	f, err := d.VFS.Create(dir, name, size)
	return diskFile{f, d}, err
}

func (d *fullDisk) OpenWriter(dir, name string) (types.WritableFile, error) {
	f, err := d.VFS.OpenWriter(dir, name)
	return diskFile{f, d}, err
}

// WriteAt writes what there is room for.
func (f diskFile) WriteAt(p []byte, at int64) (int, error) {
	if f.disk.left < 0 || len(p) <= f.disk.left {
		if f.disk.left > 0 {
			f.disk.left -= len(p)
		}
		return f.WritableFile.WriteAt(p, at)
	}
	n, err := f.WritableFile.WriteAt(p[:f.disk.left], at)
	f.disk.left = 0
	if err == nil {
		err = syscall.ENOSPC
	}
	return n, err
}

func entry(i uint64) *raft.Log {
	return &raft.Log{Index: i, Term: 1, Data: []byte(strings.Repeat(fmt.Sprint(i, " "), 20))}
}

// holds says whether a store has the entries 1 to last, and its numbers.
func holds(t *testing.T, s *store, last uint64) {
	t.Helper()
	if got, err := s.LastIndex(); err != nil || got != last {
		t.Fatalf("the last entry is %d (error %v), want %d", got, err, last)
	}
	for i := uint64(1); i <= last; i++ {
		var got raft.Log
		if err := s.GetLog(i, &got); err != nil || string(got.Data) != string(entry(i).Data) {
			t.Fatalf("entry %d is %q, error %v", i, got.Data, err)
		}
	}
	if term, err := s.GetUint64([]byte("CurrentTerm")); err != nil || term != 7 {
		t.Fatalf("the term is %d, error %v", term, err)
	}
}

// TestFullDisk fills the disk while any byte of a file's end is written. What was there before stays, and the log continues when there is room, in the same
// process and in the next one.
func TestFullDisk(t *testing.T) {
	const segment, first = 4 << 10, 1
	for room := 2 << 10; room < 6<<10; room += 61 {
		d := &fullDisk{systemFiles(), -1}
		folder := filepath.Join(t.TempDir(), "wal")
		start := func() *store {
			t.Helper()
			s, err := openStore(folder, d, segment, nil)
			if err != nil {
				t.Fatalf("with room for %d bytes: %v", room, err)
			}
			return s
		}
		s := start()
		if err := s.SetUint64([]byte("CurrentTerm"), 7); err != nil {
			t.Fatal(err)
		}
		d.left = room
		next := uint64(first)
		for ; s.StoreLog(entry(next)) == nil; next++ {
		}
		if err := s.StoreLog(entry(next)); err == nil { // the disk is still full
			t.Fatalf("with room for %d bytes, entry %d was written to a full disk", room, next)
		}
		if s.failed.Load() == nil {
			t.Error("the store does not say that it cannot write")
		}
		holds(t, s, next-1)
		d.left = -1
		if room%2 == 0 { // else the process continues
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = start()
		}
		for until := next + 40; next < until; next++ {
			if err := s.StoreLog(entry(next)); err != nil {
				t.Fatalf("with room for %d bytes, then for more: %v", room, err)
			}
		}
		holds(t, s, next-1)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = start()
		holds(t, s, next-1)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// A follower replaces the entries that its new leader lacks. Those before them can still be read after a restart.
func TestReopenAfterTruncation(t *testing.T) {
	folder, want := filepath.Join(t.TempDir(), "log"), []uint64{}
	for term := uint64(1); term <= 4; term++ {
		s, err := openStore(folder, systemFiles(), 1<<20, nil)
		if err != nil {
			t.Fatal(err)
		}
		for i, term := range want {
			var entry raft.Log
			if err := s.GetLog(uint64(i+1), &entry); err != nil || entry.Term != term {
				t.Fatalf("entry %d of %v has term %d: %v", i+1, want, entry.Term, err)
			}
		}
		if last := uint64(len(want)); last > 0 {
			err, want = s.DeleteRange(last-1, last), want[:last-2]
		}
		for range 5 {
			want = append(want, term)
			err = errors.Join(err, s.StoreLog(&raft.Log{Index: uint64(len(want)), Term: term}))
		}
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// The log in testdata was written with raft-wal 0.4.0: entries 1 to 8, of which 6 to 8 were dropped, and then 6 to 10. Its first file has no index.
func TestLogOfEarlierReleases(t *testing.T) {
	archive, err := zip.OpenReader("testdata/truncated-0.4.0.zip")
	must(t, err)
	defer archive.Close()
	folder := t.TempDir()
	must(t, os.CopyFS(folder, archive))
	for _, keep := range []uint64{10, 3, 4} { // also drops entries of the file without an index
		s, err := openStore(folder, systemFiles(), 4<<10, nil)
		must(t, err)
		last, err := s.LastIndex()
		must(t, err)
		holds(t, s, max(last, keep))
		must(t, s.DeleteRange(keep+1, last))
		must(t, s.StoreLog(entry(keep+1)))
		holds(t, s, keep+1)
		must(t, s.Close())
	}
}

// Dropping the newest entries writes to the disk, and raft tries it again when that fails.
func TestTruncationOnFullDisk(t *testing.T) {
	for _, room := range []int{0, 20} {
		d, folder := &fullDisk{systemFiles(), -1}, t.TempDir()
		s, err := openStore(folder, d, 4<<10, nil)
		must(t, err)
		must(t, s.SetUint64([]byte("CurrentTerm"), 7))
		for i := range uint64(8) {
			must(t, s.StoreLog(entry(i+1)))
		}
		d.left = room
		if err := s.DeleteRange(6, 8); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("with room for %d bytes: %v", room, err)
		}
		d.left = -1
		must(t, s.DeleteRange(6, 8))
		must(t, s.StoreLog(entry(6)))
		must(t, s.Close())
		s, err = openStore(folder, d, 4<<10, nil)
		must(t, err)
		holds(t, s, 6)
		must(t, s.Close())
	}
}
