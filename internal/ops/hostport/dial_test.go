package hostport_test

import (
	"context"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"pupil/internal/ops/hostport"
	"pupil/internal/tools/testlimit"
)

// names is a resolver that knows each name by the same IPv4 addresses.
func names(t *testing.T, addresses ...[4]byte) *net.Resolver {
	t.Helper()
	socket, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for buffer := make([]byte, 4096); ; {
			n, from, err := socket.ReadFrom(buffer)
			if err != nil {
				return // it is closed
			}
			var m dnsmessage.Message
			if m.Unpack(buffer[:n]) != nil {
				continue
			}
			q := m.Questions[0]
			m = dnsmessage.Message{ID: m.ID, Response: true, Authoritative: true, Questions: m.Questions}
			for _, a := range addresses {
				if q.Type == dnsmessage.TypeA {
					m.Answers = append(m.Answers, dnsmessage.Resource{
						Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class}, Body: &dnsmessage.AResource{A: a},
					})
				}
			}
			if answer, err := m.Pack(); err == nil {
				_, _ = socket.WriteTo(answer, from) // who asks asks again
			}
		}
	}()
	t.Cleanup(func() { socket.Close(); <-done })
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", socket.LocalAddr().String())
	}}
}

// dead takes no connection at an address, and refuses none, as a host that is off.
func dead(t *testing.T, ip [4]byte, port int) {
	t.Helper()
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Close(fd) })
	at := &syscall.SockaddrInet4{Port: port, Addr: ip}
	if err := syscall.Bind(fd, at); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Listen(fd, 0); err != nil {
		t.Fatal(err)
	}
	for d := (net.Dialer{Timeout: 50 * time.Millisecond}); ; { // until its queue is full
		c, err := d.Dial("tcp", (&net.TCPAddr{IP: ip[:], Port: port}).String())
		if err != nil {
			return
		}
		t.Cleanup(func() { _ = c.Close() })
	}
}

// TestDeadAddress: of a host's two addresses the one that is dead, and comes first, does not use the time up.
func TestDeadAddress(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	port := l.Addr().(*net.TCPAddr).Port
	dead(t, [4]byte{127, 0, 0, 2}, port)
	_, service, _ := net.SplitHostPort(l.Addr().String())
	d := hostport.Dialer{Timeout: time.Hour, Resolver: names(t, [4]byte{127, 0, 0, 2}, [4]byte{127, 0, 0, 1})}
	ended := make(chan error, 1)
	go func() {
		c, err := d.Dial("tcp", "broker.example:"+service)
		if err == nil {
			err = c.Close()
		}
		ended <- err
	}()
	if err := testlimit.Receive(t, ended, "a connection to the address that lives"); err != nil {
		t.Error(err)
	}
	d.Timeout, d.Resolver = 100*time.Millisecond, names(t, [4]byte{127, 0, 0, 2}, [4]byte{127, 0, 0, 2})
	if c, err := d.Dial("tcp", "broker.example:"+service); err == nil {
		t.Errorf("connected to %s, where nobody takes connections", c.RemoteAddr())
	}
}
