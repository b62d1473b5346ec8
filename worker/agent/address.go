package agent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"pupil/internal/base/sleep"
)

// errMoved ends a session, so that the next one announces the worker's new address.
var errMoved = errors.New("this machine's address has changed")

// addressWatch notices when the machine loses an address that the worker uses. Another address on the line is no sign of that, since each broker may be
// reached through another interface.
type addressWatch struct {
	announced netip.Addr          // to the other workers; the zero value if the user has chosen it
	seen      map[netip.Addr]bool // addresses that the machine has had; some sandboxes list none
}

// check takes the machine's addresses and that of the line to the broker. It reports whether the line is dead, and whether the line has an address that
// should replace the announced one.
func (w *addressWatch) check(machine []netip.Addr, line netip.Addr) (dead, moved bool) {
	lost := func(a netip.Addr) bool {
		has := slices.Contains(machine, a)
		w.seen[a] = w.seen[a] || has
		return w.seen[a] && !has
	}
	dead = lost(line)
	return dead, lost(w.announced) && !dead
}

// watchAddress follows a change of the machine's address, for which TCP alone would wait minutes. The session lasts until the broker is reached again.
func (a *agent) watchAddress(ctx context.Context) {
	w := addressWatch{announced: a.announced, seen: map[netip.Addr]bool{}}
	for pause := time.Duration(0); sleep.For(ctx, pause) == nil; pause = time.Second {
		all, err := net.InterfaceAddrs()
		if err != nil {
			continue
		}
		var machine []netip.Addr
		for _, address := range all {
			if p, err := netip.ParsePrefix(address.String()); err == nil {
				machine = append(machine, p.Addr())
			}
		}
		line := ipOf(a.line.local())
		if dead, moved := w.check(machine, line); dead {
			a.line.cut()
		} else if moved && a.nc.IsConnected() {
			a.gone(fmt.Errorf("%w from %s to %s", errMoved, w.announced, line))
		}
	}
}

// ipOf returns the IP address of host:port, or the zero value for a name.
func ipOf(address string) netip.Addr {
	p, _ := netip.ParseAddrPort(address)
	return p.Addr().WithZone("")
}
