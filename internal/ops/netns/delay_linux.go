package netns

import (
	"bytes"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// DelayLine holds back the IP packets that a host receives. They pass through this process and a TUN device, since many kernels lack netem.
type DelayLine struct {
	tun     *os.File
	delay   atomic.Int64
	running sync.WaitGroup
}

type packet struct {
	data []byte
	due  time.Time
}

// DelayLine adds a delay line to the host, at first without a delay. It must be closed, which cuts the host off.
func (h *Host) DelayLine() (*DelayLine, error) {
	name := fmt.Sprint("delay", os.Getpid())
	tun, err := openTUN(name)
	if err != nil {
		return nil, fmt.Errorf("create a TUN device: %w", err)
	}
	if err := all(
		[]string{"ip", "link", "set", name, "netns", h.Name},
		[]string{"ip", "-n", h.Name, "link", "set", name, "txqueuelen", "10000", "up"},
		// The packets arrive on another device than the answers leave by.
		h.Command([]string{"sh", "-c", "echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter"}),
		[]string{"tc", "-n", h.Name, "qdisc", "add", "dev", Device, "ingress"},
		[]string{
			"tc", "-n", h.Name, "filter", "add", "dev", Device, "ingress", "protocol", "ip", "u32", "match", "u32", "0", "0",
			"action", "mirred", "egress", "redirect", "dev", name,
		},
	); err != nil {
		_ = tun.Close()
		return nil, err
	}
	l, waiting := &DelayLine{tun: tun}, make(chan packet, 1<<14)
	l.running.Go(func() { l.receive(waiting) })
	l.running.Go(func() { l.deliver(waiting) })
	return l, nil
}

// openTUN creates a device that passes large segments whole, which saves most system calls.
func openTUN(name string) (*os.File, error) {
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	if err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err == nil {
		err = unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, unix.TUN_F_CSUM|unix.TUN_F_TSO4)
	}
	if err != nil {
		_ = unix.Close(fd)
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

func (l *DelayLine) receive(waiting chan<- packet) {
	defer close(waiting)
	for buffer := make([]byte, 1<<17); ; {
		n, err := l.tun.Read(buffer)
		if err != nil {
			return
		}
		waiting <- packet{bytes.Clone(buffer[:n]), time.Now().Add(time.Duration(l.delay.Load()))}
	}
}

func (l *DelayLine) deliver(waiting <-chan packet) {
	for p := range waiting {
		time.Sleep(time.Until(p.due))
		_, _ = l.tun.Write(p.data) // a network may lose packets
	}
}

// Set changes the delay of the packets that arrive from now on.
func (l *DelayLine) Set(delay time.Duration) { l.delay.Store(int64(delay)) }

// Close drops the packets that are waiting.
func (l *DelayLine) Close() {
	_ = l.tun.Close()
	l.running.Wait()
}
