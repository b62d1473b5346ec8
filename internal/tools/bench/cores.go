package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/job"
)

// coreBench finds what keeps a job from using many cores. `make bench-cores` builds the programs that it profiles.
type coreBench struct {
	runs  string
	steps int
	sets  []string
}

func coresCommand() *cobra.Command {
	var b coreBench
	cmd := forEach("cores JOB.yaml...", "Profile a job with several numbers of workers and threads, and predict its speed on more cores", b.compare)
	cmd.Flags().StringVar(&b.runs, "runs", "1x1,1x2,1x8,1x32,2x1", "WORKERSxTHREADS of each run")
	cmd.Flags().IntVar(&b.steps, "steps", 60, "steps to measure in each run")
	cmd.Flags().StringArrayVar(&b.sets, "set", nil, "override a job key (repeatable)")
	return cmd
}

func (b *coreBench) compare(ctx context.Context, file string) error {
	if runtime.GOOS != "linux" {
		return errors.New("this benchmark needs Linux")
	}
	spec, err := job.Load(file, b.sets)
	if err != nil {
		return err
	}
	header("workers", "threads", "CPU seconds per step", "relative", "serial", "one thread per lane", "all-reduce", "images")
	var all []profile
	for size := range strings.SplitSeq(b.runs, ",") {
		var workers, threads int
		if _, err := fmt.Sscanf(size, "%dx%d", &workers, &threads); err != nil || workers > spec.Lanes {
			return fmt.Errorf("--runs: %q is not WORKERSxTHREADS with at most the job's %d lanes", size, spec.Lanes)
		}
		c, err := b.measure(ctx, file, workers, threads)
		if err != nil {
			return fmt.Errorf("%s: %w", size, err)
		}
		all = append(all, c)
		fmt.Printf("| %d | %d | %.3f | %.2f | %.1f%% | %.1f%% | %.1f%% | %.1f%% |\n", workers, threads, c.seconds, c.seconds/all[0].seconds,
			100*c.shares[serial], 100*c.shares[perLane], 100*c.shares[reducing], 100*c.shares[decoding])
	}
	for _, cores := range []int{16, 64} {
		fmt.Printf("computed for %d cores: %.1f times the speed of one\n", cores, all[0].shares.speedup(cores, spec.Lanes, spec.Batch))
	}
	return nil
}

// profile says where the time of a step goes.
type profile struct {
	seconds float64 // CPU time of the coordinator and all workers
	shares  shares  // of the workers' time
}

// measure runs a job until it has seen enough steps. The first ones, in which memory is touched for the first time, do not count.
func (b *coreBench) measure(ctx context.Context, job string, workers, threads int) (profile, error) {
	folder, err := os.MkdirTemp("", "pupil-bench-")
	if err != nil {
		return profile{}, err
	}
	defer os.RemoveAll(folder)
	args := []string{"run", job, "--storage", filepath.Join(folder, "run"), "--workers", fmt.Sprint(workers), "--min-workers", fmt.Sprint(workers), "--threads", fmt.Sprint(threads)}
	for _, o := range append(b.sets, "epochs=0", fmt.Sprint("steps=", 2*b.steps)) {
		args = append(args, "--set", o)
	}
	cmd := exec.CommandContext(ctx, "bin/profile/coordinator", args...)
	cmd.Env = append(os.Environ(), "CPU_PROFILES="+folder)
	progress, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return profile{}, err
	}
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }() // its workers exit with it

	lines := bufio.NewScanner(progress)
	first, err := mark(lines, 3, cmd.Process.Pid)
	if err != nil {
		return profile{}, err
	}
	last, err := mark(lines, first.step+b.steps, cmd.Process.Pid)
	if err != nil {
		return profile{}, err
	}
	stacks, err := readStacks(folder, workers)
	if err != nil {
		return profile{}, err
	}
	return profile{(last.seconds - first.seconds) / float64(last.step-first.step), classify(stacks)}, nil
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
			err = errors.Join(err, toggleProfile(pid))
		}
	}
	return m, err
}

func toggleProfile(pid int) error {
	const sigusr1 = syscall.Signal(10) // on Linux; Windows lacks the name
	p, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	return p.Signal(sigusr1)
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
