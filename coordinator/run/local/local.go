// Package local runs a whole job on this machine, with an embedded broker, a coordinator with its durable log, and worker processes. A run's state is in
// one folder, from which it resumes after a stop, a failure or a kill.
package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/deadline"
	"pupil/coordinator/raftlog"
	"pupil/coordinator/stage"
	"pupil/internal/base/pause"
	"pupil/internal/base/schema"
	"pupil/internal/base/system"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
	"pupil/storage"
	"pupil/storage/checkpoint"
)

// Config says what to run, and how.
type Config struct {
	Spec         *job.Spec
	Program      string         // as the user called it, for the hint on how to continue
	LogLevel     string         // of the workers
	JobFile      string         // as the user named it, for the hint on how to continue
	Overrides    []string       // KEY=VALUE of --set, for the hint as well; they are in Spec already
	Hint         string         // the command that resumes the run; "": pupil run with these settings
	Storage      string         // folder or URL of the run; "": a new one below runs/
	Resume       bool           // resume the run in Storage, or with the newest one of the job
	Workers      int            // processes; at least 1
	MinWorkers   int            // with fewer the job waits; at least 1
	Respawn      int            // how often a worker's process that has died is replaced by a new one, each
	Threads      int            // of each worker; at least 1
	WorkerBinary string         // "": next to this executable
	DataPlane    wire.DataPlane // "": wire.LocalPlane
	Page         string         // host:port of a web page about the run, on this machine; "": none
	TeacherCache string         // folder in which the workers keep the teacher's outputs; "": none

	TeacherCacheSize string // its limit, as 20GB; "": the worker's default

	TraceURL   string // collector of the workers' traces; "": what their environment says
	TraceEvery int    // one of so many steps is traced; 0: the worker's default

	Deadline *deadline.Plan   // to keep by changing the length of the job in JobFile; nil: the job stays as it is
	Planning *phases.Timeline // of the command that has just made the job; may be nil

	OnlySteps     bool // the student is not evaluated, and its folder not completed
	SharesProcess bool // other goroutines run networks meanwhile, so the kernels must stay as they are

	Version string // of this build
	Display Display
	Logger  *slog.Logger
}

// Display shows a run to a person.
type Display interface {
	Notice(text string)     // a line
	Progress(r wire.Report) // a committed step
	Close()                 // no more progress comes
}

// Failure is a run that ended before its last step. Its message says why and how to continue.
type Failure struct {
	Reason string
	Step   int    // committed steps
	Hint   string // the command that resumes it
}

func (f *Failure) Error() string {
	return fmt.Sprintf("the job failed after step %d: %s\nresume with: %s", f.Step, f.Reason, f.Hint)
}

// Run runs a job to its end. A close of stop lets it finish its step, save a checkpoint and end; the end of ctx ends
// it at once. The Summary's outcome is "finished" or "stopped"; a run that failed gives a *Failure. When training is done
// and only its evaluation failed or was interrupted, there are a Summary and an error.
func Run(ctx context.Context, c Config, stop <-chan struct{}) (*evaluate.Summary, error) {
	if c.Spec.Pack != nil && !c.Spec.Trains() {
		return nil, refuse("pack requires a cluster (coordinator submit); on one machine, use pupil data import")
	}
	if !c.Spec.Trains() {
		return nil, refuse("teacher.only requires a cluster (coordinator submit); on one machine, use pupil preview or pupil extract")
	}
	if !c.Resume {
		var err error
		if c.Spec, err = pin(ctx, c, nil); err != nil {
			return nil, err
		}
		if err := checkInputs(ctx, c, nil); err != nil {
			return nil, err
		}
	}
	var page net.Listener
	if c.Page != "" {
		var err error
		if page, err = listenPage(c.Page); err != nil {
			return nil, err
		}
		defer page.Close()
	}
	place, err := open(ctx, c, time.Now())
	if err != nil {
		return nil, err
	}
	if done, err := place.summary(ctx, wire.SummaryName); done != nil || err != nil {
		return done, err
	}
	c.Spec = place.spec
	if c.Resume {
		if err := checkInputs(ctx, c, place.bucket); err != nil {
			return nil, err
		}
		if err := place.accept(ctx); err != nil {
			return nil, err
		}
	}
	if err := stage.Copy(ctx, c.Spec, place.bucket, c.notice); system.DiskFull(err) {
		detail(c.Display, fmt.Sprintf("the run keeps no copy of its pretrained models, and reads them from the cache: %v", err))
	} else if err != nil {
		return nil, err
	}
	if place.where == place.folder {
		detail(c.Display, "run folder: "+place.folder)
	} else {
		detail(c.Display, "run: "+place.where+"; logs: "+place.folder)
	}
	e := &execution{config: c, place: place, page: page, pacer: newPacer(c.Deadline)}
	summary, err := e.run(ctx, stop)
	c.Display.Close()
	if err != nil || summary.Outcome != string(cluster.Finished) {
		return summary, err
	}
	if c.OnlySteps {
		return summary, nil
	}
	// The evaluation can be interrupted, and is then made by --resume.
	if err := place.put(ctx, trainedName, summary); err != nil {
		return nil, err
	}
	evaluating, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-stop:
			cancel()
		case <-evaluating.Done():
		}
	}()
	timeline := summary.Timeline.Enter(phases.Evaluation, time.Now())
	if err := e.evaluate(evaluating, summary); err != nil {
		return summary, err
	}
	summary.Timeline = timeline.Until(time.Now())
	return summary, place.put(ctx, wire.SummaryName, summary)
}

