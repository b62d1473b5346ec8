package raftlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"pupil/coordinator/cluster"
)

// ErrLocked says that another process, or another Log of this one, has the folder open.
var ErrLocked = errors.New("the folder is in use by another coordinator")

// ErrClosed says that the log was closed.
var ErrClosed = errors.New("the log is closed")

// Options change how a log is kept. The zero value is right for a group of one.
type Options struct {
	Group             *Group           // nil: a group of one, which nobody else can reach
	Logger            *slog.Logger     // of raft's own messages, at debug level; default: none
	Now               func() time.Time // the time of a command; default time.Now
	SnapshotThreshold uint64           // commands after which the log is replaced by a snapshot; default 4096
}

// Log is a durable state. Its methods may be called from several goroutines.
type Log struct {
	raft  *raft.Raft
	id    raft.ServerID
	fsm   *fsm
	now   func() time.Time
	terms terms
	isNew bool
	ended chan struct{} // closed once raft has shut down

	store     *store
	transport raft.Transport
	silence   silence

	closers []closer // in the order of their opening
}

type closer struct {
	what  string
	close func() error
}

const (
	aloneTimeout  = 50 * time.Millisecond // of elections; short, since one node has nobody to wait for
	nodeID        = "coordinator"         // of a group of one
	segmentSize   = 4 << 20               // bytes; a segment takes its room on disk at once
	keptSnapshots = 2
)

// Open opens the log in a folder, or begins one there. ctx bounds the opening only. Alone it is ready then; in a group
// it begins to look for the others, see AwaitLeadership.
func Open(ctx context.Context, dir string, o Options) (_ *Log, err error) {
	l := &Log{fsm: newFSM(), now: o.Now, id: nodeID}
	if l.now == nil {
		l.now = time.Now
	}
	if o.Group != nil {
		if err := o.Group.Validate(); err != nil {
			return nil, err
		}
		l.id = raft.ServerID(o.Group.ID)
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("open the coordinator's log in %s: %w", dir, err), l.close())
		}
	}()
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	// First of all the lock: the log's own would wait for the other process without end.
	unlock, err := lock(filepath.Join(dir, "lock"))
	if err != nil {
		return nil, err
	}
	l.defers("lock", unlock)
	if err := l.start(dir, o); err != nil {
		return nil, err
	}
	if o.Group != nil {
		return l, nil
	}
	_, err = l.AwaitLeadership(ctx)
	return l, err
}

func (l *Log) defers(what string, close func() error) {
	l.closers = append(l.closers, closer{what, close})
}

// start opens the stores and starts raft.
func (l *Log) start(dir string, o Options) error {
	logger := newLogger(o.Logger)
	logs, snapshots, err := l.stores(dir, o.Logger)
	if err != nil {
		return err
	}
	if err := checkHistory(snapshots, logs, o.Group == nil || len(o.Group.Peers) == 1); err != nil {
		return err
	}
	last, err := logs.LastIndex()
	if err != nil {
		return err
	}
	metas, err := snapshots.List()
	if err != nil {
		return err
	}
	l.isNew = last <= 1 && len(metas) == 0
	transport, err := o.Group.transport(logger)
	if err != nil {
		return err
	}
	l.defers("transport", transport.Close)
	l.transport = transport

	notify := make(chan bool)
	c := l.config(o, logger, notify)
	if last == 0 && len(metas) == 0 && !o.Group.hasBegun(transport) {
		if err := bootstrap(c, logs, snapshots, transport, o.Group.begin(transport)); err != nil {
			return err
		}
	}
	// The configuration in the log has the addresses of the first start. Those that Group gives come first, and a
	// node knows itself by its id.
	l.raft, err = raft.NewRaft(c, l.fsm, logs, logs, snapshots, transport)
	if err != nil {
		return err
	}
	l.raft.RegisterObserver(raft.NewObserver(nil, false, l.silence.observe))
	l.ended = make(chan struct{})
	watching := make(chan struct{})
	go func() {
		defer close(watching)
		l.terms.watch(notify, l.ended)
	}()
	l.defers("raft", func() error {
		err := l.raft.Shutdown().Error()
		close(l.ended)
		<-watching
		return err
	})
	return nil
}

// stores opens what is in a folder.
func (l *Log) stores(dir string, logger *slog.Logger) (*store, raft.SnapshotStore, error) {
	logs, err := openStore(filepath.Join(dir, "wal"), systemFiles(), segmentSize, logger)
	if err != nil {
		return nil, nil, err
	}
	l.defers("log", logs.Close)
	l.store = logs
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, keptSnapshots, newLogger(logger))
	return logs, snapshots, err
}

