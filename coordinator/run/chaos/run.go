package chaos

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/audit"
	"pupil/coordinator/cluster"
	"pupil/internal/base/plural"
	"pupil/internal/base/random"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Config says what is run, and what is done to it.
type Config struct {
	Spec          *job.Spec
	Schedule      Schedule
	Workers       int            // at the beginning; at least 1
	Coordinators  int            // 1, 3 or 5
	Threads       int            // of a worker; at least 1
	WorkerTimeout time.Duration  // a worker that is silent for so long is lost
	Netns         bool           // each process is on a host of its own, a network namespace; see CheckNetns
	External      bool           // a broker that runs by itself, in place of one in each coordinator
	DataPlane     wire.DataPlane // which way the workers' sums go; "": as serve has it by default
	Storage       string         // s3:// URL of an empty prefix for the runs; "": they are in Folder
	Folder        string         // for the processes' state and logs; made afresh
	Binaries      Binaries
	Say           func(string)  // what happens, a line each; called from several goroutines
	Keep          func(*Report) // the report as it is after each fault, not complete; nil: nobody wants it

	Evaluate bool // both runs end with their evaluation, during which one loses that worker and the leader

	Quiet *Quiet // an earlier run of the job to compare with; nil: one is made

	// Refit is the job with another number of steps. When it is there, the pace is measured first, and both runs make as
	// many steps as the schedule takes at it, and a reserve. Nil: the job as it is.
	Refit func(steps int) (*job.Spec, error)
}

// Validate lists all that is wrong.
func (c Config) Validate() error {
	var errs []error
	if c.Workers < 1 {
		errs = append(errs, fmt.Errorf("workers is %d; it must be at least 1", c.Workers))
	}
	if c.Coordinators != 1 && c.Coordinators != 3 && c.Coordinators != 5 {
		errs = append(errs, fmt.Errorf("coordinators is %d; it must be 1, 3 or 5", c.Coordinators))
	}
	if c.Threads < 1 {
		errs = append(errs, fmt.Errorf("threads is %d; it must be at least 1", c.Threads))
	}
	if c.WorkerTimeout < time.Second {
		errs = append(errs, fmt.Errorf("worker timeout is %s; it must be at least 1s", c.WorkerTimeout))
	}
	if c.Netns {
		errs = append(errs, CheckNetns())
	}
	if c.DataPlane != "" {
		errs = append(errs, c.DataPlane.Validate())
	}
	if c.DataPlane == wire.LocalPlane {
		errs = append(errs, errors.New("the data plane local is only for pupil run; a cluster uses auto, mesh or broker"))
	}
	if c.Storage != "" {
		errs = append(errs, ParseStore(c.Storage))
	}
	if s := c.Spec; s != nil && s.Teacher != nil && (s.Teacher.Only || s.Teacher.Store != "") {
		errs = append(errs, errors.New("the job has teacher.only or teacher.store; remove them: each run must compute the features itself, and train a student to compare"))
	}
	if c.Spec != nil && c.Spec.Pack != nil && c.Spec.Trains() {
		errs = append(errs, errors.New("the job both packs images and trains; remove pack.for to try the packing, or the pack section to try the training"))
	} else if c.Spec != nil && c.Spec.Pack != nil && (c.Refit != nil || c.Evaluate) {
		errs = append(errs, errors.New("the job only packs images, so it has no steps to fit and no student to evaluate"))
	}
	if c.Quiet != nil && c.Evaluate && c.Quiet.Evaluation == "" {
		errs = append(errs, fmt.Errorf("the quiet run in %s was not evaluated; repeat it with --evaluate", c.Quiet.From))
	}
	if c.Quiet != nil {
		errs = append(errs, c.Quiet.of(c.Spec))
	}
	for i, f := range c.Schedule.Faults {
		if f.needsNetns() && !c.Netns {
			errs = append(errs, fmt.Errorf("faults[%d]: %s requires network namespaces (--netns): on loopback, only workers can be cut off", i, f))
		}
		if f.Do == Slow && f.Whom == runsBucket && c.Storage == "" {
			errs = append(errs, fmt.Errorf("faults[%d]: %s requires a store (--storage): a folder has no network link", i, f))
		}
		if f.Do == Full && c.Storage == "" && os.Geteuid() != 0 {
			errs = append(errs, fmt.Errorf("faults[%d]: %w", i, errNeedsRoot))
		}
		name, number, _ := strings.Cut(f.Whom, "-")
		var n int
		if _, err := fmt.Sscan(number, &n); err != nil {
			continue
		}
		if name == "coordinator" && n >= c.Coordinators {
			errs = append(errs, fmt.Errorf("faults[%d] targets %s; there %s only %s", i, f.Whom,
				plural.Word(c.Coordinators, "is", "are"), plural.Count(c.Coordinators, "coordinator")))
		}
	}
	return errors.Join(append(errs, c.Schedule.Validate())...)
}

