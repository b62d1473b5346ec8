package plan

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/pause"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/kernel"
	"pupil/internal/kernel/transformer"
	"pupil/internal/task"
	"pupil/internal/teach/dryrun"
	"pupil/internal/teach/extract"
	"pupil/storage/diskcache"
)

// machine is where the long computations of planning run, unless a cluster takes them.
type machine interface {
	// extract runs the draft's teacher on the training images in the workspace, or on a sample of them.
	extract(ctx context.Context, d draft, o extract.Options, c extract.TeachConfig) (pass, error)

	// quantizes reports whether a network is faster in int8.
	quantizes(model *recipe.Model) bool

	// int8Change returns by what share of their length int8 changes a teacher's features, or 0 if that is known to be little.
	int8Change(ctx context.Context, o extract.Options) (float64, error)

	// timeSteps trains the probe's job for a short while, with some overrides.
	timeSteps(ctx context.Context, p probe, overrides []string) (stepTime, error)

	// surveyed tells a machine with a clock of its own that so many images have been read.
	surveyed(images int)

	now() time.Time
}

// pass is the result of a teacher's pass over images.
type pass struct {
	*extract.Result
	sample bool // the teacher was given only a sample of the job's images
}

// speed is what a plan must know of its executor.
type speed struct {
	machines recipe.Requirements // with only the fields that describe those that will run the job
	power    float64             // the threads of all of them, over this machine's cores
	here     bool                // the job runs on this machine, within its container's limits and on its disk
	others   bool                // they are not just this machine, so they lack its cached features

	cores   int     // of this machine, in whose minutes all paces are given
	quota   float64 // the share of their time that its container may use
	speedup float64 // how many times as fast as this machine a teacher runs

	deferred bool // planning extracts features only from a sample, and leaves the rest to the run
	uploads  bool // a model must be sent to the executor before it can be tried
	measured bool // the run's own machines have been timed
	stocked  bool // it plans as if every stock teacher had been downloaded
}

// speedOf is the speed of a machine with some cores and some bytes of memory and cache, which plans for the machines of a Config.
func speedOf(c Config, cores int, memory, cache int64) speed {
	m := recipe.Requirements{Workers: max(1, c.Workers), Threads: cmp.Or(c.Cores, cores), Cores: c.Threads, Network: c.Network, Memory: c.Memory, Cache: cache}
	if m.Measuring = min(m.Threads, cores); c.Cores == 0 {
		m.Memory = cmp.Or(c.Memory, memory)
	}
	return speed{machines: m, power: float64(m.Workers*m.Threads) / float64(cores), others: m.Workers > 1 || c.Cores > 0, cores: cores, quota: 1, speedup: 1}
}

// whole is how many cores this machine amounts to.
func (s speed) whole() float64 { return s.quota * float64(s.cores) }

// localMachine is this machine.
type localMachine struct {
	request
	threads int     // with which steps are measured
	power   float64 // the cores that these get, by their container's quota
}

func newLocalMachine(r request) (machine, speed) {
	s := speedOf(r.Config, system.Cores(), system.UsableMemory(), diskcache.New("", diskcache.DefaultSize, nil).Capacity())
	s.quota = system.Power() / float64(s.cores)
	power := float64(s.machines.Measuring)
	if s.here = !r.ForCluster && (r.Inclusive || !s.others); s.here {
		power = min(power, system.Power())
		s.machines.Memory = cmp.Or(r.Memory, system.UsableMemory())
		s.machines.Cache = system.SpaceAt(cmp.Or(os.Getenv("PUPIL_CACHE_DIR"), diskcache.DefaultFolder(""))).Bound(s.machines.Cache)
	}
	return &localMachine{r, s.machines.Measuring, power}, s
}

func (*localMachine) now() time.Time { return pause.Now() }
func (*localMachine) surveyed(int)   {}

