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
	"pupil/internal/learn/lowrank"
)

// machines fills in which machines the job is for.
func (c Config) machines(w *recipe.Requirements) {
	w.Workers, w.Threads, w.Measuring, w.Memory = c.Workers, cmp.Or(c.Cores, host.cores), c.measuring(), c.Memory
	w.Cores, w.Network = c.Threads, c.Network
	if c.Cores == 0 {
		w.Memory = cmp.Or(c.Memory, host.memory)
	}
}

// measuring is the number of threads with which steps are measured.
func (c Config) measuring() int { return min(cmp.Or(c.Cores, host.cores), host.cores) }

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
	return max(here, pace(r.Look)*float64(r.Look.Images)) * float64(host.cores) / float64(r.Machines*r.Cores)
}

// fit shares the job among the machines and gives it its length. Where so few passes over the images fit into the time that a faster network would learn
// more, it is taken, and its speed is computed instead of measured if the probes have used up their time. It returns what it has last given to Fit.
func (m *maker) fit(ctx context.Context, r *recipe.Recipe) (step, teacher float64, err error) {
	const nearly = 0.8 // of the passes that a network should have; falling short by so little is not worth another probe
	began := host.now()
	hurried := func() bool {
		return m.Inclusive && teacher == 0 && host.now().Sub(began).Minutes() > 2*probeShare*m.Minutes
	}
	var measured recipe.Summary // the network that step is for
	for first := true; ; first = false {
		if r.Needs, err = m.needs(ctx, r); err != nil {
			return 0, 0, fmt.Errorf("estimate the job's memory use: %w", err)
		}
		var enough bool
		if next := r.Summary(); !first && hurried() && shrinks(measured, next) {
			step *= timeRatio(measured, next)
			enough = r.Fit(step, teacher)
		} else if step, teacher, enough, err = m.probe(ctx, r, hurried); err != nil {
			return 0, 0, fmt.Errorf("measure the training speed: %w", err)
		}
		if first && m.calibrate(ctx, r, step) {
			enough = r.Fit(step, teacher)
		}
		if !enough && !first {
			enough = r.Fit(nearly*step, teacher)
			r.Fit(step, teacher)
		}
		measured = r.Summary()
		if ctx.Err() != nil || enough || !r.Faster() {
			return step, teacher, ctx.Err()
		}
		hopeless := func(next recipe.Summary) bool {
			return shrinks(measured, next) && !r.Fit(nearly*step*timeRatio(measured, next), teacher)
		}
		for hopeless(r.Summary()) && r.Faster() {
		}
	}
}

// probe measures the recipe's network and fits the job to it. If that changes the lanes, it measures these too, unless it is hurried.
func (m *maker) probe(ctx context.Context, r *recipe.Recipe, hurried func() bool) (step, teacher float64, enough bool, err error) {
	if m.Extract != nil {
		r.Fit(usualStep(r.Summary(), m.measuring()), 0) // so that the first probe most likely has the final lanes
	}
	for round := range 2 {
		if round > 0 && hurried() {
			break
		}
		overrides, fresh := r.Probe()
		if round > 0 && !fresh {
			break
		}
		if step, teacher, err = m.measure(ctx, r, overrides); err != nil {
			return 0, 0, false, err
		}
		enough = r.Fit(step, teacher)
	}
	return step, teacher, enough, nil
}

// shrinks reports whether a network is another one with fewer pixels.
func shrinks(from, to recipe.Summary) bool {
	return to.Architecture == from.Architecture && to.Size < from.Size
}

// timeRatio is about what part of its time a step then takes.
func timeRatio(from, to recipe.Summary) float64 {
	const fixed = 3000 // pixels of an image that take as long as what does not depend on them
	return float64(fixed+to.Size*to.Size) / float64(fixed+from.Size*from.Size)
}

// usualStep guesses the seconds that some threads take for a step of 32 images.
func usualStep(s recipe.Summary, threads int) float64 {
	const pixel = 2e-7 // seconds on one core
	return pixel * 32 * float64(s.Size*s.Size) / float64(threads)
}

// needs finds out what the job's steps take of a worker.
func (m *maker) needs(ctx context.Context, r *recipe.Recipe) (needs recipe.Needs, err error) {
	defer os.RemoveAll(filepath.Join(m.work, probeFolder))
	spec, err := m.localProbe(ctx, r, r.WithoutTeacher())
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
	return []string{fmt.Sprintf("steps=%d", steps), "dataset.test=", "dataset.validation=", "checkpoint.every=1000000", "student.continues=false", "evaluate.exemplars=0"}
}

// measure trains the job for some steps, as `coordinator run` would, and returns the seconds of a step and the teacher's share in them.
func (m *maker) measure(ctx context.Context, r *recipe.Recipe, more []string) (step, teacher float64, err error) {
	const steps = 60
	overrides := append(withoutSaving(steps), more...)
	if t, _ := r.Teacher(); m.Extract != nil && m.TimeWorkers != nil && (t.Model == "" || t.Head.Fit || standsIn(r)) { // workers do not report a teacher's share
		if step := m.measureCluster(ctx, r); step > 0 {
			return step, 0, nil
		}
	}
	defer os.RemoveAll(filepath.Join(m.work, probeFolder))
	spec, err := m.localProbe(ctx, r, overrides)
	if err != nil {
		return 0, 0, err
	}
	if host.step != nil {
		step, teacher = host.step(spec, m.probeTime())
		return step, teacher, nil
	}
	storage := filepath.Join(m.work, "measured")
	defer os.RemoveAll(storage)
	watch := &stopwatch{bar: m.Progress("measuring", "steps"), until: host.now().Add(m.probeTime()), stop: make(chan struct{})}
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
	if !s.stopped && len(s.seconds) >= least && host.now().After(s.until) {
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