// dataPlane is DataPlane, or what serve has by default.
func (c Config) dataPlane() wire.DataPlane {
	switch {
	case c.DataPlane != "" && (c.DataPlane != wire.AutoPlane || !c.External):
		return c.DataPlane
	case c.External:
		return wire.BrokerPlane
	}
	return wire.AutoPlane
}

// outcome is how a run ended, or where it is.
type outcome struct {
	*api.Detail // nil while it runs
	commits     []commit
	lost        int // committed steps that were made again
	made        []Injected
	crashed     []string      // the names of processes
	look        *Look         // nil: the job has none
	audit       *audit.Report // nil while it runs
	evaluation  string        // hash of the student's folder; "": it was not evaluated
}

// Run makes the quiet run, unless there is one, then the one with the faults, and compares them. A report comes also with an
// error: with ErrDiffers, which says what is wrong with the result, and when the run with the faults was broken off.
func Run(ctx context.Context, c Config) (*Report, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.Storage != "" {
		if err := c.checkEmpty(ctx); err != nil {
			return nil, err
		}
	}
	if c.Refit != nil {
		if err := c.fit(ctx); err != nil {
			return nil, fmt.Errorf("fit the steps: %w", err)
		}
	}
	quiet, err := c.quietRun(ctx)
	if err != nil {
		return nil, fmt.Errorf("quiet run: %w", err)
	}
	end := c.Schedule.End().Round(time.Second)
	if took := quiet.took().Round(time.Second); took < end {
		c.Say(fmt.Sprintf("the quiet run took about %s, but the schedule takes %s, so the faults after the job's end will be skipped; give the job more steps, "+
			"or use --fit-steps without --quiet", took, end))
	}
	c.Say(fmt.Sprintf("run with faults: %s, %s, %s over %s", plural.Count(c.Workers, "worker"), plural.Count(c.Coordinators, "coordinator"),
		plural.Count(len(c.Schedule.Faults), "fault"), end))
	struck, err := once(ctx, c, "struck", c.Coordinators, c.Schedule, func(so *outcome) {
		if c.Keep != nil {
			c.Keep(report(c, quiet, so))
		}
	})
	if struck == nil {
		return nil, fmt.Errorf("run with faults: %w", err)
	}
	r := report(c, quiet, struck)
	if err != nil {
		return r, fmt.Errorf("run with faults: %w", err)
	}
	return r, r.conclude()
}

// checkEmpty makes sure that the store answers, and that nothing lies where the runs will.
func (c Config) checkEmpty(ctx context.Context) error {
	b, err := buckets.Open(ctx, c.Storage)
	if err != nil {
		return err
	}
	found, err := b.List(ctx, "")
	if err != nil {
		return err
	}
	if len(found) > 0 {
		return fmt.Errorf("%s is not empty (it contains %s); give an empty prefix", location.Redact(c.Storage), found[0].Key)
	}
	return nil
}

// RemoveRuns deletes what the runs have left on a store.
func (c Config) RemoveRuns(ctx context.Context) error {
	b, err := buckets.Open(ctx, c.Storage)
	if err != nil {
		return err
	}
	found, err := b.List(ctx, "")
	for _, o := range found {
		err = errors.Join(err, b.Delete(ctx, o.Key))
	}
	return err
}

// undisturbed trains the job without faults.
func (c Config) undisturbed(ctx context.Context, name string) (*outcome, error) {
	o, err := once(ctx, c, name, 1, Schedule{}, nil)
	if err != nil {
		return nil, err
	}
	if o.Phase != cluster.Finished {
		return nil, fmt.Errorf("the job %s without faults: %s; fix that first", o.Phase, o.Reason)
	}
	if len(o.crashed) > 0 {
		return nil, fmt.Errorf("%s crashed without any fault; logs are in %s", strings.Join(o.crashed, ", "), c.Folder)
	}
	return o, nil
}

const (
	paceSteps = 100  // what the pace is measured with
	reserve   = 0.15 // share of steps that a job gets beyond its schedule, since the machine may become faster
)

// fit gives the job as many steps as the schedule takes at the pace of a short run.
func (c *Config) fit(ctx context.Context) error {
	c.Say(fmt.Sprintf("pace: %d steps", paceSteps))
	short := *c
	var err error
	if short.Spec, err = c.Refit(paceSteps); err != nil {
		return err
	}
	o, err := short.undisturbed(ctx, "pace")
	if err != nil {
		return err
	}
	step := gap(0.25, o.commits) // the start, and whoever else uses the machine for a while, only make steps slower
	if step <= 0 {
		return errors.New("no two consecutive steps were observed; try again")
	}
	steps := fitted(c.Schedule.End(), step)
	c.Say(fmt.Sprintf("a step takes %.0f ms, and the schedule %s: %s, with a reserve of %.0f%%", 1000*step,
		c.Schedule.End().Round(time.Second), plural.Count(steps, "step"), 100*reserve))
	c.Spec, err = c.Refit(steps)
	return err
}

