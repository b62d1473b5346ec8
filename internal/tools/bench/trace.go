//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/job"
)

// stepTrace finds where the time of a step goes, on this machine and in an emulated cluster.
type stepTrace struct {
	machines    []int
	steps, link int
	sets        []string
	work        string
}

const traceHelp = `.

JOB.yaml has the batch and the lanes of one machine. A cluster gives each of its machines as many, and is emulated as in
whole-job. It is measured twice: its workers share one run, or each has a run of its own and exchanges nothing. Real machines
that are apart would be as fast as one, so what these lose is the emulation's own cost: they share this machine's cores and caches.

The rows come from the workers' CPU profiles, divided by a machine's cores, so they add up to the step. It needs root,
iproute2, the cpu controller of cgroups, and the worker that make bench-trace builds.`

func traceCommand() *cobra.Command {
	var b stepTrace
	cmd := forEach("trace JOB.yaml...", "Show where the time of a step goes, on one machine and on several", b.compare)
	cmd.Long = cmd.Short + traceHelp
	f := cmd.Flags()
	f.IntSliceVar(&b.machines, "machines", []int{1, 8}, "sizes of the clusters; 1 is this machine, which is not slowed")
	f.IntVar(&b.steps, "steps", 12, "steps to measure in a cluster; one machine measures five times as many")
	f.IntVar(&b.link, "link", 1000, "rate of each machine's link, in Mbit/s in each direction")
	f.StringArrayVar(&b.sets, "set", nil, "override a job key (repeatable)")
	f.StringVar(&b.work, "work", "runs/trace", "folder for the workers' profiles")
	return cmd
}

// stepPart is a row of a trace. A stack belongs to the first part that has one of its functions.
type stepPart struct {
	name    string
	markers []string
}

var stepParts = []stepPart{
	{"images", markers[decoding]},
	{"the teacher", []string{"pupil/worker/student.", "viewset.(*Pacer)", "kernel/transformer.(*", "infer.(*transformer", "train.(*lane).teach"}},
	{"the loss", []string{"train.(*lane).criterion"}},
	{"rounding gradients", []string{"train.(*exchange).give", "train.fixed["}},
	{"the optimiser", []string{"pupil/worker/optim.", "train.(*Trainer).update", "train.(*Trainer).eachMatrix", "train.(*exchange).result"}},
	{"sending and adding", append([]string{"train.(*Trainer).vote", "crypto/tls."}, markers[reducing]...)},
	{"threads that wait for each other", []string{"kernel.(*polling)", "kernel.(*sharedTask).await"}},
	{"the student", []string{"kernel.(*sharedTask).work", "pupil/internal/net/", "train.(*lane)", "gorgonia.org/"}},
}

// traced is a column of a trace. Its times are the seconds of one step on one machine.
type traced struct {
	machines int
	apart    bool // each has a run of its own

	parts []float64 // by stepParts, and then all else
	step  float64
	bytes float64
}

func (b *stepTrace) compare(ctx context.Context, file string) error {
	if b.steps < 1 || b.link < 1 || len(b.machines) == 0 || slices.Min(b.machines) < 1 {
		return config.Usagef("--machines, --steps and --link must be at least 1")
	}
	spec, err := job.Load(file, b.sets)
	if err != nil {
		return err
	}
	columns, all := []string{"ms per step"}, []traced(nil)
	for _, n := range b.machines {
		for _, runs := range slices.Compact([]int{n, 1}) {
			sets := append([]string{"epochs=0", "steps=1000", "checkpoint.every=1000"}, b.sets...)
			t, err := b.measure(ctx, file, n, runs, append(sets, fmt.Sprint("batch=", n/runs*spec.Batch), fmt.Sprint("lanes=", n/runs*spec.Lanes)))
			if t.machines, t.apart = n, runs > 1; err != nil {
				return fmt.Errorf("%s: %w", t.name(), cmp.Or(ctx.Err(), err))
			}
			columns, all = append(columns, t.name()), append(all, t)
		}
	}
	header(columns...)
	printTraces(all)
	printSpeedups(all)
	return nil
}

func (t traced) name() string {
	if t.apart {
		return fmt.Sprintf("on %d, apart", t.machines)
	}
	return fmt.Sprint("on ", t.machines)
}

