package system

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/base/sleep"
)

// This file tells a lack of memory from other reasons for a process's end. Only Linux reports it.

// Kills counts the processes that the kernel has killed for want of memory, in this process's control group or else on the machine.
type Kills int64

// CountKills returns the count so far. Take it before a child process starts.
func CountKills() Kills { return kills(os.DirFS("/")) }

func kills(root fs.FS) Kills {
	for _, group := range cgroups(root, "memory") {
		if n, ok := field(read(root, group, "memory.events")+read(root, group, "memory.oom_control"), "oom_kill"); ok {
			return Kills(n)
		}
	}
	n, _ := field(read(root, "proc", "vmstat"), "oom_kill")
	return Kills(n)
}

// Explain says that a child process has run out of memory, as the rest of a sentence about it. It returns "" if the child has ended for another reason.
// output is the end of what it has written.
func (before Kills) Explain(exit *exec.ExitError, output string) string {
	status, ok := exit.Sys().(syscall.WaitStatus)
	killed := ok && status.Signaled() && status.Signal() == syscall.SIGKILL && CountKills() > before
	refused := slices.ContainsFunc(refusals, func(text string) bool { return strings.Contains(output, text) })
	switch limit := UsableMemory(); {
	case !killed && !refused:
		return ""
	case limit > 0:
		return fmt.Sprintf("ran out of memory, of which this machine or container allows %s", plural.Bytes(limit))
	}
	return "ran out of memory"
}

// refusals are the last words of a Go program that the system gives no more memory, as under ulimit.
var refusals = []string{"fatal error: out of memory", "fatal error: runtime: out of memory", "fatal error: runtime: cannot allocate memory"}

// AwaitShortage returns once the memory of the machine or container is nearly used up, with the bytes that it has. It returns 0 if ctx ends first, or if the
// system does not tell. A process that the kernel kills cannot say why, so this is its only chance.
func AwaitShortage(ctx context.Context) (limit int64) {
	const (
		reserve = 0.08 // of the limit
		fastest = 4e9  // bytes a second, at which a program may take memory
	)
	root := os.DirFS("/")
	for limit = memory(root); limit > 0; {
		left := float64(headroom(root)) - min(reserve*float64(limit), 200e6)
		if left <= 0 {
			return limit
		}
		if sleep.For(ctx, max(10*time.Millisecond, time.Duration(min(left/fastest, 10)*float64(time.Second)))) != nil {
			break
		}
	}
	return 0
}

// headroom is how many more bytes can be taken before the kernel kills a process. Cached files do not count as taken, since it drops them first.
func headroom(root fs.FS) int64 {
	info := read(root, "proc", "meminfo")
	available, ok := field(info, "MemAvailable:")
	if !ok {
		available, _ = field(info, "MemTotal:")
	}
	swap, _ := field(info, "SwapFree:")
	left := 1024 * (available + swap)
	for _, group := range cgroups(root, "memory") {
		if limit := memoryLimit(root, group); limit > 0 {
			stat := read(root, group, "memory.stat")
			for _, key := range []string{"anon", "total_rss"} { // in version 2, and in version 1
				taken, _ := field(stat, key)
				limit -= taken
			}
			shared, ok := field(stat, "total_shmem")
			if !ok {
				shared, _ = field(stat, "shmem")
			}
			left = min(left, limit-shared)
		}
	}
	return left
}

// field returns the number that follows a key at the start of a line.
func field(text, key string) (n int64, ok bool) {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == key {
			n, err := strconv.ParseInt(words[1], 10, 64)
			return n, err == nil
		}
	}
	return 0, false
}
