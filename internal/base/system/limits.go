package system

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
)

// Cores is how many cores this process can keep busy: the machine's, or fewer where a container or GOMAXPROCS limits it. Go's own count also follows a
// container's limit, but never goes below 2 for it.
func Cores() int { return cores(os.DirFS("/"), min(runtime.NumCPU(), runtime.GOMAXPROCS(0))) }

func cores(root fs.FS, most int) int {
	for _, group := range cgroups(root, "cpu") {
		var quota, period int
		text := read(root, group, "cpu.max") + read(root, group, "cpu.cfs_quota_us") + read(root, group, "cpu.cfs_period_us")
		if _, err := fmt.Sscan(text, &quota, &period); err == nil && quota > 0 && period > 0 { // "max" and -1 mean no limit
			most = min(most, (quota+period-1)/period)
		}
	}
	return most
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
		var limit int64
		if _, err := fmt.Sscan(read(root, group, "memory.max")+read(root, group, "memory.limit_in_bytes"), &limit); err == nil && limit > 0 {
			bytes = min(bytes, limit)
		}
	}
	return bytes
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
