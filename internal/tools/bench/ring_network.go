package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"

	"pupil/internal/ops/netns"
)

// world is where the processes are: on this machine, or each on a host of its own, behind a link.
type world struct {
	network *netns.Network // nil: this machine
	hosts   []*netns.Host
}

// newWorld makes hosts whose links carry 1 Gbit/s in each direction. A queue of 50 ms is a usual switch's; the burst is as long as the
// largest piece that the kernel hands on.
func newWorld(hosts int) (w world, err error) {
	if os.Geteuid() != 0 {
		return w, errors.New("network namespaces need root; or choose others with --only loopback")
	}
	for _, tool := range []string{"ip", "tc"} {
		if _, err := exec.LookPath(tool); err != nil {
			return w, fmt.Errorf("network namespaces need %s: install iproute2, or choose others with --only loopback", tool)
		}
	}
	if w.network, err = netns.Open("pupil-ring-"); err != nil {
		return w, err
	}
	for range hosts {
		h, err := w.network.Host()
		if err == nil {
			err = h.Limit("rate", "1gbit", "burst", "128kb", "latency", "50ms")
		}
		if err != nil {
			w.network.Close()
			return w, err
		}
		w.hosts = append(w.hosts, h)
	}
	return w, nil
}

// on is the command line that runs a program on a host.
func (w world) on(host int, argv []string) []string {
	if w.network == nil {
		return argv
	}
	return w.hosts[host].Command(argv)
}

func (w world) address(host int) string {
	if w.network == nil {
		return "127.0.0.1"
	}
	return w.hosts[host].Address
}

func (w world) device() string {
	if w.network == nil {
		return "lo"
	}
	return netns.Device
}
