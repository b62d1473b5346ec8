package raftlog

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// ErrNotLeader says that another coordinator leads, or none. A command may have been applied all the same when the
// leadership was lost meanwhile: its error says so.
var ErrNotLeader = errors.New("this coordinator does not lead")

// translate puts raft's errors into ours.
func translate(what string, err error) error {
	switch {
	case errors.Is(err, raft.ErrRaftShutdown):
		return ErrClosed
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost),
		errors.Is(err, raft.ErrLeadershipTransferInProgress), errors.Is(err, raft.ErrAbortedByRestore):
		return fmt.Errorf("%s: %w (%w)", what, ErrNotLeader, err)
	}
	return fmt.Errorf("%s: %w", what, err)
}

// terms reports the times in which this node leads.
type terms struct {
	mu      sync.Mutex
	lost    chan struct{} // closed at the term's end; nil: it does not lead
	changed chan struct{} // closed at the next change; nil: nobody waits
}

// watch follows raft's notices until ended is closed.
func (t *terms) watch(notify <-chan bool, ended <-chan struct{}) {
	for {
		select {
		case leads := <-notify:
			t.set(leads)
		case <-ended:
			t.set(false)
			return
		}
	}
}

func (t *terms) set(leads bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.lost != nil {
		close(t.lost)
		t.lost = nil
	}
	if leads {
		t.lost = make(chan struct{})
	}
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}

func (t *terms) get() (lost, changed <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.changed == nil {
		t.changed = make(chan struct{})
	}
	return t.lost, t.changed
}

// AwaitLeadership waits until this coordinator leads and its state has all that was ever confirmed. lost is closed
// when it leads no more.
func (l *Log) AwaitLeadership(ctx context.Context) (lost <-chan struct{}, err error) {
	for {
		lost, changed := l.terms.get()
		if l.raft.State() == raft.Shutdown {
			return nil, ErrClosed
		}
		if lost != nil {
			err := l.result(l.raft.Barrier(0))
			switch {
			case err == nil:
				return lost, l.fsm.damage()
			case errors.Is(err, raft.ErrRaftShutdown):
				return nil, ErrClosed
			}
			// It has lost the leadership, or hands it over; the next change shows which. Should the handing over fail, it
			// leads on without a change.
			if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
				lost = nil
			}
		}
		var again <-chan time.Time
		if lost != nil {
			again = time.After(handOver)
		}
		select {
		case <-changed:
		case <-again:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// handOver is how long raft tries to hand the leadership over.
const handOver = 100 * time.Millisecond

// Leader returns the coordinator that leads, as far as this one knows, or false.
func (l *Log) Leader() (Peer, bool) {
	address, id := l.raft.LeaderWithID()
	return Peer{ID: string(id), Address: string(address)}, id != ""
}

// Leads says whether this coordinator leads, as far as it knows.
func (l *Log) Leads() bool {
	lost, _ := l.terms.get()
	return lost != nil
}

// CaughtUp reports whether this coordinator has received the present leader's log. After a restart, heartbeats name the leader seconds before that.
func (l *Log) CaughtUp() bool {
	if l.raft.CommitIndex() == 0 {
		return false
	}
	var newest raft.Log
	err := l.store.GetLog(l.raft.AppliedIndex(), &newest)
	return err != nil || newest.Term == l.Term() // a snapshot from the leader leaves no entry
}

// Term is the number of the elections so far, as this coordinator knows.
func (l *Log) Term() uint64 { return l.raft.CurrentTerm() }

// Verify asks most of the others whether this coordinator leads. Without an error it led after the call began.
func (l *Log) Verify() error {
	if l.raft.State() == raft.Shutdown { // which would take the question and not answer
		return ErrClosed
	}
	if err := l.result(l.raft.VerifyLeader()); err != nil {
		return translate("verify the leadership", err)
	}
	return nil
}
