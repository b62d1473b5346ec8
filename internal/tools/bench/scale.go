//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/job"
)

// scaleOut measures how the speed of training grows with the number of machines, in an emulation on one.
type scaleOut struct {
	contest
	grid
	names             []string
	lanes, size, rank int
	warmUp            int
	sets              []string
	least             time.Duration
	work, plot        string

	file     string
	spec     *job.Spec // for one worker
	machines *emulation
	peers    []*process // one on each machine that has needed it, kept because importing PyTorch is slow
}

// trainingRun is a training on the first machines of the emulation.
type trainingRun interface {
	// advance waits for the end of a step, and returns the number of steps that have ended since the last call.
	advance(ctx context.Context) (int, error)
	close()
}

const scaleOutHelp = `.

Each worker is a real process in a network namespace, with a CPU quota. The quota, the link and its latency are slowed by the
same factor, so that the worker stands for a machine with --cores of this machine's cores, and times are divided by that factor.
Workers compute in one thread, so both programs are assumed to use all of a machine's cores perfectly. The coordinator has no
quota. TCP's retransmission timeout is slowed too; the programs' own timers are not.

JOB.yaml is a job from coordinator init. Its batch and lanes grow with the number of workers. PyTorch trains the same student
with cross-entropy, on images that are already decoded. It needs root, iproute2 and the cpu controller of cgroups.`

func clusterCommands() []*cobra.Command {
	return []*cobra.Command{wholeJobCommand(), traceCommand(), scaleOutCommand(), heapCommand()}
}

func scaleOutCommand() *cobra.Command {
	b := scaleOut{contest: contest{keepMemory: true}}
	cmd := forEach("scale-out JOB.yaml", "Compare Pupil with PyTorch's DDP on emulated machines and links (resumable)", b.run)
	cmd.Long, cmd.Args = cmd.Short+scaleOutHelp, config.Args(1, "a job file")
	f := cmd.Flags()
	f.StringSliceVar(&b.names, "systems", []string{"pupil", "pupil-low-rank", "ddp", "ddp-powersgd"}, "what to measure")
	f.IntSliceVar(&b.workers, "workers", []int{1, 2, 4, 8, 16}, "numbers of workers to measure")
	f.IntSliceVar(&b.beyond, "beyond", []int{32, 64}, "larger numbers of workers to compute")
	f.IntSliceVar(&b.links, "links", []int{100, 1000, 10000}, "rates of each machine's link, in Mbit/s in each direction")
	f.DurationVar(&b.latency, "latency", 0, "added one-way latency between machines, e.g. 1ms")
	f.IntVar(&b.cores, "cores", 8, "cores of each emulated machine")
	f.IntVar(&b.batch, "batch", 64, "images per worker and step")
	f.IntVar(&b.lanes, "lanes", 8, "lanes per worker")
	f.IntVar(&b.size, "size", 96, "input size in pixels")
	f.IntVar(&b.rank, "rank", 12, "gradient_rank, and the rank of PowerSGD")
	f.StringArrayVar(&b.sets, "set", nil, "override a job key (repeatable)")
	f.IntVar(&b.warmUp, "warm-up", 2, "steps that are not timed; the last one is already slowed")
	f.DurationVar(&b.least, "time", 8*time.Second, "time whole steps for at least this long in each case")
	f.DurationVar(&b.limit, "limit", 30*time.Second, "compute a case from the next faster link if sending a step's bytes would take longer than this")
	f.StringToIntVar(&b.steps, "steps", nil, "BATCH=STEPS,...: steps that reach a fixed accuracy, by total batch size; adds the time to that accuracy")
	f.StringToIntVar(&b.lowRankSteps, "low-rank-steps", nil, "the same for pupil-low-rank and ddp-powersgd (default: --steps)")
	f.StringVar(&b.plot, "plot", "", "SVG file to write")
	f.StringVar(&b.work, "work", "runs/scale-out", "folder for the results; delete a case's file to measure it again")
	f.StringVar(&b.python, "python", "", "a Python that has the peers (default: that of .ci/peers)")
	return cmd
}

func (b *scaleOut) run(ctx context.Context, file string) (err error) {
	if err := b.prepare(file); err != nil {
		return err
	}
	if b.folder, err = os.MkdirTemp("", "pupil-bench-"); err != nil {
		return err
	}
	defer os.RemoveAll(b.folder)
	if b.machines, err = newEmulation(slices.Max(b.workers), b.cores, b.latency); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		for _, p := range b.peers {
			p.close()
		}
		b.machines.close()
	}()
	for _, workers := range b.workers {
		for _, s := range b.systems {
			if err := b.measureLinks(ctx, s, workers); err != nil {
				return fmt.Errorf("%s, --workers %d: %w", s.name, workers, cmp.Or(ctx.Err(), err))
			}
		}
	}
	b.extrapolate()
	b.caption = fmt.Sprintf("Emulated machines of %d cores: %s at %d pixels, %d images per worker and step, rank %d, %v of added latency.",
		b.cores, b.spec.Student.Architecture, b.size, b.batch, b.rank, b.latency)
	b.print()
	if b.plot == "" {
		return nil
	}
	return os.WriteFile(b.plot, b.svg(), 0o644)
}

