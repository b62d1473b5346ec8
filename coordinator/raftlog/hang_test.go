package raftlog_test

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"pupil/coordinator/raftlog"
	"pupil/internal/tools/testlimit"
)

func TestMain(m *testing.M) { os.Exit(testlimit.Main(m)) }

// listening lets a test answer raft's requests in a node's place.
type listening struct{ net.Listener }

func (listening) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

// TestSlowRefusals plays a follower that refuses entries while more are waiting. The leader must keep sending to it, and must be able to close.
func TestSlowRefusals(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	leader, _ := g.leader()
	slow := g.nodes[slices.IndexFunc(g.nodes, func(n *node) bool { return n != leader })]
	g.down(slow)
	g.listen(slow, slow.peer.Address)
	follower := raft.NewNetworkTransport(listening{slow.network}, 1, testlimit.Wait, io.Discard)
	defer follower.Close()
	follower.SetHeartbeatHandler(func(rpc raft.RPC) { rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil) })

	for round := range 60 {
		rpc := testlimit.Receive(t, follower.Consumer(), "the leader to send entries")
		request, ok := rpc.Command.(*raft.AppendEntriesRequest)
		if !ok { // a busy machine may cause an election
			rpc.Respond(nil, errors.ErrUnsupported)
			continue
		}
		for range 2 {
			g.leader() // appends a barrier to the log
		}
		rpc.Respond(&raft.AppendEntriesResponse{Success: round%3 != 0, LastLog: request.PrevLogEntry, NoRetryBackoff: true}, nil)
	}
}

func TestCloseEndsCalls(t *testing.T) {
	t.Parallel()
	for range 5 {
		l := open(t, t.TempDir(), raftlog.Options{})
		var began sync.WaitGroup
		ended := make(chan error, 32)
		for range cap(ended) {
			began.Add(1)
			go func() {
				err := l.Verify()
				for began.Done(); err == nil; {
					err = l.Verify()
				}
				ended <- err
			}()
		}
		began.Wait()
		closed(t, l)
		for range cap(ended) {
			if err := testlimit.Receive(t, ended, "a call to end"); !errors.Is(err, raftlog.ErrClosed) && !errors.Is(err, raftlog.ErrNotLeader) {
				t.Errorf("error %v, want %v", err, raftlog.ErrClosed)
			}
		}
	}
}
