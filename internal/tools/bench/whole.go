//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/sleep"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/job/wire"
)

// wholeJob measures how much sooner several machines get from the command to the student.
type wholeJob struct {
	resultFlags
	minutes  float64
	same     bool
	sets     []string
	machines []int
	link     int
	work     string

	args   []string // of coordinator train, without its folder
	shared []string // the clusters' further flags
	images int      // for training
}

// clusterTraining is a training on emulated machines. Its times are those of the machines that they stand for.
type clusterTraining struct {
	training
	Busy     float64 `json:"busy"`      // share of the time in which the workers computed
	Client   float64 `json:"client"`    // its share of all computing
	PeakGB   float64 `json:"worker_gb"` // resident in the largest worker
	SetAside int     `json:"set_aside"` // how often the run took one of its equal workers for a weak one
	Slowdown float64 `json:"slowdown"`  // by which the Timeline's seconds are still to be divided
}

const wholeJobHelp = `.

The arguments are those of coordinator train, without its folder. This machine first trains alone for --minutes. Each
cluster then gets the same command with --for-cluster, and the minutes that the first plan has forecast for it. It chooses
everything else itself, so the table says how much it has learned: its teacher, pixels, views and epochs. With --same-work
it is given those of the single machine instead, and chooses only its batch and how to exchange gradients.

The workers and the client stand for machines like this one: their CPU and all links are slowed by the same
factor, and times are divided by it. No features are cached, but the workers have the models. They read everything else over the
coordinator's link. The coordinator's patience with workers is slowed too. The programs' other timers are not, and a slowed
thread can use its whole machine, which both flatter the cluster a little. It needs root, iproute2 and the cpu controller
of cgroups.`

func wholeJobCommand() *cobra.Command {
	var b wholeJob
	cmd := &cobra.Command{
		Use: "whole-job -- IMAGES [FLAG]...", Short: "Time coordinator train on one machine and on emulated clusters (resumable)", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			b.args = args
			return b.run(cmd.Context())
		},
	}
	cmd.Long = cmd.Short + wholeJobHelp
	f := cmd.Flags()
	f.Float64Var(&b.minutes, "minutes", 45, "time for one machine")
	f.IntSliceVar(&b.machines, "machines", []int{2, 8}, "sizes of the clusters, from 2, 4 and 8")
	f.BoolVar(&b.same, "same-work", false, "give the clusters the single machine's teacher, pixels, views and epochs")
	f.StringArrayVar(&b.sets, "set", nil, "KEY=VALUE for the clusters' jobs alone (repeatable)")
	b.addTo(cmd)
	f.IntVar(&b.link, "link", 1000, "rate of each machine's link, in Mbit/s in each direction")
	f.StringVar(&b.work, "work", "runs/whole-job", "folder for the results; delete a case's file to measure it again")
	return cmd
}

func (b *wholeJob) run(ctx context.Context) (err error) {
	if slices.ContainsFunc(b.machines, func(n int) bool { return n != 2 && n != 4 && n != 8 }) {
		return config.Usagef("--machines is %v; choose from 2, 4 and 8", b.machines)
	}
	name := fmt.Sprintf("%s-%08x", filepath.Base(b.args[0]), crc32.ChecksumIEEE(fmt.Append(nil, b.args, b.minutes, b.link)))
	if b.work, err = filepath.Abs(filepath.Join(b.work, name)); err != nil {
		return err
	}
	alone, err := trainOnce(ctx, filepath.Join(b.work, "alone"), b.minutes, b.args...)
	if err != nil {
		return err
	}
	if b.images = alone.Init.Train; b.same {
		work, err := workloadIn(filepath.Join(b.work, "alone"))
		if err != nil {
			return err
		}
		b.shared = work.flags(alone.epochs())
	}
	for _, set := range b.sets {
		b.shared = append(b.shared, "--set="+set)
	}
	return b.compare(ctx, alone)
}