// summary returns what a finished run has reached, or nil.
func (r *run) summary(ctx context.Context, name string) (*evaluate.Summary, error) {
	data, err := storage.ReadAll(ctx, r.bucket, name, 1<<20)
	if errors.Is(err, storage.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var s evaluate.Summary
	if err := schema.One(data, &s); err != nil {
		return nil, fmt.Errorf("%s in %s: %w", name, r.where, err)
	}
	return &s, nil
}

// silence is how long a worker or the coordinator may be silent. On one machine a death is seen at once, by the end of the
// process, and a busy machine can hold up any process for seconds.
const silence = 15 * time.Second

// execution is one start of a run.
type execution struct {
	config   Config
	place    *run
	page     net.Listener // nil: none
	service  *control.Service
	progress tally
	pacer    *pacer
}

func (e *execution) run(ctx context.Context, stop <-chan struct{}) (*evaluate.Summary, error) {
	broker, err := control.StartBroker(control.BrokerOptions{})
	if err != nil {
		return nil, err
	}
	defer broker.Close()
	log, err := raftlog.Open(ctx, filepath.Join(e.place.folder, raftFolder), raftlog.Options{Logger: e.config.Logger})
	if err != nil {
		return nil, err
	}
	defer log.Close()
	c := control.DefaultConfig()
	c.Timeout = silence
	c.Decide.Backoff, c.Decide.MaxDeaths = 0, 0 // the workers share one machine, and the supervisor deals with their deaths
	c.Broker, c.Log, c.Version, c.Logger = broker, log, e.config.Version, e.config.Logger
	c.DataPlane = e.dataPlane()
	c.OnReport = func(r wire.Report) {
		e.progress.add(pause.Now(), r)
		e.pacer.observe(r)
		e.config.Display.Progress(r)
	}
	if e.service, err = control.New(c); err != nil {
		return nil, err
	}
	serving, halt := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() { ended <- e.service.Run(serving) }()
	if e.page != nil {
		defer e.servePage(e.page, broker, log)()
	}
	summary, err := e.train(ctx, broker, log, stop)
	halt()
	return summary, errors.Join(err, <-ended)
}

// train starts the workers, submits the run and waits for its end.
func (e *execution) train(ctx context.Context, broker *control.Broker, log *raftlog.Log, stop <-chan struct{}) (*evaluate.Summary, error) {
	finished, err := e.submit(ctx, log)
	if finished != nil || err != nil {
		return finished, err
	}
	workers, err := supervise(ctx, e, broker)
	if err != nil {
		return nil, err
	}
	defer workers.stopAll()
	watch, cancel := context.WithCancel(ctx)
	defer cancel()
	changes := e.service.Watch(watch)
	news, look := newEventReporter(log.State()), LookProgress{}
	var stalled stall
	due, retiming, resumed := e.pacer.due, false, uint64(0)
	for {
		select {
		case <-workers.alone:
			s := e.service.Status()
			if s.Phase.Over() { // the run ended first, and this select took the other one
				return e.conclude(s)
			}
			return nil, &Failure{Reason: "no workers are left; " + workers.last, Step: s.Step, Hint: e.hint()}
		case s, open := <-changes:
			if !open && ctx.Err() != nil {
				return nil, fmt.Errorf("interrupted; resume with: %s", e.hint())
			}
			if !open {
				return nil, fmt.Errorf("the coordinator stopped; resume with: %s", e.hint())
			}
			stalled.observe(s.Events, news.reported)
			news.report(s.Events, e.config.Display)
			look.Report(s.Look(s.State.Run(s.Run), time.Now()), e.config.Display)
			e.progress.keepTimings(s.Workers)
			switch {
			case !s.Phase.Over() || s.State.Sequence < resumed:
			case s.Phase != cluster.Stopped || !retiming:
				return e.conclude(s)
			default:
				if err := e.retime(ctx, s.Step); err != nil {
					return nil, fmt.Errorf("change the job's length: %w; resume with: %s", err, e.hint())
				}
				retiming, news.retimed, resumed = false, true, log.State().Sequence
			}
		case <-due:
			retiming = true
			if err := e.service.Stop(ctx, "to change its length"); err != nil {
				return nil, err
			}
		case <-stalled.expired:
			return nil, &Failure{Reason: "it was stopped, but could not be saved: " + stalled.reason, Step: e.service.Status().Step, Hint: e.hint()}
		case <-stop:
			stop, due, retiming = nil, nil, false
			stalled.stop()
			e.config.Display.Notice("stopping: finishing the step and saving a checkpoint; interrupt again to exit immediately")
			if err := e.service.Stop(ctx, "interrupted by the user"); err != nil {
				return nil, err
			}
		}
	}
}

// submit gives the run to the coordinator: a new one, or one that its log knows already. Of one whose training has
// finished it returns the summary; only the evaluation is missing.
func (e *execution) submit(ctx context.Context, log *raftlog.Log) (finished *evaluate.Summary, err error) {
	sub := e.submission()
	if err := e.findCheckpoint(ctx, &sub); err != nil {
		return nil, err
	}
	if log.State().Run(sub.Run) == nil {
		return nil, e.service.Submit(ctx, sub)
	}
	// A run that was under way waits, since its coordinator was gone; or has finished, if all its workers had said so.
	err = e.service.Resume(ctx, sub)
	if known := log.State().Run(sub.Run); known.Phase == cluster.Finished {
		return e.finished(ctx, log.State(), known)
	}
	return nil, err
}

func (e *execution) submission() cluster.Submission {
	c := e.config
	return cluster.Submission{
		Run: e.place.name, Spec: c.Spec, Digest: c.Spec.Digest(), Storage: e.place.url, MinWorkers: min(c.MinWorkers, c.Workers), Workers: c.Workers, Restore: -1,
		Planning: c.Planning,
	}
}

// finished is the summary of a run whose training ended in an earlier start.
func (e *execution) finished(ctx context.Context, state *cluster.State, r *cluster.Run) (*evaluate.Summary, error) {
	e.config.Display.Notice("training has already finished")
	if s, err := e.place.summary(ctx, trainedName); s != nil || err != nil {
		return s, err
	}
	return e.conclude(control.Status{Phase: r.Phase, Step: r.EndedStep, Total: r.EndedStep, Weights: r.Weights, State: state})
}

// findCheckpoint has a submission begin from the newest whole checkpoint, if there is one, and says why newer ones are not used.
func (e *execution) findCheckpoint(ctx context.Context, sub *cluster.Submission) error {
	newest, refused, err := checkpoint.Latest(ctx, e.place.bucket)
	for _, f := range refused {
		sub.Passed = append(sub.Passed, f.String())
		e.config.Display.Notice(f.String())
	}
	switch {
	case errors.Is(err, checkpoint.ErrNone):
		if e.config.Resume {
			e.config.Display.Notice("there is no checkpoint yet; starting at step 1")
		}
		return nil
	case err != nil:
		return err
	}
	e.config.Display.Notice(fmt.Sprintf("resuming after step %d", newest.Step))
	sub.Restore, sub.RestoreKernel = newest.Step, newest.Kernel
	return nil
}

// conclude turns the end of a run into a summary or a failure.
func (e *execution) conclude(s control.Status) (*evaluate.Summary, error) {
	if s.Phase == cluster.Failed {
		return nil, &Failure{Reason: s.Reason, Step: s.Step, Hint: e.hint()}
	}
	c := e.config
	out := &evaluate.Summary{
		Job: c.Spec.Name, Outcome: string(s.Phase), Steps: s.Step, TotalSteps: s.Total, Workers: c.Workers, Threads: c.Threads,
		Seconds: e.progress.seconds(), ImagesPerSecond: e.progress.imagesPerSecond(),
		SkippedImages: e.progress.skipped, SaturatedValues: e.progress.saturated,
		WeightsSHA256: s.Weights, JobDigest: c.Spec.Digest(), Version: c.Version,
		Folder: e.place.where, Ended: time.Now().UTC(), Faces: c.Spec.Dataset.Faces,
		Communication: communication(slices.Collect(maps.Values(e.progress.workers))),
	}
	if last := e.progress.last; last != nil {
		out.Loss, out.MutualInformation, out.TotalSteps = last.Loss, last.MutualInformation, last.Total
		out.PlannedSteps = int(last.Health[wire.PlannedSteps])
		out.UsedClasses, out.Health = int(last.Health["used_classes"]), e.progress.health
	}
	if out.TotalSteps == 0 { // no worker has reported
		out.TotalSteps = c.Spec.Steps
	}
	out.CutFrom = e.pacer.cutFrom(cmp.Or(out.PlannedSteps, out.TotalSteps))
	if r := s.State.Run(e.place.name); r != nil {
		out.Kernel, out.Timeline = r.Kernel, r.Timeline
	}
	if s.Phase == cluster.Stopped {
		out.Resume = e.hint()
	}
	return out, nil
}
