//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/system"
	"pupil/internal/ops/netns"
)

// emulation is a cluster whose machines and links are slowed by the same factor.
//
// Two artefacts count against Pupil where the link is the limit. The ring's timers are not slowed, so resends add up to three quarters to its
// traffic. And a worker's lanes run in turn, so only the last one's backward pass hides any of it.
type emulation struct {
	cores int // of each machine, all of which its worker uses

	network     *netns.Network
	coordinator *netns.Host // never slowed
	machines    []machine
}

// quotaPeriod is long, because in slices of a millisecond workers evict each other from the caches before they can use them. That costs a fifth more CPU time.
const quotaPeriod = 100 * time.Millisecond

type machine struct {
	*netns.Host
	cpu cgroup
}

func newEmulation(machines, cores int) (_ *emulation, err error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("network namespaces and cgroups need root")
	}
	e := &emulation{cores: cores, machines: make([]machine, machines)}
	if e.network, err = netns.Open("pupil-scale-"); err != nil {
		return nil, err
	}
	e.coordinator, err = e.network.Host()
	for i := 0; i < machines && err == nil; i++ {
		m := &e.machines[i]
		if m.Host, err = e.network.Host(); err == nil {
			m.cpu, err = newCgroup(m.Name)
		}
	}
	if err != nil {
		e.close()
		return nil, err
	}
	return e, nil
}

// close deletes the machines. Their processes must have ended.
func (e *emulation) close() {
	for _, m := range e.machines {
		_ = os.Remove(m.cpu.folder) // it may not have been made
	}
	e.network.Close()
}

// share is the cores, or the part of one, that each of some workers gets. The rest is for the coordinator and the kernel.
func (e *emulation) share(workers int) float64 {
	return 0.8 * min(float64(e.cores), float64(system.Cores())/float64(workers))
}

func (e *emulation) slowdown(workers int) float64 { return float64(e.cores) / e.share(workers) }

func (e *emulation) slowed(workers int, d time.Duration) time.Duration {
	return time.Duration(float64(d) * e.slowdown(workers))
}

// reset lets the first machines run at full speed, for start-up. TCP's timeout is already slowed, since connections keep the one they start with.
func (e *emulation) reset(workers int) error {
	return inParallel(workers, func(i int) error {
		m := e.machines[i]
		return errors.Join(m.cpu.limit(0, quotaPeriod), m.Limit(tokenBucket(100e9)...), m.SetMinRTO(e.slowed(workers, 200*time.Millisecond)))
	})
}

// slow applies the quotas and a rate in Mbit/s.
func (e *emulation) slow(workers, link int) error {
	for _, m := range e.machines[:workers] {
		if err := m.cpu.limit(e.share(workers), quotaPeriod); err != nil {
			return err
		}
	}
	return e.setLinks(workers, link)
}

func (e *emulation) setLinks(workers, link int) error {
	return inParallel(workers, func(i int) error {
		return e.machines[i].Limit(tokenBucket(1e6 * float64(link) / e.slowdown(workers))...)
	})
}

// tokenBucket returns tc's parameters for a rate in bits per second. The burst holds the largest piece that the kernel hands on, or 2 ms
// for late timers. The queue holds more than TCP has in flight, so nothing is lost.
func tokenBucket(rate float64) []string {
	return []string{"rate", fmt.Sprintf("%.0fbit", rate), "burst", fmt.Sprintf("%.0f", max(72e3, 0.002*rate/8)), "limit", "64mb"}
}

// sent returns the bytes that the first machines have sent.
func (e *emulation) sent(workers int) (sum int64, err error) {
	for _, m := range e.machines[:workers] {
		n, err := m.Sent()
		if err != nil {
			return 0, err
		}
		sum += n
	}
	return sum, nil
}

// cgroup is a control group with a CPU quota.
type cgroup struct {
	folder  string
	unified bool // version 2
}

func newCgroup(name string) (cgroup, error) {
	const root = "/sys/fs/cgroup"
	g := cgroup{folder: filepath.Join(root, "cpu", name)}
	if _, err := os.Stat(filepath.Join(root, "cgroup.controllers")); err == nil {
		g = cgroup{folder: filepath.Join(root, name), unified: true}
	}
	return g, os.Mkdir(g.folder, 0o755)
}

func (g cgroup) write(file string, value any) error {
	return os.WriteFile(filepath.Join(g.folder, file), fmt.Append(nil, value), 0o644)
}

// command returns the command line that runs a program in the group from its start.
func (g cgroup) command(argv []string) []string {
	return append([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, filepath.Join(g.folder, "cgroup.procs")}, argv...)
}

// limit allows the group a share of one core; 0 lifts the limit. A throttled process waits for the next period, which is lengthened
// if the quota would fall below Linux's least of 1 ms.
func (g cgroup) limit(share float64, least time.Duration) error {
	switch {
	case share == 0 && g.unified:
		return g.write("cpu.max", "max")
	case share == 0:
		return g.write("cpu.cfs_quota_us", -1)
	}
	quota := max(1000, int(float64(least.Microseconds())*share))
	period := int(float64(quota) / share)
	if g.unified {
		return g.write("cpu.max", fmt.Sprint(quota, period))
	}
	return errors.Join(g.write("cpu.cfs_period_us", period), g.write("cpu.cfs_quota_us", quota))
}

// clusterCommands measure emulated clusters.
func clusterCommands() []*cobra.Command {
	return []*cobra.Command{wholeJobCommand(), traceCommand(), heapCommand()}
}
