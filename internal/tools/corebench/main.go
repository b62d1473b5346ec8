//go:build linux

// Corebench finds what keeps a job from using many cores. It trains with several numbers of workers and threads, and prints for each the CPU time of
// a step and how much of that is serial. From the first run it computes the speed on machines with more cores.
//
//	make bench-cores JOB=photos/job.yaml ARGS='-runs 1x1,8x1 -set batch=256 -set lanes=8'
//
// The workers must be built with the tag profile, as that target does.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"pupil/coordinator/job"
)

var (
	coordinator = flag.String("coordinator", "bin/profile/coordinator", "the program; its worker is in the same folder")
	runs        = flag.String("runs", "1x1,1x2,1x8,1x32,2x1", "WORKERSxTHREADS of each run")
	steps       = flag.Int("steps", 60, "steps to measure in each run")
	keep        = flag.Bool("keep", false, "keep each run's folder, which has the workers' profiles")
	overrides   []string
)

func main() {
	flag.Func("set", "override a job key (repeatable)", func(s string) error { overrides = append(overrides, s); return nil })
	flag.Parse()
	if err := compare(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "corebench:", err)
		os.Exit(1)
	}
}

func compare(args []string) error {
	if len(args) != 1 {
		return errors.New("name one job file, after the flags")
	}
	spec, err := job.LoadWith(args[0], overrides)
	if err != nil {
		return err
	}
	fmt.Println("| workers | threads | CPU seconds a step | relative | serial | one thread for each lane | all-reduce | images |")
	fmt.Println("| --- | --- | --- | --- | --- | --- | --- | --- |")
	var all []cost
	for size := range strings.SplitSeq(*runs, ",") {
		var workers, threads int
		if _, err := fmt.Sscanf(size, "%dx%d", &workers, &threads); err != nil || workers > spec.Lanes {
			return fmt.Errorf("-runs: %q is not WORKERSxTHREADS with at most the job's %d lanes", size, spec.Lanes)
		}
		c, err := measure(args[0], workers, threads)
		if err != nil {
			return fmt.Errorf("%s: %w", size, err)
		}
		all = append(all, c)
		fmt.Printf("| %d | %d | %.3f | %.2f | %.1f%% | %.1f%% | %.1f%% | %.1f%% |\n", workers, threads, c.seconds, c.seconds/all[0].seconds,
			100*c.shares[serial], 100*c.shares[perLane], 100*c.shares[ring], 100*c.shares[images])
	}
	for _, cores := range []int{16, 64} {
		fmt.Printf("computed for %d cores: %.1f times the speed of one\n", cores, all[0].shares.speedup(cores, spec.Lanes, spec.Batch))
	}
	return nil
}
