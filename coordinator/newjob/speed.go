package newjob

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/local"
	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/app/dryrun"
	"pupil/internal/base/system"
	"pupil/internal/learn/lowrank"
)

// machines fills in which machines the job is for.
func (c Config) machines(w *recipe.Requirements) {
	w.Workers, w.Threads, w.Measuring, w.Memory = c.Workers, cmp.Or(c.Cores, system.Cores()), c.measuring(), c.Memory
	w.Cores, w.Network = c.Threads, c.Network
	if c.Cores == 0 {
		w.Memory = cmp.Or(c.Memory, system.Memory())
	}
}

// measuring is the number of threads with which steps are measured.
func (c Config) measuring() int { return min(cmp.Or(c.Cores, system.Cores()), system.Cores()) }

// maxWorkers is the number of workers that a job's run should take; 0: one for each lane, as it does anyway.
func (c Config) maxWorkers(s recipe.Summary) int {
	if s.Machines < min(c.Workers, s.Lanes) {
		return s.Machines
	}
	return 0
}

// extractionMinutes is the minutes that the run's teacher needs before the first step, if it needs so many more on this machine. Other machines lack what this one has
// cached, and share the work.
func (m *maker) extractionMinutes(here float64) float64 {
	r := m.result
	if r.Look == nil || m.Inclusive || m.delegates() || m.Workers <= 1 && m.Cores == 0 {
		return here
	}
	return max(here, pace(r.Look)*float64(r.Look.Images)) * float64(system.Cores()) / float64(r.Machines*r.Cores)
}

// fit shares the job among the machines and gives it its length. Where so few passes over the images fit into the time that a faster network would learn
// more, it is taken. It returns what it has last given to Fit.
func (m *maker) fit(ctx context.Context, r *recipe.Recipe) (step, teacher float64, err error) {
	for first := true; ; first = false {
		if r.Needs, err = m.needs(ctx, r); err != nil {
			return 0, 0, fmt.Errorf("estimate the job's memory use: %w", err)
		}
		var enough bool
		for round := range 2 { // the first gives a plan, whose own lanes the second measures
			probe, fresh := r.Probe()
			if round > 0 && !fresh {
				break
			}
			if step, teacher, err = m.measure(ctx, r, probe); err != nil {
				return 0, 0, fmt.Errorf("measure the training speed: %w", err)
			}
			enough = r.Fit(step, teacher)
		}
		if first && m.calibrate(ctx, r, step) {
			enough = r.Fit(step, teacher)
		}
		measured := r.Summary()
		if ctx.Err() != nil || enough || !r.Faster() {
			return step, teacher, ctx.Err()
		}
		hopeless := func(next recipe.Summary) bool { // even if a step's time falls with its pixels
			pixels := float64(next.Size*next.Size) / float64(measured.Size*measured.Size)
			return next.Architecture == measured.Architecture && pixels < 1 && !r.Fit(step*pixels, teacher)
		}
		for hopeless(r.Summary()) && r.Faster() {
		}
	}
}

// needs finds out what the job's steps take of a worker.
func (m *maker) needs(ctx context.Context, r *recipe.Recipe) (needs recipe.Needs, err error) {
	spec, err := m.spec(r, r.WithoutTeacher())
	if err != nil {
		return needs, err
	}
	j, err := dryrun.Open(ctx, spec)
	if err != nil {
		return needs, err
	}
	networks, err := j.Networks(0, "")
	if err != nil {
		return needs, err
	}
	for _, n := range networks {
		activations, gradients := n.Inference.Activations, int64(0)
		if t := n.Training; t != nil {
			activations, gradients = t.Activations, t.Gradients
		}
		needs.Shared += n.Peak.Lane - activations - gradients
		needs.Lane += gradients
		needs.Picture += activations / int64(max(1, n.Batch))
		needs.Gradients += gradients
	}
	if needs.Projections, err = j.Sketch(lowrank.Ranks{Backbone: recipe.GradientRank}, r.StoredFeatures()); err != nil {
		return needs, err
	}
	needs.Lean, err = j.Sketch(lowrank.Ranks{Backbone: recipe.GradientRank, Projection: recipe.ProjectionRank}, r.StoredFeatures())
	return needs, err
}

