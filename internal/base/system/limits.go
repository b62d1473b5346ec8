package system

import (
	"cmp"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// Cores is how many cores this process can keep busy: the machine's, or fewer where a container or GOMAXPROCS limits it. Go's own count also follows a
// container's limit, but never goes below 2 for it.
func Cores() int { return int(math.Ceil(Power())) }

// Power is Cores without the rounding: a container may have 0.25 or 1.5 cores.
func Power() float64 { return power(os.DirFS("/"), min(runtime.NumCPU(), runtime.GOMAXPROCS(0))) }

func power(root fs.FS, cores int) float64 {
	most := float64(cores)
	for _, group := range cgroups(root, "cpu") {
		var quota, period float64
		text := read(root, group, "cpu.max") + read(root, group, "cpu.cfs_quota_us") + read(root, group, "cpu.cfs_period_us")
		if _, err := fmt.Sscan(text, &quota, &period); err == nil && quota > 0 && period > 0 { // "max" and -1 mean no limit
			most = min(most, quota/period)
		}
	}
	return most
}

// Threads is how many images to work on at once, unless the user says otherwise: one for each core, as far as the memory allows.
func Threads() int { return threads(Cores(), UsableMemory()) }

func threads(cores int, memory int64) int {
	const each = 250e6 // bytes for a large photograph and a network's activations
	if memory == 0 {
		return cores
	}
	return max(1, min(cores, int(memory/each)))
}

// UsableMemory is Memory, or on Linux the process's own limit on its data (ulimit -d) if that is less.
func UsableMemory() int64 { return usable(os.DirFS("/"), Memory()) }

func usable(root fs.FS, bytes int64) int64 {
	_, line, _ := strings.Cut(read(root, "proc/self", "limits"), "Max data size")
	var limit int64
	if _, err := fmt.Sscan(line, &limit); err == nil && limit > 0 && (bytes == 0 || limit < bytes) { // else it is "unlimited"
		return limit
	}
	return bytes
}

func memory(root fs.FS) (bytes int64) {
	if _, err := fmt.Sscanf(read(root, "proc", "meminfo"), "MemTotal: %d kB", &bytes); err != nil {
		return 0
	}
	bytes *= 1024
	for _, group := range cgroups(root, "memory") {
		if limit := memoryLimit(root, group); limit > 0 {
			bytes = min(bytes, limit)
		}
	}
	return bytes
}

// memoryLimit is that of a control group, or 0 if it has none. Beyond memory.high a process nearly stands still, so that counts too. In version 1, only
// memory.stat has the limit of a group that a container cannot see, such as its task's.
func memoryLimit(root fs.FS, group string) int64 {
	const none = 1 << 62 // version 1 has no word for it
	inherited, _ := field(read(root, group, "memory.stat"), "hierarchical_memory_limit")
	least := cmp.Or(inherited, none)
	for _, name := range []string{"memory.max", "memory.high", "memory.limit_in_bytes"} {
		if limit, err := strconv.ParseInt(strings.TrimSpace(read(root, group, name)), 10, 64); err == nil && limit > 0 {
			least = min(least, limit)
		}
	}
	if least >= none {
		return 0
	}
	return least
}

// cgroups lists the folders whose limits bind this process: those of its control group and of all groups above it, in version 2 and in version 1 of a
// controller. A container may see only the topmost.
func cgroups(root fs.FS, controller string) (folders []string) {
	for line := range strings.Lines(read(root, "proc/self", "cgroup")) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // hierarchy, controllers, path
		if len(fields) < 3 || fields[1] != "" && !slices.Contains(strings.Split(fields[1], ","), controller) {
			continue
		}
		for group := path.Join("/", fields[2]); ; group = path.Dir(group) {
			folders = append(folders, path.Join("sys/fs/cgroup", fields[1], group))
			if group == "/" {
				break
			}
		}
	}
	return folders
}

// read returns a file's text, or "" if it cannot be read.
func read(root fs.FS, folder, name string) string {
	data, _ := fs.ReadFile(root, path.Join(folder, name))
	return string(data)
}
