package agent

import (
	"log/slog"
	"net/netip"
	"testing"
)

func TestSharedHost(t *testing.T) {
	for _, x := range []struct{ local, broker, want string }{
		{"127.0.0.1:5000", "tls://a.lan:4222", "a.lan"},
		{"10.0.0.2:5000", "tls://a.lan:4222", ""},
		{"127.0.0.1:5000", "tls://localhost:4222", ""},
		{"[::1]:5000", "tls://[::1]:4222", ""},
	} {
		if got := sharedHost(x.local, x.broker); got != x.want {
			t.Errorf("%+v: got %q", x, got)
		}
	}
}

func TestAddressChange(t *testing.T) {
	old, next, unlisted := ipOf("192.0.2.1:1"), ipOf("192.0.2.2:1"), ipOf("192.0.2.3:1")
	w := addressWatch{announced: old, seen: map[netip.Addr]bool{}}
	for i, x := range []struct {
		machine     []netip.Addr
		line        netip.Addr
		dead, moved bool
	}{
		{[]netip.Addr{old}, unlisted, false, false},
		{[]netip.Addr{old, next}, next, false, false}, // another broker, through another interface
		{nil, old, true, false},
		{[]netip.Addr{old}, old, false, false},
		{[]netip.Addr{next}, old, true, false},
		{[]netip.Addr{next}, next, false, true},
	} {
		if dead, moved := w.check(x.machine, x.line); dead != x.dead || moved != x.moved {
			t.Errorf("check %d: dead %t, moved %t", i, dead, moved)
		}
	}
	own, logger := ownServer{}, slog.New(slog.DiscardHandler)
	if err := own.listen("127.0.0.1:0", false, logger); err != nil {
		t.Fatal(err)
	}
	defer own.close(logger)
	if own.follow("127.0.0.1:1", logger); own.Server == nil {
		t.Error("the server was closed at the same address")
	}
	if own.follow("192.0.2.2:1", logger); own.Server != nil {
		t.Error("the server stays at the old address")
	}
}