// compare trains on each cluster, and prints the results beside those of one machine.
func (b *wholeJob) compare(ctx context.Context, alone training) error {
	header("machines", "seconds", "forecast", "times as soon", "score", "teacher", "pixels", "views", "epochs", "batch", "peak GB", "workers busy", "the client's share", "set aside")
	row := func(f recipe.Forecast, t training, folder, more string) error {
		t.Recipe = alone.Recipe
		r, err := b.describe(ctx, t, folder, b.minutes)
		if err != nil {
			return err
		}
		if r.Forecast, r.Epochs = math.Round(60*f.Minutes), math.Round(10*t.epochs())/10; f.Machines > 1 {
			r.Machines, r.SameWork = f.Machines, b.same
		}
		fmt.Printf("| %d | %.0f | %.0f | %.2f | %s | %s | %d | %d | %g | %d | %.1f | %s |\n",
			f.Machines, t.Wall, r.Forecast, alone.Wall/t.Wall, r.Score, r.Teacher, t.Init.Size, r.Views, r.Epochs, t.Init.Batch, r.GB, more)
		return b.keep(r)
	}
	if err := row(alone.Init.Forecasts[0], alone, filepath.Join(b.work, "alone"), "| |"); err != nil {
		return err
	}
	defer printBound(alone)
	defer printPhases(1, alone.Timeline, 1)
	for _, f := range alone.Init.Forecasts {
		workers := f.Machines
		if !slices.Contains(b.machines, workers) {
			continue
		}
		folder := filepath.Join(b.work, fmt.Sprintf("%d-workers-%08x", workers, crc32.ChecksumIEEE(fmt.Append(nil, b.shared))))
		t, err := remember(folder+".json", func() (clusterTraining, error) { return b.train(ctx, folder, f) })
		if err == nil && b.same {
			err = checkSameWork(alone, filepath.Join(b.work, "alone"), t.training, filepath.Join(folder, "student"))
		}
		if err != nil {
			return fmt.Errorf("%d workers: %w", workers, cmp.Or(ctx.Err(), err))
		}
		t.Memory = int(1e9 * t.PeakGB)
		load := fmt.Sprintf("%.0f%% | %.1f%% | %d", 100*t.Busy, 100*t.Client, t.SetAside)
		if err := row(f, t.training, filepath.Join(folder, "student"), load); err != nil {
			return err
		}
		defer printPhases(workers, t.Timeline, t.Slowdown)
	}
	return nil
}

// train runs the command on a new cluster, for the minutes of a forecast.
func (b *wholeJob) train(ctx context.Context, folder string, f recipe.Forecast) (t clusterTraining, err error) {
	workers := f.Machines
	if err := errors.Join(os.RemoveAll(folder), os.MkdirAll(folder, 0o755)); err != nil {
		return t, err
	}
	defer os.RemoveAll(filepath.Join(folder, "cluster"))
	e, err := newEmulation(workers+1, system.Cores()) // the last machine is the client's
	if err != nil {
		return t, err
	}
	defer e.close()
	listen := e.coordinator.Address + ":7070"
	c, err := newCluster(ctx, filepath.Join(folder, "cluster"), listen)
	if err != nil {
		return t, err
	}
	defer c.close()
	if _, err := c.launch(e.serve(c, listen, workers)); err != nil {
		return t, err
	}
	processes, err := b.startWorkers(c, e, workers)
	if err != nil {
		return t, err
	}
	client, slowdown := e.machines[workers], e.slowdown(workers)
	link := tokenBucket(1e6 * float64(b.link) / slowdown)
	if err := errors.Join(e.slow(workers, b.link), e.coordinator.Limit(link...), client.Limit(link...), client.cpu.limit(e.share(workers), quotaPeriod)); err != nil {
		return t, err
	}
	var out bytes.Buffer
	argv := slices.Concat([]string{"bin/coordinator", "train"}, b.args, b.shared, []string{filepath.Join(folder, "student"), "--json", "--for-cluster", fmt.Sprint("--minutes=", f.Minutes*slowdown)})
	cmd := c.command(client.cpu.command(client.Command(argv)), caches(filepath.Join(folder, "cluster", "client"))...)
	cmd.Stdout, cmd.Stderr = &out, os.Stderr
	before := processorSeconds(processes)
	if err := t.watch(cmd); err != nil {
		return t, err
	}
	computed := processorSeconds(processes) - before
	t.Busy, t.Client = computed/(float64(workers)*e.share(workers)*t.Wall), t.CPU/(t.CPU+computed)
	t.Wall, t.Slowdown = t.Wall/slowdown, slowdown
	for _, p := range processes {
		t.PeakGB = max(t.PeakGB, peakGB(p))
	}
	t.SetAside, err = c.printSetAside()
	return t, errors.Join(err, json.Unmarshal(out.Bytes(), &t))
}

