package raftlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// Members are the coordinators of the group, as this one knows them.
func (l *Log) Members() ([]Peer, error) {
	servers, err := l.servers()
	var all []Peer
	for _, s := range servers {
		all = append(all, Peer{ID: string(s.ID), Address: string(s.Address), Joining: s.Suffrage != raft.Voter})
	}
	return all, err
}

func (l *Log) servers() ([]raft.Server, error) {
	f := l.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return nil, translate("read the group's members", err)
	}
	return f.Configuration().Servers, nil
}

const (
	joinTime = 10 * time.Second       // that a coordinator may be silent before it is not taken in
	askTime  = 500 * time.Millisecond // for one answer
	askPause = 50 * time.Millisecond
)

// AddMember takes a coordinator into the group, or changes the address of one. Only the leader can. The coordinator must answer at its address: one
// that does not would count among those of which most must be there, and end a small group for good. It has no voice before it has the whole log.
func (l *Log) AddMember(ctx context.Context, p Peer) error {
	members, err := l.Members()
	if err != nil {
		return err
	}
	known := false
	for _, m := range members {
		if m.ID == p.ID && m.Address == p.Address && !m.Joining {
			return nil
		}
		known = known || m.ID == p.ID
		if m.ID != p.ID && m.Address == p.Address {
			return fmt.Errorf("add coordinator %s: %s has the address %s", p.ID, m.ID, p.Address)
		}
	}
	if !known && len(members) >= MaxPeers {
		return fmt.Errorf("add coordinator %s: there are already %d, which is the maximum", p.ID, len(members))
	}
	server := raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Address)}
	if server.ID == l.id { // it need not ask itself
		return l.vote(ctx, server)
	}
	if err := l.Reach(ctx, p); err != nil {
		return fmt.Errorf("add coordinator %s: %w", p.ID, err)
	}
	if !known {
		f := l.raft.AddNonvoter(server.ID, server.Address, 0, wait(ctx))
		if err := l.result(f); err != nil {
			return translate("add coordinator "+p.ID, err)
		}
		if _, err := l.await(ctx, server, f.Index()); err != nil {
			err = fmt.Errorf("add coordinator %s: it does not catch up, so it was removed again: %w", p.ID, err)
			return errors.Join(err, l.result(l.raft.RemoveServer(server.ID, 0, joinTime)))
		}
	}
	return l.vote(ctx, server)
}

// Reach waits for a while until a coordinator answers the leader.
func (l *Log) Reach(ctx context.Context, p Peer) error {
	if _, err := l.await(ctx, raft.Server{ID: raft.ServerID(p.ID), Address: raft.ServerAddress(p.Address)}, 0); err != nil {
		return fmt.Errorf("it does not answer at %s, and nothing was changed (%w); open that port to the other coordinators, or if it is not running, "+
			"start it first: coordinator serve --id %s --join", p.Address, err, p.ID)
	}
	return nil
}

func (l *Log) vote(ctx context.Context, s raft.Server) error {
	if err := l.result(l.raft.AddVoter(s.ID, s.Address, 0, wait(ctx))); err != nil {
		return translate("add coordinator "+string(s.ID), err)
	}
	return nil
}

// await asks a coordinator until its log has an index, which it returns.
func (l *Log) await(ctx context.Context, s raft.Server, index uint64) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, joinTime)
	defer cancel()
	for {
		last, err := l.ask(ctx, s)
		if err == nil && last >= index {
			return last, nil
		}
		select {
		case <-time.After(askPause):
		case <-ctx.Done():
			if err == nil {
				err = fmt.Errorf("its log ends at %d, and this one's at %d", last, index)
			}
			return 0, err
		}
	}
}

// ask sends a heartbeat, as the leader does all the time, and returns the index at which the other's log ends.
func (l *Log) ask(ctx context.Context, s raft.Server) (uint64, error) {
	if !l.Leads() {
		return 0, ErrNotLeader
	}
	type answer struct {
		raft.AppendEntriesResponse
		err error
	}
	heard := make(chan answer, 1)
	go func() { // ends with the transport's own timeout, at the latest
		var a answer
		a.err = l.transport.AppendEntries(s.ID, s.Address, &raft.AppendEntriesRequest{
			ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(l.id), Addr: l.transport.EncodePeer(l.id, l.transport.LocalAddr()),
			Term: l.raft.CurrentTerm(),
		}, &a.AppendEntriesResponse)
		heard <- a
	}()
	select {
	case a := <-heard:
		return a.LastLog, a.err
	case <-time.After(askTime):
		return 0, fmt.Errorf("no answer within %s", askTime)
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

// HandOver lets another coordinator lead, one that answers and has the most of the log; a group of one keeps its leader. It returns when that one
// has begun.
func (l *Log) HandOver() error {
	if !l.Leads() {
		return nil
	}
	servers, err := l.servers()
	if err != nil {
		return err
	}
	type answer struct {
		raft.Server
		last uint64
		err  error
	}
	heard, asked := make(chan answer, len(servers)), 0
	for _, s := range servers {
		if s.ID != l.id && s.Suffrage == raft.Voter {
			asked++
			go func() {
				last, err := l.ask(context.Background(), s)
				heard <- answer{s, last, err}
			}()
		}
	}
	var best answer
	for range asked {
		if a := <-heard; a.err == nil && (best.ID == "" || a.last > best.last) {
			best = a
		}
	}
	switch {
	case asked == 0:
		return nil
	case best.ID == "":
		return errors.New("transfer the leadership: no other coordinator answers")
	}
	if err := l.result(l.raft.LeadershipTransferToServer(best.ID, best.Address)); err != nil {
		return translate("transfer the leadership", err)
	}
	return nil
}

// RemoveMember takes a coordinator out of the group. Only the leader can; when it removes itself, another one leads
// afterwards. What was removed does not take part any more, and its process may be ended.
func (l *Log) RemoveMember(ctx context.Context, id string) error {
	members, err := l.Members()
	if err != nil {
		return err
	}
	found := false
	for _, m := range members {
		found = found || m.ID == id
	}
	switch {
	case !found:
		return fmt.Errorf("remove coordinator %s: the group has only %s", id, ids(members))
	case len(members) == 1:
		return fmt.Errorf("remove coordinator %s: it is the last one", id)
	}
	if err := l.result(l.raft.RemoveServer(raft.ServerID(id), 0, wait(ctx))); err != nil {
		return translate("remove coordinator "+id, err)
	}
	return nil
}

// wait is the time that ctx leaves; 0: any.
func wait(ctx context.Context) time.Duration {
	if at, ok := ctx.Deadline(); ok {
		return max(time.Millisecond, time.Until(at))
	}
	return 0
}
