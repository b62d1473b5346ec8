package raftlog_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"

	"pupil/coordinator/cluster"
	"pupil/coordinator/raftlog"
	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

func open(t testing.TB, dir string, o raftlog.Options) *raftlog.Log {
	t.Helper()
	l, err := raftlog.Open(t.Context(), dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closed(t, l) })
	return l
}

func closed(t testing.TB, l *raftlog.Log) {
	t.Helper()
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

func apply(t testing.TB, l *raftlog.Log, c cluster.Command) {
	t.Helper()
	if err := l.Apply(context.Background(), c); err != nil {
		t.Fatalf("%+v: %v", c, err)
	}
}

func encode(t testing.TB, l *raftlog.Log) string {
	t.Helper()
	data, err := l.State().Encode()
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func submit(name string) cluster.Submit {
	return cluster.Submit{Run: name, Spec: &job.Spec{Name: name, Lanes: 2}, MinWorkers: 1, Restore: -1}
}

func join(i int) cluster.Join {
	return cluster.Join{Worker: fmt.Sprintf("w%03d", i), Session: "s", Host: "h", Threads: 1}
}

func TestReopen(t *testing.T) {
	dir := t.TempDir()
	at := time.Date(2024, 5, 6, 7, 8, 9, 10, time.UTC)
	l := open(t, dir, raftlog.Options{Now: func() time.Time { return at }})
	apply(t, l, submit("a"))
	for i := range 20 {
		apply(t, l, join(i))
	}
	err := l.Apply(t.Context(), submit("a"))
	if !errors.Is(err, cluster.ErrRefused) {
		t.Errorf("a second run of the same name: error %v", err)
	}
	want := encode(t, l)
	if s := l.State(); s.Sequence != 21 || !s.Runs[0].Submitted.Equal(at) {
		t.Errorf("state %+v", s)
	}
	closed(t, l)
	if err := l.Apply(context.Background(), join(1)); !errors.Is(err, raftlog.ErrClosed) {
		t.Errorf("apply after close: error %v", err)
	}

	for range 3 { // each start has another address
		l = open(t, dir, raftlog.Options{})
		if got := encode(t, l); got != want {
			t.Fatalf("after a restart the state is\n%s, want\n%s", got, want)
		}
		closed(t, l)
	}
}

func TestCompact(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir, raftlog.Options{SnapshotThreshold: 4})
	for i := range 50 {
		apply(t, l, join(i))
		if i%10 == 0 {
			if err := l.Compact(); err != nil {
				t.Fatal(err)
			}
		}
	}
	want := encode(t, l)
	closed(t, l)
	if snapshots, err := filepath.Glob(filepath.Join(dir, "snapshots", "*")); err != nil || len(snapshots) != 2 {
		t.Errorf("snapshots %q, %v; want the newest two", snapshots, err)
	}
	l = open(t, dir, raftlog.Options{})
	if got := encode(t, l); got != want {
		t.Errorf("after a restart the state is\n%s, want\n%s", got, want)
	}
	apply(t, l, join(77))
}

// TestDamagedSnapshot flips a byte of the newest one: the state comes from the one before and the log, or a sentence says why not.
func TestDamagedSnapshot(t *testing.T) {
	for _, c := range []struct {
		name      string
		threshold uint64 // of 20 commands between two snapshots
		fault     string
	}{
		{name: "the log reaches back", threshold: 16},
		{name: "it does not", threshold: 2, fault: "is damaged.*the log begins at.*restore the folder from a backup"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			l := open(t, dir, raftlog.Options{SnapshotThreshold: c.threshold})
			for i := range 40 {
				apply(t, l, join(i))
				if i%20 == 19 {
					if err := l.Compact(); err != nil {
						t.Fatal(err)
					}
				}
			}
			apply(t, l, join(40))
			want := encode(t, l)
			closed(t, l)
			snapshots, err := filepath.Glob(filepath.Join(dir, "snapshots", "*", "state.bin"))
			if err != nil || len(snapshots) != 2 {
				t.Fatalf("snapshots %q, %v", snapshots, err)
			}
			newest := slices.Max(snapshots) // named by term and index, here of as many digits
			data := testfile.Read(t, newest)
			data[len(data)/2] ^= 1
			testfile.Write(t, newest, data)
			l, err = raftlog.Open(t.Context(), dir, raftlog.Options{})
			if c.fault != "" {
				if err == nil || !regexp.MustCompile(c.fault).MatchString(strings.ReplaceAll(err.Error(), "\n", " ")) {
					t.Errorf("error %v; want one like %q", err, c.fault)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer closed(t, l)
			if got := encode(t, l); got != want {
				t.Errorf("the state is\n%s, want\n%s", got, want)
			}
		})
	}
}

func TestLocked(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir, raftlog.Options{})
	_, err := raftlog.Open(t.Context(), dir, raftlog.Options{})
	if !errors.Is(err, raftlog.ErrLocked) || !strings.Contains(err.Error(), fmt.Sprintf("process %d", os.Getpid())) {
		t.Errorf("opened twice: error %v", err)
	}
	closed(t, l)
	open(t, dir, raftlog.Options{})
}

func TestOpenFails(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	testfile.Write(t, file, nil)
	if _, err := raftlog.Open(t.Context(), file, raftlog.Options{}); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("open a file: error %v", err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("interrupted"))
	dir := t.TempDir()
	if _, err := raftlog.Open(ctx, dir, raftlog.Options{}); err == nil || !strings.Contains(err.Error(), "interrupted") {
		t.Errorf("open with a context that is done: error %v", err)
	}
	open(t, dir, raftlog.Options{}) // the first start that failed is no harm
}

// editLog changes the log of a folder that is not open.
func editLog(t *testing.T, dir string, edit func(*wal.WAL) error) {
	t.Helper()
	dir = filepath.Join(dir, "wal")
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	meta := &metadb.BoltMetaDB{}
	w, err := wal.Open(dir, wal.WithMetaStore(meta), wal.WithSegmentSize(4<<20))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(edit(w), w.Close(), meta.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestBrokenFirstStart begins where a process was killed between writing its first term and its first entry.
func TestBrokenFirstStart(t *testing.T) {
	dir := t.TempDir()
	editLog(t, dir, func(w *wal.WAL) error { return w.SetUint64([]byte("CurrentTerm"), 1) })
	apply(t, open(t, dir, raftlog.Options{}), join(1))
}

// TestNewerLog opens a log with a command that this version does not know.
func TestNewerLog(t *testing.T) {
	dir := t.TempDir()
	l := open(t, dir, raftlog.Options{})
	apply(t, l, join(1))
	closed(t, l)
	editLog(t, dir, func(w *wal.WAL) error {
		last, err := w.LastIndex()
		if err != nil {
			return err
		}
		var entry raft.Log
		if err := w.GetLog(last, &entry); err != nil {
			return err
		}
		data := []byte(`{"version":1,"at":"2024-05-06T07:08:09Z","kind":"dance","body":{}}`)
		return w.StoreLog(&raft.Log{Index: last + 1, Term: entry.Term, Type: raft.LogCommand, Data: data})
	})
	_, err := raftlog.Open(t.Context(), dir, raftlog.Options{})
	if err == nil || !strings.Contains(err.Error(), "written by a newer version") {
		t.Errorf("error %v", err)
	}
}

func TestConcurrentApply(t *testing.T) {
	l := open(t, t.TempDir(), raftlog.Options{})
	var wg sync.WaitGroup
	for i := range 32 {
		wg.Go(func() {
			if err := l.Apply(context.Background(), join(i)); err != nil {
				t.Error(err)
			}
			l.State()
		})
	}
	wg.Wait()
	if n := len(l.State().Workers); n != 32 {
		t.Errorf("%d workers", n)
	}
}

// TestLogger holds raft to the debug level.
func TestLogger(t *testing.T) {
	var out lockedBuffer
	quiet := slog.New(slog.NewTextHandler(&out, nil))
	closed(t, open(t, t.TempDir(), raftlog.Options{Logger: quiet}))
	if out.String() != "" {
		t.Errorf("at info level raft logs %s", out.String())
	}
	verbose := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}))
	closed(t, open(t, t.TempDir(), raftlog.Options{Logger: verbose}))
	if !strings.Contains(out.String(), "entering leader state") {
		t.Errorf("at debug level raft logs %s", out.String())
	}
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}
