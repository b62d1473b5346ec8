package system

import (
	"testing"
	"testing/fstest"
)

// TestLimits: on a machine with 64 cores and 8 GiB, the tightest control group counts.
func TestLimits(t *testing.T) {
	for name, c := range map[string]struct {
		cgroup string
		files  map[string]string
		cores  int
		memory int64
	}{
		"no limits": {"0::/\n", map[string]string{"cpu.max": "max 100000\n", "memory.max": "max\n"}, 64, 8 << 30},
		"container": {"0::/\n", map[string]string{"cpu.max": "50000 100000\n", "memory.max": "1000000\n"}, 1, 1e6},
		"nested": {"0::/pod/app\n", map[string]string{
			"pod/cpu.max": "250000 100000\n", "pod/app/cpu.max": "800000 100000\n", "pod/memory.max": "max\n", "pod/app/memory.max": "2000000\n",
		}, 3, 2e6},
		"version 1": {"5:cpuset:/\n4:memory:/docker/1\n3:cpu,cpuacct:/docker/1\n", map[string]string{
			"cpu,cpuacct/cpu.cfs_quota_us": "400000\n", "cpu,cpuacct/cpu.cfs_period_us": "100000\n", "memory/memory.limit_in_bytes": "3000000\n",
		}, 4, 3e6},
		"version 1 without limits": {"4:memory:/\n3:cpu:/\n", map[string]string{
			"cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n", "memory/memory.limit_in_bytes": "9223372036854771712\n",
		}, 64, 8 << 30},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.cgroup)}, "proc/meminfo": {Data: []byte("MemTotal:        8388608 kB\nMemFree: 1 kB\n")}}
		for file, text := range c.files {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(text)}
		}
		if n, bytes := cores(root, 64), memory(root); n != c.cores || bytes != c.memory {
			t.Errorf("%s: %d cores and %d bytes, want %d and %d", name, n, bytes, c.cores, c.memory)
		}
	}
	if n, bytes := cores(fstest.MapFS{}, 8), memory(fstest.MapFS{}); n != 8 || bytes != 0 {
		t.Errorf("without Linux's files: %d cores and %d bytes", n, bytes)
	}
}

func TestUsableMemory(t *testing.T) {
	for soft, want := range map[string]int64{"unlimited": 1e9, "307200000": 307200000, "9000000000": 1e9} {
		limits := "Max file size             1000                 1000                 bytes\nMax data size             " + soft + "            unlimited            bytes\n"
		if got := usable(fstest.MapFS{"proc/self/limits": {Data: []byte(limits)}}, 1e9); got != want {
			t.Errorf("with a limit of %s: %d bytes, want %d", soft, got, want)
		}
	}
}
