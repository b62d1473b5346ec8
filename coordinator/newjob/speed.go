package newjob

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"pupil/coordinator/job"
	"pupil/coordinator/local"
	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
)

// fit gives the job its length. Where so few passes over the pictures fit into the time that a faster network would learn more, it is taken.
func (m *maker) fit(ctx context.Context, r *recipe.Recipe) error {
	for {
		if err := m.write(r); err != nil {
			return err
		}
		step, teacher, err := m.measure(ctx, r.Untaught())
		if err != nil {
			return fmt.Errorf("measure how fast this machine trains: %w", err)
		}
		measured := r.Summary()
		if r.Fit(step, teacher) || !r.Faster() {
			return nil
		}
		hopeless := func(next recipe.Summary) bool { // even if a step's time falls with its pixels
			pixels := float64(next.Size*next.Size) / float64(measured.Size*measured.Size)
			return next.Architecture == measured.Architecture && pixels < 1 && !r.Fit(step*pixels, teacher)
		}
		for hopeless(r.Summary()) && r.Faster() {
		}
	}
}

// measure trains the job for some steps, as `coordinator run` would, and returns the seconds of a step and the teacher's share in them.
func (m *maker) measure(ctx context.Context, more []string) (step, teacher float64, err error) {
	const (
		steps = 60
		long  = 10 * time.Second
	)
	file := filepath.Join(m.work, File)
	overrides := append([]string{fmt.Sprintf("steps=%d", steps), "dataset.test=", "checkpoint.every=1000000"}, more...)
	spec, err := job.LoadWith(file, overrides)
	if err != nil {
		return 0, 0, err
	}
	storage := filepath.Join(m.work, "measured")
	defer os.RemoveAll(storage)
	watch := &stopwatch{bar: m.Progress("measuring", "steps"), until: time.Now().Add(long), stop: make(chan struct{})}
	_, err = local.Run(ctx, local.Config{
		Spec: spec, Program: os.Args[0], LogLevel: "warn", JobFile: file, Overrides: overrides, Storage: storage, Workers: 1, MinWorkers: 1, Threads: runtime.NumCPU(),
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
	step, busy := watch.step(runtime.NumCPU())
	if busy {
		m.warn("this machine is busy with other things; the job is made for the time that it takes when nothing else runs")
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