func (l *localMachine) extract(ctx context.Context, d draft, o extract.Options, c extract.TeachConfig) (_ pass, err error) {
	if c.Store, err = l.work.bucket(wire.FeaturesFolder); err != nil {
		return pass{}, err
	}
	result, err := o.Teach(ctx, c)
	return pass{result, d.survey.sample}, err
}

func (*localMachine) quantizes(model *recipe.Model) bool {
	if model.Patch > 0 {
		return transformer.QuantizingPays()
	}
	return kernel.QuantizingPays()
}

func (*localMachine) int8Change(ctx context.Context, o extract.Options) (float64, error) {
	j, err := o.Open(ctx)
	if err != nil {
		return 0, err
	}
	change, err := dryrun.Job{Job: j}.QuantizedChange(ctx)
	if err != nil {
		return 0, fmt.Errorf("measure the effect of int8 on the teacher: %w", err)
	}
	return change.Median, nil
}

// ShortRun is a short run on this machine, whose steps the planner times.
type ShortRun struct {
	Spec    *job.Spec
	Folder  string
	Threads int               // of its one worker
	Step    func(wire.Report) // is told of each step
	Stop    <-chan struct{}   // is closed when enough steps have been timed
}

// timeSteps starts a worker, as `pupil run` would.
func (l *localMachine) timeSteps(ctx context.Context, p probe, overrides []string) (stepTime, error) {
	const steps, runFolder = 60, "measured"
	overrides = append(withoutSaving(steps), overrides...)
	defer l.work.remove(probeFolder, runFolder)
	spec, err := p.job(ctx, overrides)
	if err != nil {
		return stepTime{}, err
	}
	watch := &stopwatch{bar: l.Progress("measuring", "steps"), until: pause.Now().Add(p.duration()), stop: make(chan struct{})}
	err = l.Train(ctx, ShortRun{Spec: spec, Folder: l.work.path(runFolder), Threads: l.threads, Step: watch.add, Stop: watch.stop})
	watch.bar.Close()
	if err != nil {
		return stepTime{}, err
	}
	seconds, busy := watch.step(l.power)
	if busy {
		l.warn("this machine is busy with other work; the time estimate assumes that it is idle")
	}
	return stepTime{seconds, median(watch.teacher)}, nil
}

// stopwatch collects the steps of a run that is measured. It stops the run when the time is over.
type stopwatch struct {
	bar       task.Progress
	until     time.Time
	stop      chan struct{}
	stopped   bool
	seconds   []float64 // that each step took
	processor []float64 // the processor seconds of each step
	teacher   []float64 // the teacher's share in each step
}

func (s *stopwatch) add(r wire.Report) {
	s.bar.Set(r.Step, r.Total)
	if paused := pause.Ago().Seconds() < r.Seconds; paused && (len(s.seconds) > 0 || r.Step < r.Total) {
		return
	}
	s.seconds, s.processor = append(s.seconds, r.Seconds), append(s.processor, r.Health[wire.ProcessorSeconds])
	s.teacher = append(s.teacher, r.Health[wire.TeacherShare])
	least := 6
	if r.Seconds > 2 { // as with a large teacher; so long a step hardly notices a cold start
		least = 2
	}
	if !s.stopped && len(s.seconds) >= least && pause.Now().After(s.until) {
		s.stopped = true
		close(s.stop)
	}
}

// step returns how long a step takes on so many idle cores. The machine is busy if the steps took longer than their processor time explains.
// A quota stops a process only now and then, so most short steps are quicker than it allows in the long run.
func (s *stopwatch) step(cores float64) (seconds float64, busy bool) {
	const (
		parallel = 0.85 // of the threads' time is used while a step has work for all
		slower   = 1.5
	)
	least := median(s.processor) / cores
	wall, alone := max(least, median(s.seconds)), least/parallel
	if alone == 0 || wall <= slower*alone {
		return wall, false
	}
	return alone, true
}

// median leaves out the first steps, which allocate memory.
func median(v []float64) float64 {
	const cold = 3
	v = slices.Sorted(slices.Values(v[min(cold, len(v)-1):]))
	return v[len(v)/2]
}
