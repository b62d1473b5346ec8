//go:build linux

package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// cost is that of a step.
type cost struct {
	seconds float64 // CPU time of the coordinator and all workers
	shares  shares  // of the workers' time
}

// measure runs a job until it has seen enough steps. The first ones, in which memory is touched for the first time, do not count.
func measure(job string, workers, threads int) (cost, error) {
	folder, err := os.MkdirTemp("", "corebench-")
	if err != nil {
		return cost{}, err
	}
	if *keep {
		fmt.Fprintln(os.Stderr, "profiles:", folder)
	} else {
		defer os.RemoveAll(folder)
	}
	args := []string{"run", job, "--storage", filepath.Join(folder, "run"), "--workers", fmt.Sprint(workers), "--min-workers", fmt.Sprint(workers), "--threads", fmt.Sprint(threads)}
	for _, o := range append(overrides, "epochs=0", fmt.Sprint("steps=", 2**steps)) {
		args = append(args, "--set", o)
	}
	cmd := exec.Command(*coordinator, args...)
	cmd.Env = append(os.Environ(), "CPU_PROFILES="+folder)
	progress, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return cost{}, err
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }() // its workers exit with it

	lines := bufio.NewScanner(progress)
	first, err := mark(lines, 3, cmd.Process.Pid)
	if err != nil {
		return cost{}, err
	}
	last, err := mark(lines, first.step+*steps, cmd.Process.Pid)
	if err != nil {
		return cost{}, err
	}
	profiles, err := await(filepath.Join(folder, "*.prof"), workers)
	if err != nil {
		return cost{}, err
	}
	traces, err := exec.Command("go", append([]string{"tool", "pprof", "-traces"}, profiles...)...).Output()
	if err != nil {
		return cost{}, fmt.Errorf("go tool pprof: %w", err)
	}
	return cost{(last.seconds - first.seconds) / float64(last.step-first.step), classify(string(traces))}, nil
}

// moment is a step, and the CPU time until then.
type moment struct {
	step    int
	seconds float64
}

// mark waits for the progress line of a step or a later one, and has the workers start or stop their profiles.
func mark(lines *bufio.Scanner, step, coordinator int) (m moment, err error) {
	var said []string
	for m.step < step {
		if !lines.Scan() {
			return m, fmt.Errorf("the run ended before step %d:\n%s", step, strings.Join(said, "\n"))
		}
		said = append(said, lines.Text())
		_, _ = fmt.Sscanf(lines.Text(), "step %d of", &m.step) // other lines leave it
	}
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	for _, name := range stats {
		pid, parent, seconds := readStat(name)
		if pid == coordinator || parent == coordinator {
			m.seconds += seconds
		}
		if parent == coordinator {
			err = errors.Join(err, syscall.Kill(pid, syscall.SIGUSR1))
		}
	}
	return m, err
}

// readStat reads fields 1, 4, 14 and 15 of proc_pid_stat(5). A process that has just exited gives zeros.
func readStat(name string) (pid, parent int, seconds float64) {
	const ticks = 100 // a second, on every Linux that Go supports
	data, _ := os.ReadFile(name)
	text := string(data)
	fields := strings.Fields(text[strings.LastIndex(text, ")")+1:]) // from the third on
	if len(fields) < 13 {
		return 0, 0, 0
	}
	number := func(s string) int { n, _ := strconv.Atoi(s); return n }
	return number(strings.Fields(text)[0]), number(fields[1]), float64(number(fields[11])+number(fields[12])) / ticks
}

// await returns the files that match a pattern once there are n.
func await(pattern string, n int) ([]string, error) {
	for begin := time.Now(); time.Since(begin) < time.Minute; time.Sleep(100 * time.Millisecond) {
		if files, err := filepath.Glob(pattern); err != nil || len(files) >= n {
			return files, err
		}
	}
	return nil, errors.New("the workers wrote no profiles; build them with -tags profile")
}