// startWorkers starts them at full speed, with the models in their caches.
func (b *wholeJob) startWorkers(c *ownCluster, e *emulation, workers int) (all []*os.Process, err error) {
	if err := errors.Join(e.reset(workers), os.MkdirAll(c.data, 0o700)); err != nil {
		return nil, err
	}
	models, err := b.fetchModels(c, e)
	if err != nil {
		return nil, fmt.Errorf("give the workers the models: %w", err)
	}
	for i, m := range e.machines[:workers] {
		home := filepath.Join(filepath.Dir(c.data), fmt.Sprint("worker-", i))
		err := os.MkdirAll(filepath.Join(home, "blocks"), 0o755)
		for _, file := range models {
			err = errors.Join(err, os.Link(file, filepath.Join(home, "blocks", filepath.Base(file))))
		}
		p, other := m.join(c, e.cores, home)
		if err := errors.Join(err, other); err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, c.awaitWorkers(workers)
}

// join starts a worker with its caches in a folder. The worker does not see the coordinator's folder.
func (m machine) join(c *ownCluster, threads int, home string) (*os.Process, error) {
	hidden := []string{"unshare", "--mount", "sh", "-c", `mount -t tmpfs none "$0" && exec "$@"`, c.data}
	join := []string{"bin/worker", "join", "--threads", fmt.Sprint(threads), "--id", filepath.Base(home)}
	return c.launch(m.cpu.command(m.Command(append(hidden, join...))), caches(home)...)
}

// fetchModels plans the job with a worker that then leaves, and returns the files of that worker's models. The cluster keeps none of its features.
func (b *wholeJob) fetchModels(c *ownCluster, e *emulation) ([]string, error) {
	home := filepath.Join(filepath.Dir(c.data), "rehearsal")
	worker, err := e.machines[0].join(c, e.cores, home)
	if err == nil {
		err = c.awaitWorkers(1)
	}
	if err != nil {
		return nil, err
	}
	if err := b.rehearse(c, e, home+"-client"); err != nil {
		return nil, err
	}
	if err := errors.Join(worker.Signal(syscall.SIGTERM), c.awaitWorkers(0), os.RemoveAll(filepath.Join(c.data, "runs", wire.FeaturesFolder))); err != nil {
		return nil, err
	}
	return filepath.Glob(filepath.Join(home, "blocks", "weights-*"))
}

// rehearse runs coordinator train until the trials are over and the teacher has begun on all images, or else until the job is submitted.
// It leaves no run on the cluster.
func (b *wholeJob) rehearse(c *ownCluster, e *emulation, folder string) error {
	const name = "rehearsal"
	var messages bytes.Buffer
	argv := slices.Concat([]string{"bin/coordinator", "train"}, b.args, b.shared, []string{folder, "--for-cluster", "--run", name, fmt.Sprint("--minutes=", b.minutes)})
	cmd := c.command(e.coordinator.Command(argv), caches(folder+"-cache")...)
	cmd.Stderr = &messages
	if err := cmd.Start(); err != nil {
		return err
	}
	ctx, ended := context.WithCancelCause(c.living)
	c.running.Go(func() { ended(errors.Join(cmd.Wait(), errors.New(messages.String()))) })
	extracts := func(r api.Run) bool { return r.Look != nil && r.Look.Images >= b.images && r.Look.Seen > 0 }
	for sleep.For(ctx, time.Second) == nil {
		if _, err := c.client.Cancel(c.living, name, "it is planned"); err == nil {
			<-ctx.Done()
			_, err := c.client.Delete(c.living, name, false)
			return err
		}
		if s, err := c.client.Status(ctx); err == nil && slices.ContainsFunc(s.Runs, extracts) && s.Find(name) == nil {
			err := cmd.Process.Signal(os.Interrupt) // the client deletes its short runs
			<-ctx.Done()
			return err
		}
	}
	return context.Cause(ctx)
}

// processorSeconds is the time that some processes have computed for.
func processorSeconds(all []*os.Process) (sum float64) {
	for _, p := range all {
		_, _, seconds := readStat(fmt.Sprintf("/proc/%d/stat", p.Pid))
		sum += seconds
	}
	return sum
}
