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
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"pupil/coordinator/newjob"
	"pupil/coordinator/wire"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/storage/dataset"
	"pupil/storage/dir"
)

// wholeJob measures how much sooner several machines get from the command to the student.
type wholeJob struct {
	minutes     float64
	sets        []string
	gains       map[string]string
	link        int
	work, words string

	args []string // of coordinator train, without its folder
}

// clusterTraining is a training on emulated machines. Its times are those of the machines that they stand for.
type clusterTraining struct {
	training
	Busy     float64 `json:"busy"`      // share of the time in which the workers computed
	Client   float64 `json:"client"`    // its share of all computing
	PeakGB   float64 `json:"worker_gb"` // resident in the largest worker
	Slowdown float64 `json:"slowdown"`  // by which the Timeline's seconds are still to be divided
}

const wholeJobHelp = `.

The arguments are those of coordinator train, without its folder, and the images need a test folder. This machine first trains
alone for --minutes. Each cluster then plans for that time divided by a gain, but gets the same teachers, pixels and number
of views, however long these take.

With --boxes-from-words, IMAGES is a set in YOLO's format. The student learns train/images without their labels, and is measured
by its AP50 on test.

The workers and the client stand for machines like this one, as in scale-out: their CPU and all links are slowed by the same
factor, and times are divided by it. No features are cached, but the workers have the models. They read everything else over the
coordinator's link. The programs' own timers are not slowed, and a slowed thread can use its whole machine, which both flatter
the cluster a little. It needs root, iproute2 and the cpu controller of cgroups.`

func wholeJobCommand() *cobra.Command {
	var b wholeJob
	cmd := &cobra.Command{
		Use: "whole-job -- IMAGES [FLAG]...", Short: "Time coordinator train on emulated clusters, for the same work (resumable)", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			b.args = args
			return b.run(cmd.Context())
		},
	}
	cmd.Long = cmd.Short + wholeJobHelp
	f := cmd.Flags()
	f.Float64Var(&b.minutes, "minutes", 45, "time for one machine")
	f.StringToStringVar(&b.gains, "gains", map[string]string{"2": "1.9", "8": "7"}, "WORKERS=GAIN,...: the clusters, and the gains that they plan for")
	f.StringArrayVar(&b.sets, "set", nil, "KEY=VALUE for the clusters' jobs alone (repeatable)")
	f.StringVar(&b.words, "boxes-from-words", "", "learn boxes from these names of the classes alone, in the order of their numbers, such as cat,dog")
	f.IntVar(&b.link, "link", 1000, "rate of each machine's link, in Mbit/s in each direction")
	f.StringVar(&b.work, "work", "runs/whole-job", "folder for the results; delete a case's file to measure it again")
	return cmd
}

func (b *wholeJob) run(ctx context.Context) (err error) {
	gains := map[int]float64{}
	for count, text := range b.gains {
		workers, _ := strconv.Atoi(count)
		if gains[workers], _ = strconv.ParseFloat(text, 64); workers < 1 || !(gains[workers] > 0) {
			return config.Usagef("--gains has %s=%s; give a number of workers and a gain above 0, such as 8=5", count, text)
		}
	}
	name := fmt.Sprintf("%s-%08x", filepath.Base(b.args[0]), crc32.ChecksumIEEE(fmt.Append([]byte(b.words), b.args, b.minutes, b.link)))
	if b.work, err = filepath.Abs(filepath.Join(b.work, name)); err != nil {
		return err
	}
	if b.words != "" {
		if b.args, err = boxesFromWords(b.args, b.words, filepath.Join(b.work, "set")); err != nil {
			return err
		}
	}
	alone, err := trainOnce(ctx, filepath.Join(b.work, "alone"), b.minutes, true, b.args...)
	if err != nil {
		return err
	} else if alone.accuracy() == 0 {
		return config.Usagef("the student was not measured; give images with a test folder")
	}
	same, err := sameWork(filepath.Join(b.work, "alone"), alone)
	if err != nil {
		return err
	}
	b.args = append(b.args, same...)
	for _, set := range b.sets {
		b.args = append(b.args, "--set="+set)
	}
	return b.compare(ctx, alone, gains)
}

// compare trains on each cluster, and prints the results beside those of one machine.
func (b *wholeJob) compare(ctx context.Context, alone training, gains map[int]float64) error {
	header("machines", "seconds", "forecast", "times as soon", "accuracy", "images", "batch", "steps", "workers busy", "the client's share", "a worker's peak")
	row := func(workers int, t training, more string) {
		fmt.Printf("| %d | %.0f | %.0f | %.2f | %.1f | %d | %d | %d | %s |\n", workers, t.Wall, alone.expected(workers), alone.Wall/t.Wall, t.accuracy(), t.Init.Train,
			t.Init.Batch, t.Steps, more)
	}
	row(1, alone, " | | ")
	defer printPhases(1, alone.Timeline, 1)
	for _, workers := range slices.Sorted(maps.Keys(gains)) {
		folder := filepath.Join(b.work, fmt.Sprintf("%d-workers-%g-%08x", workers, gains[workers], crc32.ChecksumIEEE(fmt.Append(nil, b.sets))))
		t, err := remember(folder+".json", func() (clusterTraining, error) { return b.train(ctx, folder, workers, alone.Wall/60/gains[workers]) })
		if err != nil {
			return fmt.Errorf("%d workers: %w", workers, cmp.Or(ctx.Err(), err))
		}
		row(workers, t.training, fmt.Sprintf("%.0f%% | %.1f%% | %.1f GB", 100*t.Busy, 100*t.Client, t.PeakGB))
		defer printPhases(workers, t.Timeline, t.Slowdown)
	}
	return nil
}