// printSpeedups compares each cluster with the first column, if that is one machine. The cluster's workers that are apart come just before it.
func printSpeedups(all []traced) {
	for i, apart := range all {
		if !apart.apart || all[0].machines > 1 {
			continue
		}
		one, shared, n := all[0].step, all[i+1].step, float64(apart.machines)
		fmt.Printf("\n%g machines take %.2f times as many images a second as one, and %.2f times if they exchange nothing.\n", n, n*one/shared, n*one/apart.step)
		fmt.Printf("computed: without the emulation's own cost, they would take %.2f times as many\n", n*apart.step/shared)
	}
}

func printTraces(all []traced) {
	row := func(name string, value func(t traced) float64) {
		fmt.Printf("| %s |", name)
		for _, t := range all {
			fmt.Printf(" %.0f |", value(t))
		}
		fmt.Println()
	}
	for i, p := range append(slices.Clip(stepParts), stepPart{name: "the Go runtime, and all else"}) {
		row(p.name, func(t traced) float64 { return 1e3 * t.parts[i] })
	}
	row("idle", func(t traced) float64 {
		idle := t.step
		for _, seconds := range t.parts {
			idle -= seconds
		}
		return 1e3 * max(0, idle)
	})
	row("**the step**", func(t traced) float64 { return 1e3 * t.step })
	row("MB that a machine sends", func(t traced) float64 { return t.bytes / 1e6 })
}

// measure starts some runs of a job at full speed, slows them, and profiles some steps.
func (b *stepTrace) measure(ctx context.Context, file string, workers, runs int, sets []string) (t traced, err error) {
	const warmUp = 8 // steps at full speed, in which the teacher gets its lead with the later views
	folder, err := filepath.Abs(filepath.Join(b.work, fmt.Sprintf("%dx%d", runs, workers/runs)))
	if err := errors.Join(err, os.RemoveAll(folder), os.MkdirAll(folder, 0o755)); err != nil {
		return t, err
	}
	e, err := newEmulation(workers, system.Cores())
	if err != nil {
		return t, err
	}
	defer e.close()
	if err := e.reset(workers); err != nil {
		return t, err
	}
	r, err := e.start(ctx, folder, "bin/profile/worker", workers, "CPU_PROFILES="+folder)
	if r != nil {
		defer os.RemoveAll(filepath.Dir(r.data))
		defer r.close()
	}
	if err == nil {
		r.poll *= 25 // asking takes the workers' cores
		err = r.submit(file, sets, runs)
	}
	if err != nil {
		return t, err
	}
	steps, slowdown := b.steps, e.slowdown(workers)
	if workers == 1 {
		steps, slowdown = 5*steps, 1
		_, err = r.pass(ctx, warmUp)
	} else if _, err = r.pass(ctx, warmUp); err == nil {
		err = e.slow(workers, b.link)
	}
	if err != nil {
		return t, err
	}
	t, passed, err := r.profile(ctx, e, steps)
	if err != nil {
		return t, err
	}
	if _, err := r.printSetAside(); err != nil {
		return t, err
	}
	stacks, err := readStacks(folder, workers)
	var lists [][]string
	for _, p := range stepParts {
		lists = append(lists, p.markers)
	}
	t.step, t.parts = t.step/slowdown, secondsBy(stacks, lists)
	for i := range t.parts {
		t.parts[i] /= passed * float64(workers*e.cores)
	}
	return t, err
}

// profile has the workers profile some steps, from the end of the present one. It returns a step's real time and its traffic.
func (r *pupilRun) profile(ctx context.Context, e *emulation, steps int) (t traced, passed float64, err error) {
	toggle := func() (sent int64, err error) {
		sent, err = e.sent(len(r.workers))
		for _, p := range r.workers {
			err = errors.Join(err, toggleProfile(p.Pid))
		}
		return sent, err
	}
	if _, err := r.pass(ctx, 1); err != nil {
		return t, 0, err
	}
	began := time.Now()
	before, err := toggle()
	if err == nil {
		passed, err = r.pass(ctx, steps)
	}
	if err != nil {
		return t, 0, err
	}
	t.step = time.Since(began).Seconds() / passed
	after, err := toggle()
	t.bytes = float64(after-before) / passed / float64(len(r.workers))
	return t, passed, err
}
