package raftlog

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

type loopback struct{ net.Listener }

func (loopback) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// A heartbeat of a new term writes to the log, which is closed right after the transport.
func TestCloseWaitsForHeartbeats(t *testing.T) {
	open := func() transport {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		opened, err := (&Group{Stream: loopback{l}}).transport(hclog.NewNullLogger())
		must(t, err)
		return opened
	}
	leader, follower := open(), open()
	defer leader.Close()

	var handled atomic.Bool
	begun, closed := make(chan struct{}), make(chan struct{})
	follower.SetHeartbeatHandler(func(raft.RPC) {
		close(begun)
		select {
		case <-closed:
		case <-time.After(100 * time.Millisecond):
			handled.Store(true)
		}
	})
	heartbeat := &raft.AppendEntriesRequest{Addr: []byte(leader.LocalAddr()), Term: 2}
	go leader.AppendEntries("follower", follower.LocalAddr(), heartbeat, new(raft.AppendEntriesResponse))

	<-begun
	_ = follower.Close() // its listener is closed twice
	if close(closed); !handled.Load() {
		t.Error("Close returned while a heartbeat was being handled")
	}
}
