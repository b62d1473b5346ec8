package raftlog_test

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/raftlog"
	"pupil/internal/tools/testlimit"
)

// TestSilent: the leader knows who does not answer it, until that one is back.
func TestSilent(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	leader, _ := g.leader()
	other := g.nodes[0]
	if other == leader {
		other = g.nodes[1]
	}
	until := func(what, want string) {
		t.Helper()
		limit := testlimit.For(t, what)
		for {
			if n, _ := g.leader(); strings.Join(n.log.Silent(), ",") == want {
				return
			}
			select {
			case <-time.After(10 * time.Millisecond):
			case <-limit.Done():
				t.Fatal(context.Cause(limit))
			}
		}
	}
	g.down(other)
	until("the leader to miss "+other.peer.ID, other.peer.ID)
	g.up(other, g.peers)
	until("all to answer again", "")

	leader, _ = g.leader()
	if leader.log.MissHeartbeat("removed"); slices.Contains(leader.log.Silent(), "removed") {
		t.Error("a former member counts as silent")
	}
}

// TestLostFolders: two of three coordinators start with empty folders. They begin no new group, but get back what the third one knows.
func TestLostFolders(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	g.apply(join(1))
	limit := testlimit.For(t, "the third to know the worker")
	for len(g.nodes[2].log.State().Workers) == 0 {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-limit.Done():
			t.Fatal(context.Cause(limit))
		}
	}
	for _, n := range g.nodes[:2] {
		g.down(n)
		if err := os.RemoveAll(n.dir); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range g.nodes[:2] {
		g.up(n, g.peers)
	}
	g.apply(join(2))
	leader, _ := g.leader()
	if workers := leader.log.State().Workers; len(workers) != 2 {
		t.Errorf("the group knows %+v, want both workers", workers)
	}
}

// TestLostFolder: one of three coordinators has lost its folder for good. The others continue, and one with a new id takes its place, which then has
// everything.
func TestLostFolder(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	g.apply(join(1))
	lost := g.nodes[0]
	g.down(lost)
	if err := os.RemoveAll(lost.dir); err != nil {
		t.Fatal(err)
	}
	g.apply(join(2))
	fresh := g.node("c3", "127.0.0.1:0")
	g.up(fresh, nil)
	change := func(what string, f func(*raftlog.Log) error) {
		t.Helper()
		limit := testlimit.For(t, what)
		for {
			leader, _ := g.leader()
			err := f(leader.log)
			if err == nil {
				return
			}
			if limit.Err() != nil {
				t.Fatalf("%v: %v", context.Cause(limit), err)
			}
		}
	}
	change("the lost one to be taken out", func(l *raftlog.Log) error {
		if err := l.RemoveMember(t.Context(), lost.peer.ID); err != nil && !strings.Contains(err.Error(), "the group has only") {
			return err
		}
		return nil
	})
	change("the new one to be taken in", func(l *raftlog.Log) error { return l.AddMember(t.Context(), fresh.peer) })
	g.apply(join(3))
	limit := testlimit.For(t, "the new one to know everything")
	for len(fresh.log.State().Workers) != 3 {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-limit.Done():
			t.Fatalf("%v; it knows %+v", context.Cause(limit), fresh.log.State().Workers)
		}
	}
}
