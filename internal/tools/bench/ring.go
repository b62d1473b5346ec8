package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"pupil/allreduce/meshlink"
	"pupil/coordinator/authority"
	"pupil/internal/cli/config"
)

// ringCase describes a sum of gradients.
type ringCase struct {
	network string // loopback or 1gbit
	link    string // plain or tls between the ranks' own servers, or through a broker
	bits    int    // of an element
}

func (r ringCase) String() string { return fmt.Sprintf("%s.%s.int%d", r.network, r.link, r.bits) }

var ringCases = []ringCase{
	{"1gbit", "tls", 32},
	{"1gbit", "tls", 16},
	{"1gbit", "broker", 32},
	{"loopback", "plain", 32},
	{"loopback", "tls", 16},
	{"loopback", "broker", 32},
}

type ringContest struct {
	contest
	ranks, megabytes int
}

func ringCommand() *cobra.Command {
	var c ringContest
	cmd := c.command("ring", "Compare the all-reduce with PyTorch's gloo (the 1gbit cases need root and iproute2)", func(ctx context.Context) error {
		if c.ranks < 2 || c.megabytes < 1 {
			return config.Usagef("--ranks must be at least 2, and --megabytes at least 1")
		}
		pairHeader("gloo")
		return eachCase(c.only, ringCases, func(r ringCase) error { return c.measure(ctx, r) })
	})
	cmd.Flags().IntVar(&c.ranks, "ranks", 4, "processes")
	cmd.Flags().IntVar(&c.megabytes, "megabytes", 14, "size of the gradients in float32")
	return cmd
}

func (c *ringContest) elements() int { return c.megabytes * 1e6 / 4 }

func (c *ringContest) measure(ctx context.Context, r ringCase) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	var w world
	if r.network == "1gbit" {
		if w, err = newWorld(c.ranks + 1); err != nil {
			return err
		}
		defer w.network.Close()
	}
	ours, gloo := make([]*process, c.ranks+1), make([]*process, c.ranks) // our last process may become the broker
	for i := range ours {
		if ours[i], err = c.start(ctx, w.on(i, []string{self, "rank"}), 1); err != nil {
			return err
		}
		defer ours[i].close()
	}
	for i := range gloo {
		if gloo[i], err = c.start(ctx, w.on(i, c.script("gloo.py")), 1, "GLOO_SOCKET_IFNAME="+w.device()); err != nil {
			return err
		}
		defer gloo[i].close()
	}
	err = inParallel(c.ranks, func(i int) error {
		return gloo[i].call("open", object{"rank": i, "size": c.ranks, "file": filepath.Join(c.folder, r.String()), "elements": c.elements()}, nil)
	})
	if err != nil {
		return err
	}
	if err := c.connect(w, r, ours); err != nil {
		return err
	}
	return c.pair(ctx, r.String(), c.team("Pupil", ours), c.team("gloo", gloo))
}

// connect plays the coordinator's part in forming a ring.
func (c *ringContest) connect(w world, r ringCase, all []*process) error {
	issuer, err := authority.New(authority.NewSecret(), 1, time.Now())
	if err != nil {
		return err
	}
	common := rankArgs{Bits: r.bits, Elements: c.elements(), Password: issuer.Password()}
	if r.link == "broker" {
		if err := all[c.ranks].call("broker", rankArgs{Host: w.address(c.ranks)}, &common.Broker); err != nil {
			return err
		}
	}
	certificates := make([][]byte, c.ranks)
	for i := range c.ranks {
		var server endpoint
		if err := all[i].call("listen", rankArgs{Host: w.address(i), Plain: r.link == "plain"}, &server); err != nil {
			return err
		}
		common.Peers = append(common.Peers, meshlink.Peer{Address: server.Address, Name: issuer.Name(i)})
		if r.link == "tls" {
			common.Authority = issuer.Certificate()
			if certificates[i], err = issuer.Issue(i, server.Key); err != nil {
				return err
			}
		}
	}
	return inParallel(c.ranks, func(i int) error {
		own := common
		own.Rank, own.Certificate = i, certificates[i]
		return all[i].call("open", own, nil)
	})
}

// team enters the ranks, and any broker after them, as one. A sum takes as long as the slowest rank, and costs the CPU time of all.
func (c *ringContest) team(name string, all []*process) *entrant {
	args := object{"times": max(1, 56/c.megabytes)} // enough sums to be timed
	return &entrant{name: name, run: func() (total cost, err error) {
		costs := make([]cost, len(all))
		err = inParallel(c.ranks, func(i int) error { return all[i].call("time", args, &costs[i]) })
		if err == nil && len(all) > c.ranks {
			err = all[c.ranks].call("spent", args, &costs[c.ranks])
		}
		for _, one := range costs {
			total = cost{max(total.Wall, one.Wall), total.CPU + one.CPU}
		}
		return total, err
	}}
}