// withoutSaving are the overrides of a run of some steps that is only timed.
func withoutSaving(steps int) []string {
	return []string{fmt.Sprintf("steps=%d", steps), "dataset.test=", "checkpoint.every=1000000", "student.continues=false", "evaluate.exemplars=0"}
}

// measure trains the job for some steps, as `coordinator run` would, and returns the seconds of a step and the teacher's share in them.
func (m *maker) measure(ctx context.Context, r *recipe.Recipe, more []string) (step, teacher float64, err error) {
	const steps = 60
	overrides := append(withoutSaving(steps), more...)
	spec, err := m.spec(r, overrides)
	if err != nil {
		return 0, 0, err
	}
	if m.detects { // without the teacher, the images may have no labels
		defer os.RemoveAll(filepath.Join(m.work, probeFolder))
		if err := m.writeProbe(ctx, spec); err != nil {
			return 0, 0, err
		}
	}
	storage := filepath.Join(m.work, "measured")
	defer os.RemoveAll(storage)
	watch := &stopwatch{bar: m.Progress("measuring", "steps"), until: time.Now().Add(m.probeTime()), stop: make(chan struct{})}
	_, err = local.Run(ctx, local.Config{
		Spec: spec, Program: os.Args[0], LogLevel: "warn", JobFile: m.result.Job, Overrides: overrides, Storage: storage, Workers: 1, MinWorkers: 1, Threads: m.measuring(),
		WorkerBinary: m.WorkerBinary, Version: m.Version, Display: watch, Logger: m.Logger,
	}, watch.stop)
	watch.bar.Close()
	var failure *local.Failure
	if errors.As(err, &failure) {
		return 0, 0, errors.New(failure.Reason)
	}
	if err != nil && (!watch.stopped || ctx.Err() != nil) { // a run that ends with its last step says that its evaluation was interrupted
		return 0, 0, err
	}
	step, busy := watch.step(m.measuring())
	if busy {
		m.warn("this machine is busy with other work; the time estimate assumes that it is idle")
	}
	return step, median(watch.teacher), nil
}

// stopwatch is the display of a run that is measured. It stops the run when the time is over.
type stopwatch struct {
	bar       Progress
	until     time.Time
	stop      chan struct{}
	stopped   bool
	seconds   []float64 // of the steps
	processor []float64 // likewise, of all threads
	teacher   []float64 // its share
}

func (s *stopwatch) Notice(string) {}
func (s *stopwatch) Close()        {}

func (s *stopwatch) Progress(r wire.Report) {
	s.seconds, s.processor = append(s.seconds, r.Seconds), append(s.processor, r.Health[wire.ProcessorSeconds])
	s.teacher = append(s.teacher, r.Health[wire.TeacherShare])
	s.bar.Set(r.Step, r.Total)
	least := 6
	if r.Seconds > 2 { // as with a large teacher; so long a step hardly notices a cold start
		least = 2
	}
	if !s.stopped && len(s.seconds) >= least && time.Now().After(s.until) {
		s.stopped = true
		close(s.stop)
	}
}

// step is the time of a step when nothing else runs on the machine, and whether something does: steps then take longer than their processor time
// explains.
func (s *stopwatch) step(threads int) (seconds float64, busy bool) {
	const (
		parallel = 0.85 // of the threads' time is used while a step has work for all
		slower   = 1.5
	)
	wall, alone := median(s.seconds), median(s.processor)/float64(threads)/parallel
	if alone == 0 || wall <= slower*alone {
		return wall, false
	}
	return alone, true
}

// median leaves out the first steps, in which memory is taken.
func median(v []float64) float64 {
	const cold = 3
	v = slices.Sorted(slices.Values(v[min(cold, len(v)-1):]))
	return v[len(v)/2]
}