// prepare checks the flags and the job, and makes a folder for the results of these settings.
func (b *scaleOut) prepare(file string) (err error) {
	for _, name := range b.names {
		i := slices.IndexFunc(trainingSystems, func(s trainingSystem) bool { return s.name == name })
		if i < 0 {
			return config.Usagef("--systems has %q; give pupil, pupil-low-rank, ddp or ddp-powersgd", name)
		}
		b.systems = append(b.systems, trainingSystems[i])
	}
	if len(b.systems) == 0 || slices.Min(slices.Concat(b.workers, b.links, []int{b.cores, b.rank, b.warmUp - 1})) < 1 || b.latency < 0 {
		return config.Usagef("give at least one system; --workers, --links, --cores and --rank must be at least 1, --warm-up 2, and --latency 0")
	}
	b.workers, b.links = slices.Compact(slices.Sorted(slices.Values(b.workers))), slices.Compact(slices.Sorted(slices.Values(b.links)))
	b.file, b.cells = file, map[scaleCase]stepCost{}
	if b.spec, err = job.LoadWith(file, b.overrides(1)); err != nil {
		return err
	}
	settings, err := json.Marshal([]any{b.spec, b.cores, b.latency})
	if err != nil {
		return err
	}
	b.work = filepath.Join(b.work, fmt.Sprintf("%s-%08x", b.spec.Name, crc32.ChecksumIEEE(settings)))
	return os.MkdirAll(b.work, 0o755)
}

// overrides adapts the job to a number of workers, and keeps it from ending or saving checkpoints.
func (b *scaleOut) overrides(workers int) []string {
	return append([]string{
		fmt.Sprint("batch=", workers*b.batch), fmt.Sprint("lanes=", workers*b.lanes), fmt.Sprint("student.size=", b.size),
		"gradient_rank=0", "projection_rank=0", "epochs=0", "steps=10000", "checkpoint.every=10000",
	}, b.sets...)
}

// measureLinks measures one training at each rate, the fastest first. It starts the training only if a result is missing.
func (b *scaleOut) measureLinks(ctx context.Context, s trainingSystem, workers int) error {
	var run trainingRun
	defer func() {
		if run != nil {
			run.close()
		}
	}()
	name := s.name
	if s.lowRank {
		name = fmt.Sprint(name, "-", b.rank)
	}
	var faster scaleCase
	for _, link := range slices.Backward(b.links) {
		c := scaleCase{s, workers, link}
		file := filepath.Join(b.work, fmt.Sprintf("%s.%d-workers.%d-mbit.json", name, workers, link))
		known, ok := b.cells[faster]
		_, missing := os.Stat(file)
		switch {
		case ok && workers == 1: // it does not use its link
			b.cells[c] = known
		case ok && missing != nil && sending(known.Bytes, link)*b.machines.slowdown(workers) > b.limit.Seconds():
			b.cells[c] = known.onSlowerLink(faster.link, link)
		default:
			took, err := remember(file, func() (_ stepCost, err error) {
				if run == nil {
					if run, err = b.begin(ctx, c); err != nil {
						return stepCost{}, err
					}
				}
				return b.timeSteps(ctx, run, c)
			})
			if err != nil {
				return err
			}
			b.cells[c] = took
		}
		faster = c
	}
	return nil
}

// begin starts a training at full speed, and slows it for its last step of warm-up. The result may need closing even after an error.
func (b *scaleOut) begin(ctx context.Context, c scaleCase) (run trainingRun, err error) {
	if err := b.machines.reset(c.workers); err != nil {
		return nil, err
	}
	start := b.startPupil
	if c.system.peer {
		start = b.startDDP
	}
	rank := 0
	if c.system.lowRank {
		rank = b.rank
	}
	if run, err = start(ctx, c.workers, rank); err != nil {
		return run, err
	}
	for range b.warmUp - 1 {
		if _, err := run.advance(ctx); err != nil {
			return run, err
		}
	}
	if err := b.machines.slow(c.workers, slices.Max(b.links)); err != nil {
		return run, err
	}
	_, err = run.advance(ctx)
	return run, err
}

// timeSteps must be called just after a step has ended, so that the next one's gradients travel at the new rate.
func (b *scaleOut) timeSteps(ctx context.Context, run trainingRun, c scaleCase) (stepCost, error) {
	began := time.Now()
	if err := b.machines.setLinks(c.workers, c.link); err != nil {
		return stepCost{}, err
	}
	before, err := b.machines.sent(c.workers)
	if err != nil {
		return stepCost{}, err
	}
	if c.system.peer { // its ranks wait to be asked
		began = time.Now()
	}
	steps := 0
	for steps == 0 || time.Since(began) < b.least {
		n, err := run.advance(ctx)
		if err != nil {
			return stepCost{}, err
		}
		steps += n
	}
	wall, slowdown := time.Since(began).Seconds(), b.machines.slowdown(c.workers)
	after, err := b.machines.sent(c.workers)
	took := stepCost{Seconds: wall / slowdown / float64(steps), Bytes: float64(after-before) / float64(steps*c.workers)}
	fmt.Fprintf(os.Stderr, "%s, %d × %s: %.0f ms and %.2f MB per step (%d in %.1f s, slowed %.0f times)\n",
		c.system.name, c.workers, linkName(c.link), 1e3*took.Seconds, took.Bytes/1e6, steps, wall, slowdown)
	return took, err
}