// train gives the job some minutes on a new cluster.
func (b *wholeJob) train(ctx context.Context, folder string, workers int, minutes float64) (t clusterTraining, err error) {
	if err := errors.Join(os.RemoveAll(folder), os.MkdirAll(folder, 0o755)); err != nil {
		return t, err
	}
	defer os.RemoveAll(filepath.Join(folder, "cluster"))
	e, err := newEmulation(workers+1, system.Cores(), 0) // the last machine is the client's
	if err != nil {
		return t, err
	}
	defer e.close()
	e.threads = e.cores
	listen := e.coordinator.Address + ":7070"
	c, err := newCluster(ctx, filepath.Join(folder, "cluster"), listen)
	if err != nil {
		return t, err
	}
	defer c.close()
	if _, err := c.launch(e.coordinator.Command(c.serve(listen, e.slowed(workers, workerTimeout)))); err != nil {
		return t, err
	}
	processes, err := b.startWorkers(c, e, workers)
	if err != nil {
		return t, err
	}
	client, slowdown := e.machines[workers], e.slowdown(workers)
	link := tokenBucket(1e6 * float64(b.link) / slowdown)
	if err := errors.Join(e.slow(workers, b.link), e.coordinator.Limit(link...), client.Limit(link...), client.cpu.limit(e.share(workers))); err != nil {
		return t, err
	}
	var out bytes.Buffer
	argv := slices.Concat([]string{"bin/coordinator", "train"}, b.args, []string{filepath.Join(folder, "student"), "--json", "--for-cluster", fmt.Sprint("--minutes=", minutes*slowdown)})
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
	return t, json.Unmarshal(out.Bytes(), &t)
}

// startWorkers starts them at full speed, with the models in their caches. They do not see the coordinator's folder.
func (b *wholeJob) startWorkers(c *ownCluster, e *emulation, workers int) (all []*os.Process, err error) {
	home := func(worker int) string { return filepath.Join(filepath.Dir(c.data), fmt.Sprint("worker-", worker)) }
	if err := errors.Join(e.reset(workers), os.MkdirAll(c.data, 0o700)); err != nil {
		return nil, err
	}
	for i, m := range e.machines[:workers] {
		hidden := []string{"unshare", "--mount", "sh", "-c", `mount -t tmpfs none "$0" && exec "$@"`, c.data}
		join := []string{"bin/worker", "join", "--threads", fmt.Sprint(e.threads), "--id", fmt.Sprint("worker-", i)}
		p, err := c.launch(m.cpu.command(m.Command(append(hidden, join...))), caches(home(i))...)
		if err != nil {
			return nil, err
		}
		if all = append(all, p); i > 0 {
			continue
		}
		if err := b.warmUp(c, e); err != nil {
			return nil, fmt.Errorf("give the workers the models: %w", err)
		}
		models, _ := filepath.Glob(filepath.Join(home(0), "blocks", "weights-*")) // the pattern is valid
		for k := 1; k < workers; k++ {
			err = errors.Join(err, os.MkdirAll(filepath.Join(home(k), "blocks"), 0o755))
			for _, file := range models {
				err = errors.Join(err, os.Link(file, filepath.Join(home(k), "blocks", filepath.Base(file))))
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return all, c.awaitWorkers(workers)
}

// warmUp runs a step of the single machine's job on a few of its images, and removes their features.
func (b *wholeJob) warmUp(c *ownCluster, e *emulation) error {
	job, few := filepath.Join(b.work, "alone", "job"), filepath.Join(filepath.Dir(c.data), "few")
	if err := packFew(c.living, filepath.Join(job, dataset.SplitTrain), few); err != nil {
		return err
	}
	submit := c.command(e.coordinator.Command([]string{
		"bin/coordinator", "submit", filepath.Join(job, newjob.File), "--wait", "--evaluate=false", "--patience=1m", "--set=dataset.train=" + few,
		"--set=dataset.test=", "--set=dataset.validation=", "--set=steps=1", "--set=batch=2", "--set=lanes=1", "--set=retime=null",
	}))
	const unseen = "the teacher does not see" // so few images may not show a detector each class
	if out, err := submit.CombinedOutput(); err != nil && !bytes.Contains(out, []byte(unseen)) {
		return fmt.Errorf("%w\n%s", err, out)
	}
	stores, _ := filepath.Glob(filepath.Join(filepath.Dir(c.data), "*", wire.FeaturesFolder)) // the patterns are valid
	shared, _ := filepath.Glob(filepath.Join(c.data, "*", wire.FeaturesFolder))
	var err error
	for _, folder := range append(stores, shared...) {
		err = errors.Join(err, os.RemoveAll(folder))
	}
	return err
}

// packFew packs about two images of each class of a dataset into another.
func packFew(ctx context.Context, from, to string) error {
	in, err := dir.New(from)
	out, other := dir.New(to)
	if err := errors.Join(err, other); err != nil {
		return err
	}
	d, err := dataset.Open(ctx, in)
	if err != nil {
		return err
	}
	images, err := d.Spread(ctx, 2*len(d.Manifest().Classes)+4)
	s, other := d.Source(ctx)
	if err := errors.Join(err, other); err != nil {
		return err
	}
	s.Images = subset.Pick(s.Images, images)
	_, _, err = dataset.Import(ctx, out, s, dataset.ImportOptions{})
	return err
}

// processorSeconds is the time that some processes have computed for.
func processorSeconds(all []*os.Process) (sum float64) {
	for _, p := range all {
		_, _, seconds := readStat(fmt.Sprintf("/proc/%d/stat", p.Pid))
		sum += seconds
	}
	return sum
}