// fitted are the steps of a number of seconds each that fill a time, and the reserve. What faults take comes on top.
func fitted(end time.Duration, step float64) int {
	return max(1, int(math.Ceil((1+reserve)*end.Seconds()/step)))
}

const runName = "chaos"

// once runs the job in a site of its own. The outcome comes with an error, too, when training had begun. keep is told after
// each fault.
func once(ctx context.Context, c Config, name string, coordinators int, schedule Schedule, keep func(*outcome)) (*outcome, error) {
	s, err := openSite(ctx, c, filepath.Join(c.Folder, name), coordinators, schedule)
	defer s.close()
	if err != nil {
		return nil, err
	}
	out, err := s.train(ctx, c, schedule, keep)
	if err != nil {
		return out, s.died(err)
	}
	place, finished := s.bucket.behind(runName), out.Phase == cluster.Finished
	if c.Spec.Pack != nil { // its datasets take the place of weights, and it has no steps to audit
		out.audit = &audit.Report{ExactlyOnce: true}
		out.Weights, err = digestOf(ctx, place, packedFolder)
		return out, err
	}
	if c.Evaluate && finished {
		if out.evaluation, err = evaluated(ctx, place); err != nil {
			return out, err
		}
	}
	out.audit, err = s.auditRun(ctx, c.Spec, out.Detail)
	return out, err
}

// train submits the job and strikes it until it has ended.
func (s *site) train(ctx context.Context, c Config, schedule Schedule, keep func(*outcome)) (*outcome, error) {
	t, err := follow(s, runName)
	if err != nil {
		return nil, err
	}
	defer t.close()
	defer t.watch(ctx, s.record)()
	sub := api.Submission{Run: runName, Storage: s.bucket.url(runName), MinWorkers: 1, Workers: c.Workers, Evaluate: c.Evaluate}
	if sub.Spec, err = placed(c.Spec, sub.Storage); err != nil {
		return nil, err
	}
	if _, err := s.client.Submit(ctx, sub); err != nil {
		return nil, fmt.Errorf("submit the job: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	in := &injector{
		site: s, report: c.Say, random: random.New(purposeChaos, schedule.Seed, 1), place: s.bucket.behind(runName),
	}
	sofar := func() *outcome {
		o := &outcome{made: in.list(), crashed: in.crashed()}
		o.commits, o.lost = t.commits()
		o.look = t.look.report(o.made, c.Workers)
		return o
	}
	if keep != nil {
		in.keep = func() { keep(sofar()) }
	}
	p := &progress{name: filepath.Base(s.folder), planned: len(schedule.Faults)}
	var background sync.WaitGroup
	background.Go(func() {
		begun := func(ctx context.Context) error { return t.await(ctx, 1) }
		if c.Spec.Looks() || c.Spec.Pack != nil {
			begun = t.look.await
		}
		if begun(ctx) == nil { // faults are counted from then
			in.run(ctx, schedule, t)
		}
	})
	if c.Evaluate && len(schedule.Faults) > 0 {
		background.Go(func() { in.strikeEvaluation(ctx) })
	}
	background.Go(func() { p.report(ctx, t, in, c.Say) })
	err = s.awaitEnd(ctx, p)
	cancel() // whoever is away comes back
	background.Wait()
	in.pending.Wait()
	if err != nil {
		return sofar(), err
	}
	if n := len(schedule.Faults) - len(in.list()); n > 0 {
		c.Say(fmt.Sprintf("the job ended before %d of %s were due, so they were skipped", n, plural.Count(len(schedule.Faults), "fault")))
	}
	o := sofar()
	o.Detail, err = s.client.Run(context.WithoutCancel(ctx), runName)
	return o, err
}

var errOver = errors.New("the run is over")

// awaitEnd follows the run until it is over.
func (s *site) awaitEnd(ctx context.Context, p *progress) error {
	err := s.client.Watch(ctx, func(status *api.Status) error {
		for _, r := range status.Runs {
			if r.Run != runName {
				continue
			}
			p.total.Store(int64(r.Total))
			if r.StepSeconds > 0 && len(r.Workers) > 0 {
				s.holders.Store(&r.Workers)
			}
			if r.Phase.Over() {
				return errOver
			}
		}
		return nil
	})
	if errors.Is(err, errOver) {
		return nil
	}
	return err
}

// auditRun proves the use of samples by the ledger and by what the workers have recorded.
func (s *site) auditRun(ctx context.Context, spec *job.Spec, d *api.Detail) (*audit.Report, error) {
	l := audit.Ledger{Run: runName, Committed: d.Committed}
	for _, x := range d.Spans {
		l.Spans = append(l.Spans, cluster.Span{Generation: x.Generation, From: x.From, To: x.To})
	}
	r, err := audit.Run(ctx, spec, l)
	if err == nil {
		err = r.Compare(ctx, spec, s.record)
	}
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	return r, nil
}
