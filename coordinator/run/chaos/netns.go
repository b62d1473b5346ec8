package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"

	"pupil/internal/ops/netns"
)

// network gives each process of a site a host of its own. This process reaches them, and no fault is between it and them.
type network struct {
	*netns.Network

	mu    sync.Mutex
	hosts []*host
}

// slowQdisc is slowRate for tc.
const slowQdisc = "32mbit"

// CheckNetns says what is missing for network namespaces on this machine.
func CheckNetns() error { return checkNetns(runtime.GOOS, os.Geteuid(), exec.LookPath) }

func checkNetns(system string, user int, look func(string) (string, error)) error {
	if system != "linux" {
		return fmt.Errorf("network namespaces require Linux, and this is %s", system)
	}
	if user != 0 {
		return errors.New("only root can create network namespaces; run as root, or omit --netns")
	}
	for _, x := range []struct{ program, from string }{{"ip", "iproute2"}, {"tc", "iproute2"}, {"nft", "nftables"}} {
		if _, err := look(x.program); err != nil {
			return fmt.Errorf("network namespaces require %s; install %s (a Debian package)", x.program, x.from)
		}
	}
	return nil
}

// openNetwork makes a network without hosts, which must be closed.
func openNetwork() (*network, error) {
	if err := CheckNetns(); err != nil {
		return nil, err
	}
	n, err := netns.Open("pupil-chaos-")
	if err != nil {
		return nil, err
	}
	return &network{Network: n}, nil
}

// host adds a host.
func (n *network) host() (*host, error) {
	h, err := n.Host()
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.hosts = append(n.hosts, &host{Host: h, own: n.Own})
	return n.hosts[len(n.hosts)-1], nil
}

// part lets no packet go between the hosts given and the others; none: all are together again.
func (n *network) part(side []*host) error {
	n.mu.Lock()
	hosts := append([]*host(nil), n.hosts...)
	n.mu.Unlock()
	here := map[*host]bool{}
	for _, h := range side {
		here[h] = true
	}
	var errs []error
	for _, h := range hosts {
		var away []string
		for _, other := range hosts {
			if here[h] != here[other] {
				away = append(away, other.Address)
			}
		}
		errs = append(errs, h.parted(away))
	}
	return errors.Join(errs...)
}

// host is one whose packets can be lost.
type host struct {
	*netns.Host
	own string // address of this process

	mu          sync.Mutex
	now         condition
	partitioned []string // addresses that it is parted from
}

// set implements link.
func (h *host) set(c condition) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	slow := h.now.slow
	h.now = c
	if slow != c.slow {
		var bucket []string
		if c.slow {
			bucket = []string{"rate", slowQdisc, "burst", "64kb", "latency", "200ms"}
		}
		if err := h.Limit(bucket...); err != nil {
			return err
		}
	}
	return h.filter()
}

func (h *host) parted(away []string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.partitioned = away
	return h.filter()
}

// filter tells the kernel which packets the host loses.
func (h *host) filter() error {
	argv := h.Command([]string{"nft", "-f", "-"})
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdin = strings.NewReader(h.rules())
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("nft on %s: %w: %s", h.Address, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// rules are those of nft: the table as it shall be, in place of the one that is there.
func (h *host) rules() string {
	var b strings.Builder
	b.WriteString("table inet pupil\ndelete table inet pupil\ntable inet pupil {\n")
	for _, x := range []struct{ chain, hook, device, address string }{
		{"in", "input", "iifname", "saddr"}, {"out", "output", "oifname", "daddr"},
	} {
		fmt.Fprintf(&b, " chain %s {\n  type filter hook %s priority 0\n", x.chain, x.hook)
		fmt.Fprintf(&b, "  %s lo accept\n  ip %s %s accept\n", x.device, x.address, h.own)
		if h.now.cut {
			b.WriteString("  drop\n")
		}
		if h.now.block && x.hook == "input" {
			fmt.Fprintf(&b, "  tcp dport %d drop\n", firstPort)
		}
		if len(h.partitioned) > 0 {
			fmt.Fprintf(&b, "  ip %s { %s } drop\n", x.address, strings.Join(h.partitioned, ", "))
		}
		if h.now.lose {
			fmt.Fprintf(&b, "  numgen random mod 1000 < %d drop\n", int(lossShare*1000))
		}
		b.WriteString(" }\n")
	}
	b.WriteString("}\n")
	return b.String()
}
