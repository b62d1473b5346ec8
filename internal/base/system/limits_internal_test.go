package system

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// TestLimits: on a machine with 64 cores and 8 GiB, the tightest control group counts.
func TestLimits(t *testing.T) {
	for name, c := range map[string]struct {
		cgroup string
		files  map[string]string
		cores  float64
		memory int64
	}{
		"no limits": {"0::/\n", map[string]string{"cpu.max": "max 100000\n", "memory.max": "max\n"}, 64, 8 << 30},
		"container": {"0::/\n", map[string]string{"cpu.max": "50000 100000\n", "memory.max": "1000000\n"}, 0.5, 1e6},
		"nested": {"0::/pod/app\n", map[string]string{
			"pod/cpu.max": "250000 100000\n", "pod/app/cpu.max": "800000 100000\n", "pod/memory.max": "max\n", "pod/app/memory.max": "2000000\n",
		}, 2.5, 2e6},
		"version 1": {"5:cpuset:/\n4:memory:/docker/1\n3:cpu,cpuacct:/docker/1\n", map[string]string{
			"cpu,cpuacct/cpu.cfs_quota_us": "400000\n", "cpu,cpuacct/cpu.cfs_period_us": "100000\n", "memory/memory.limit_in_bytes": "3000000\n",
		}, 4, 3e6},
		"the task's limit": {"4:memory:/ecs/task/container\n", map[string]string{
			"memory/memory.limit_in_bytes": "9223372036854771712\n", "memory/memory.stat": "rss 0\nhierarchical_memory_limit 4000000\n",
		}, 64, 4e6},
		"a service's soft limit": {"0::/unit\n", map[string]string{"unit/memory.high": "5000000\n", "unit/memory.max": "6000000\n"}, 64, 5e6},
		"version 1 without limits": {"4:memory:/\n3:cpu:/\n", map[string]string{
			"cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n", "memory/memory.limit_in_bytes": "9223372036854771712\n",
		}, 64, 8 << 30},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.cgroup)}, "proc/meminfo": {Data: []byte("MemTotal:        8388608 kB\nMemFree: 1 kB\n")}}
		for file, text := range c.files {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(text)}
		}
		if n, bytes := power(root, 64), memory(root); n != c.cores || bytes != c.memory {
			t.Errorf("%s: %g cores and %d bytes, want %g and %d", name, n, bytes, c.cores, c.memory)
		}
	}
	if n, bytes := power(fstest.MapFS{}, 8), memory(fstest.MapFS{}); n != 8 || bytes != 0 {
		t.Errorf("without Linux's files: %g cores and %d bytes", n, bytes)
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

func TestThreads(t *testing.T) {
	for memory, want := range map[int64]int{0: 64, 100e6: 1, 512 << 20: 2, 2 << 30: 8, 64 << 30: 64} {
		if got := threads(64, memory); got != want {
			t.Errorf("with %d bytes: %d threads, want %d", memory, got, want)
		}
	}
}

// The machine has 4,096,000 bytes available, and its kernel has killed 9 processes.
func TestShortage(t *testing.T) {
	for name, c := range map[string]struct {
		cgroup   string
		files    map[string]string
		headroom int64
		kills    Kills
	}{
		"no container": {"0::/\n", nil, 4096000, 9},
		"version 2": {"0::/pod/app\n", map[string]string{
			"pod/app/memory.max": "max\n", "pod/app/memory.events": "oom 5\noom_kill 2\noom_group_kill 0\n",
			"pod/memory.max": "1000\n", "pod/memory.stat": "anon 600\nfile 390\nshmem 100\nanon_thp 7\n",
		}, 300, 2},
		"version 1": {"4:memory:/docker/1\n", map[string]string{
			"memory/memory.limit_in_bytes": "1000\n", "memory/memory.oom_control": "oom_kill_disable 0\nunder_oom 0\noom_kill 1\n",
			"memory/memory.stat": "rss 5\nshmem 3\ntotal_cache 400\ntotal_rss 500\ntotal_shmem 50\n",
		}, 450, 1},
	} {
		root := fstest.MapFS{
			"proc/self/cgroup": {Data: []byte(c.cgroup)}, "proc/vmstat": {Data: []byte("pgfault 3\noom_kill 9\n")},
			"proc/meminfo": {Data: []byte("MemTotal: 8000 kB\nMemAvailable:   3000 kB\nSwapFree: 1000 kB\n")},
		}
		for file, text := range c.files {
			root["sys/fs/cgroup/"+file] = &fstest.MapFile{Data: []byte(text)}
		}
		if left, n := headroom(root), kills(root); left != c.headroom || n != c.kills {
			t.Errorf("%s: %d bytes are left after %d kills, want %d and %d", name, left, n, c.headroom, c.kills)
		}
	}
}

func TestDeathByMemory(t *testing.T) {
	now := CountKills()
	for name, c := range map[string]struct {
		script string
		before Kills
		memory bool
	}{
		"the kernel's kill":      {"kill -9 $$", now - 1, true},
		"somebody else's kill":   {"kill -9 $$", now + 1000, false},
		"another process's kill": {"exit 1", now - 1, false},
		"ulimit":                 {"echo fatal error: runtime: out of memory; exit 2", now, true},
	} {
		output, err := exec.Command("sh", "-c", c.script).Output()
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok {
			t.Fatal(err)
		}
		if got := c.before.Explain(exit, string(output)); strings.HasPrefix(got, "ran out of memory") != c.memory {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestSpace(t *testing.T) {
	folder := t.TempDir()
	s := SpaceAt(filepath.Join(folder, "not", "yet"))
	if !s.Shares(SpaceAt(folder)) || s.Lacks(1) || !s.Lacks(s.Size+1) || (Space{}).Lacks(1) {
		t.Errorf("the disk is %+v", s)
	}
}

func TestCachesLeaveRoom(t *testing.T) {
	for s, want := range map[Space]int64{{}: 2e9, {50e9, 100e9}: 2e9, {1e9, 100e9}: 700e6, {80e6, 80e6}: 60e6, {1e6, 100e9}: 1} {
		if got := s.Bound(2e9); got != want {
			t.Errorf("%+v: a cache may have %d bytes, want %d", s, got, want)
		}
	}
}
