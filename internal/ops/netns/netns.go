// Package netns simulates a network on one Linux machine. Each host is a network namespace, and a bridge in a further namespace joins them. It needs root.
package netns

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Device is the name of each host's network interface.
const Device = "eth0"

// Network is a simulated network that this process can reach. It must be closed.
type Network struct {
	Own string // this process's address in it

	prefix string // starts the namespaces' names, and includes the process ID
	subnet string // the first three bytes
	up     string // this process's device

	mu   sync.Mutex
	made []string // namespaces
}

// Open creates an empty network, whose namespaces start with name. It first removes any that dead processes have left under that name.
func Open(name string) (*Network, error) {
	pid := os.Getpid()
	n := &Network{
		prefix: name + strconv.Itoa(pid) + "-", up: "pup" + strconv.Itoa(pid),
		subnet: fmt.Sprintf("198.19.%d.", pid%256), // of those for tests of networks (RFC 2544)
	}
	n.Own = n.subnet + "254"
	sweep(name)
	hub := n.prefix + "hub"
	if err := n.add(hub); err != nil {
		return nil, err
	}
	if err := all(
		[]string{"ip", "-n", hub, "link", "add", "bridge", "type", "bridge"},
		[]string{"ip", "-n", hub, "link", "set", "bridge", "up"},
		[]string{"ip", "link", "add", n.up, "type", "veth", "peer", "name", "above", "netns", hub},
		[]string{"ip", "-n", hub, "link", "set", "above", "master", "bridge", "up"},
		[]string{"ip", "addr", "add", n.Own + "/24", "dev", n.up},
		[]string{"ip", "link", "set", n.up, "up"},
	); err != nil {
		n.Close()
		return nil, err
	}
	return n, nil
}

func sweep(prefix string) {
	list, err := Output("ip", "netns", "list")
	if err != nil {
		return
	}
	for line := range strings.Lines(list) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		rest, ours := strings.CutPrefix(name, prefix)
		number, _, _ := strings.Cut(rest, "-")
		if pid, err := strconv.Atoi(number); ours && err == nil && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
			remove(name) // it harms nobody
		}
	}
}

// remove kills what is left in a namespace, and deletes it with its devices.
func remove(name string) {
	if pids, err := Output("ip", "netns", "pids", name); err == nil {
		for word := range strings.FieldsSeq(pids) {
			if pid, err := strconv.Atoi(word); err == nil {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	}
	_, _ = Output("ip", "netns", "del", name)
}

// Output runs a program and returns what it has written.
func Output(argv ...string) (string, error) {
	out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", strings.Join(argv, " "), err, strings.TrimSpace(string(out)))
	}
	return string(out), nil
}

func all(steps ...[]string) error {
	for _, argv := range steps {
		if _, err := Output(argv...); err != nil {
			return err
		}
	}
	return nil
}

func (n *Network) add(name string) error {
	if _, err := Output("ip", "netns", "add", name); err != nil {
		return err
	}
	n.made = append(n.made, name)
	return nil
}

// Close deletes everything, and ends the programs on the hosts.
func (n *Network) Close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, name := range n.made {
		remove(name)
	}
	if len(n.made) > 0 {
		_, _ = Output("ip", "link", "del", n.up) // the kernel may have taken it away with its other end already
	}
	n.made = nil
}

// Host is a network namespace with an address.
type Host struct {
	Name, Address string

	hub, port string // the bridge's namespace, and its device for the host
}

// Host adds a host.
func (n *Network) Host() (*Host, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	const most = 253
	if len(n.made) > most {
		return nil, fmt.Errorf("the network has room for %d hosts only", most)
	}
	i := strconv.Itoa(len(n.made)) // the bridge's namespace is the first
	h := &Host{Name: n.prefix + i, Address: n.subnet + i, hub: n.prefix + "hub", port: "port" + i}
	if err := n.add(h.Name); err != nil {
		return nil, err
	}
	return h, all(
		[]string{"ip", "-n", h.hub, "link", "add", h.port, "type", "veth", "peer", "name", Device, "netns", h.Name},
		[]string{"ip", "-n", h.hub, "link", "set", h.port, "master", "bridge", "up"},
		[]string{"ip", "-n", h.Name, "addr", "add", h.Address + "/24", "dev", Device},
		[]string{"ip", "-n", h.Name, "link", "set", "lo", "up"},
		[]string{"ip", "-n", h.Name, "link", "set", Device, "up"},
	)
}

// Command returns the command line that runs a program on the host. ip execs the program, so the process ID is the program's.
func (h *Host) Command(argv []string) []string {
	return append([]string{"ip", "netns", "exec", h.Name}, argv...)
}

// Limit throttles the host's link in both directions, with the parameters of tc's token bucket. They replace any earlier ones. Without
// parameters the link is unlimited.
func (h *Host) Limit(bucket ...string) error {
	change, root := "del", []string{"root"}
	if len(bucket) > 0 {
		change, root = "replace", append([]string{"root", "tbf"}, bucket...)
	}
	return all(
		append([]string{"tc", "-n", h.Name, "qdisc", change, "dev", Device}, root...),
		append([]string{"tc", "-n", h.hub, "qdisc", change, "dev", h.port}, root...),
	)
}

// Sent returns the bytes that the host has sent since its link was limited, including the headers of all frames.
func (h *Host) Sent() (int64, error) {
	out, err := Output("tc", "-n", h.Name, "-statistics", "-json", "qdisc", "show", "dev", Device, "root")
	if err != nil {
		return 0, err
	}
	var queues []struct{ Bytes int64 }
	if err := json.Unmarshal([]byte(out), &queues); err != nil || len(queues) == 0 {
		return 0, fmt.Errorf("tc printed no statistics for %s: %q", h.Name, out)
	}
	return queues[0].Bytes, nil
}

// SetMinRTO sets the shortest retransmission timeout of the host's new TCP connections. Linux's default is 200 ms.
func (h *Host) SetMinRTO(d time.Duration) error {
	subnet := h.Address[:strings.LastIndex(h.Address, ".")] + ".0/24"
	return all([]string{"ip", "-n", h.Name, "route", "replace", subnet, "dev", Device, "rto_min", fmt.Sprint(d.Milliseconds(), "ms")})
}