func (l *Log) config(o Options, logger hclog.Logger, notify chan<- bool) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = l.id
	c.Logger = logger
	c.NotifyCh = notify
	c.BatchApplyCh = true      // so that the commands of ApplyAll share their writes
	c.ShutdownOnRemove = false // the notice of a lost leadership would be a matter of luck
	timeout := o.Group.timeout()
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = timeout, timeout, timeout
	c.SnapshotThreshold, c.SnapshotInterval = 4096, 30*time.Second
	if o.SnapshotThreshold > 0 {
		c.SnapshotThreshold = o.SnapshotThreshold
	}
	c.TrailingLogs = 2 * c.SnapshotThreshold // back to the snapshot before, should the newest be damaged
	return c
}

// bootstrap makes the group in a new folder, when servers are given.
func bootstrap(c *raft.Config, logs *store, snapshots raft.SnapshotStore, t raft.Transport, servers []raft.Server) error {
	if len(servers) == 0 {
		return nil
	}
	// A process that was killed in here may have left a term without a log, which raft takes for a group to join.
	if err := logs.SetUint64([]byte("CurrentTerm"), 0); err != nil {
		return err
	}
	return raft.BootstrapCluster(c, logs, logs, snapshots, t, raft.Configuration{Servers: servers})
}

// Apply makes a command durable and applies it; only the leader can (ErrNotLeader). The error of a refused command is cluster's; the state is then as
// before. ctx is looked at first: a command that was handed to the log is waited for.
func (l *Log) Apply(ctx context.Context, c cluster.Command) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	return l.ApplyAll([]cluster.Command{c})[0]
}

// ApplyAll is Apply for several commands, in their order, and returns the error of each. It flushes the disk once for dozens of them.
func (l *Log) ApplyAll(commands []cluster.Command) []error {
	errs, futures := make([]error, len(commands)), make([]raft.ApplyFuture, len(commands))
	for i, c := range commands {
		var data []byte
		if l.raft.State() == raft.Shutdown { // its queue would still take the command
			errs[i] = ErrClosed
		} else if data, errs[i] = cluster.EncodeCommand(l.now(), c); errs[i] == nil {
			futures[i] = l.raft.Apply(data, 0)
		}
	}
	for i, f := range futures {
		if f == nil {
			continue
		}
		if err := l.result(f); err != nil {
			errs[i] = translate("write to the coordinator's log", err)
		} else {
			errs[i], _ = f.Response().(error)
		}
	}
	return errs
}

// result waits for raft's answer to a request. Raft never answers the requests that are still in its queues when it shuts down, so the goroutine that
// waits for such an answer is abandoned.
func (l *Log) result(f raft.Future) error {
	answered := make(chan error, 1)
	go func() { answered <- f.Error() }()
	select {
	case err := <-answered:
		return err
	case <-l.ended:
		return raft.ErrRaftShutdown
	}
}

// State returns a copy of the state.
func (l *Log) State() *cluster.State { return l.fsm.clone() }

// Tokens are those of the state. The slice is never changed.
func (l *Log) Tokens() []cluster.Token {
	l.fsm.mu.Lock()
	defer l.fsm.mu.Unlock()
	return l.fsm.state.Tokens
}

// Removed are the tokens that were removed of late. The slice is never changed.
func (l *Log) Removed() []cluster.RemovedToken {
	l.fsm.mu.Lock()
	defer l.fsm.mu.Unlock()
	return l.fsm.state.Removed
}

// Trouble says why the log cannot be written at the moment, as when its disk is full; nil: it can, as far as is known.
func (l *Log) Trouble() error {
	if err := l.store.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// IsNew says whether the folder had nothing but the beginning of a group, at most, when it was opened.
func (l *Log) IsNew() bool { return l.isNew }

// Compact replaces the log by a snapshot now. Otherwise that happens from time to time, see Options.
func (l *Log) Compact() error {
	if err := l.raft.Snapshot().Error(); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return fmt.Errorf("compact the coordinator's log: %w", err)
	}
	return nil
}

// Close ends the log and frees the folder. Commands under way fail with ErrClosed. To close again changes nothing.
func (l *Log) Close() error { return l.close() }

func (l *Log) close() error {
	var errs []error
	for len(l.closers) > 0 {
		last := l.closers[len(l.closers)-1]
		l.closers = l.closers[:len(l.closers)-1]
		if err := last.close(); err != nil {
			errs = append(errs, fmt.Errorf("close the %s: %w", last.what, err))
		}
	}
	return errors.Join(errs...)
}

// newLogger passes raft's messages on at debug level.
func newLogger(to *slog.Logger) hclog.Logger {
	if to == nil || !to.Enabled(context.Background(), slog.LevelDebug) {
		return hclog.NewNullLogger()
	}
	return hclog.New(&hclog.LoggerOptions{Name: "raft", Level: hclog.Debug, DisableTime: true, Output: lineWriter{to}})
}

// lineWriter logs each line that is written to it.
type lineWriter struct{ to *slog.Logger }

var _ io.Writer = lineWriter{}
