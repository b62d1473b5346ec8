// Package testline is a proxy between a test's clients and its server. It can break, freeze and throttle their connections.
package testline

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// room is what the kernel keeps of a connection that is slow or stands still, so that who sends notices.
const room = 16 << 10

// Line passes connections on. It ends with the test.
type Line struct {
	Address string // for clients

	to     []string
	listen net.Listener
	all    sync.WaitGroup
	came   atomic.Int64
	frozen atomic.Bool
	ended  chan struct{}

	mu      sync.Mutex
	cut     bool // no connection is taken
	open    []net.Conn
	in, out int // bytes a second to clients and from them; 0: as fast as it goes
}

// New returns a line to the first of some addresses at which a server takes a connection.
func New(t testing.TB, to ...string) *Line {
	t.Helper()
	listen, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &Line{Address: listen.Addr().String(), to: to, listen: listen, ended: make(chan struct{})}
	l.all.Go(l.serve)
	t.Cleanup(func() {
		close(l.ended)
		_ = listen.Close() // serve ends by it
		l.mu.Lock()
		l.cut = true
		l.mu.Unlock()
		l.Break()
		l.all.Wait()
	})
	return l
}

// Slow lets new connections carry so many bytes a second to clients and from them; 0: as many as come.
func (l *Line) Slow(in, out int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.in, l.out = in, out
}

// Came is how many connections have come.
func (l *Line) Came() int { return int(l.came.Load()) }

// Freeze carries nothing any more over connections that stay open, as a host that stands still.
func (l *Line) Freeze() {
	l.frozen.Store(true)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.open {
		_ = c.(*net.TCPConn).SetReadBuffer(room)
	}
}

// Break ends all connections. New ones go through.
func (l *Line) Break() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.open {
		_ = c.Close()
	}
	l.open = nil
}

func (l *Line) serve() {
	for {
		client, err := l.listen.Accept()
		if err != nil {
			return
		}
		l.all.Go(func() { l.forward(client) })
	}
}

func (l *Line) forward(client net.Conn) {
	defer client.Close()
	l.came.Add(1)
	var server net.Conn
	for _, address := range l.to {
		var err error
		if server, err = net.Dial("tcp", address); err == nil {
			break
		}
	}
	if server == nil {
		return
	}
	defer server.Close()
	l.mu.Lock()
	cut, in, out := l.cut, l.in, l.out
	if !cut {
		l.open = append(l.open, client, server)
	}
	l.mu.Unlock()
	if cut {
		return
	}
	var both sync.WaitGroup
	both.Go(func() { l.copy(client, server, in) })
	both.Go(func() { l.copy(server, client, out) })
	both.Wait()
}

// copy carries one direction until either side ends; then both do.
func (l *Line) copy(to, from net.Conn, rate int) {
	defer to.Close()
	defer from.Close()
	if rate > 0 {
		_ = from.(*net.TCPConn).SetReadBuffer(room)
		_ = to.(*net.TCPConn).SetWriteBuffer(room)
	}
	buffer := make([]byte, room)
	free := time.Now() // when all is carried that came
	for {
		n, err := from.Read(buffer)
		if l.frozen.Load() {
			<-l.ended
			return
		}
		if _, e := to.Write(buffer[:n]); err != nil || e != nil {
			return
		}
		if rate == 0 {
			continue
		}
		if now := time.Now(); free.Before(now) {
			free = now
		}
		free = free.Add(time.Duration(n) * time.Second / time.Duration(rate))
		select {
		case <-time.After(time.Until(free)):
		case <-l.ended:
			return
		}
	}
}
