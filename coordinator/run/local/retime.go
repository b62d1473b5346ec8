package local

import (
	"cmp"
	"context"
	"sync"
	"time"

	"pupil/coordinator/deadline"
	"pupil/internal/base/pause"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage/checkpoint"
)

// pacer decides when a run with a Deadline stops, to go on with another length.
type pacer struct {
	due chan struct{} // receives when the run should stop

	mu    sync.Mutex
	watch *deadline.Watch // nil: the run keeps its length
	last  wire.Report
	heard time.Time // when last came
	steps int       // that the job is to have once the run has stopped; 0: no change is under way
	first int       // the length before any change; 0: there was none
}

func newPacer(plan *deadline.Plan) *pacer {
	p := &pacer{due: make(chan struct{}, 1)}
	if plan != nil {
		p.watch = &deadline.Watch{Plan: *plan}
	}
	return p
}

func (p *pacer) observe(r wire.Report) {
	p.mu.Lock()
	defer p.mu.Unlock()
	const backlog = 2 * time.Second // in which the reports arrive of steps that workers have made while only the coordinator was paused
	paused := pause.Ago()-backlog < time.Since(p.heard)
	if p.last, p.heard = r, time.Now(); p.watch == nil || p.steps > 0 {
		return
	}
	if paused {
		p.watch.Interrupt()
	}
	if p.steps = p.watch.Observe(pause.Now(), r); p.steps > 0 {
		p.due <- struct{}{}
	}
}

// change ends the change under way, for a run that has stopped after a step. The two lengths are the same if it has come too late.
func (p *pacer) change(step int) (from, to int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	from, to, p.steps = p.last.Total, p.steps, 0
	if p.last.Step != step || !p.watch.Allows(p.last, to) {
		return from, from
	}
	p.first = cmp.Or(p.first, from)
	return from, to
}

// cutFrom returns the steps that were planned at first, if a run of some length has lost over a third of them. Otherwise it returns 0.
func (p *pacer) cutFrom(steps int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if 3*steps >= 2*p.first {
		return 0
	}
	return p.first
}

// retime resumes a run that the pacer has stopped after a step. The job file changes first, since a run can be resumed with a job that is ahead of its record.
func (e *execution) retime(ctx context.Context, step int) error {
	if from, to := e.pacer.change(step); from != to {
		spec := e.config.Spec.WithLength(step, to)
		if err := deadline.Record(e.config.JobFile, spec.Retime); err != nil {
			return err
		}
		record, err := e.place.record(ctx)
		if err != nil {
			return err
		}
		e.config.Spec, record.Spec, record.Digest = spec, spec, spec.Digest()
		if err := e.place.put(ctx, wire.RecordName, record); err != nil {
			return err
		}
		text := deadline.Announce(from, to) + "; the job file records the change"
		if e.pacer.cutFrom(to) > 0 {
			e.config.Display.Notice(text)
		} else {
			detail(e.config.Display, text)
		}
	}
	sub := e.submission()
	newest, _, err := checkpoint.Latest(ctx, e.place.bucket)
	if err != nil {
		return err
	}
	sub.Restore, sub.RestoreKernel = newest.Step, newest.Kernel
	return e.service.Resume(ctx, sub)
}

// continuedBy reports whether a job differs from the run's, which has some digest, only by changes of length after the newest checkpoint.
func (r *run) continuedBy(ctx context.Context, spec *job.Spec, digest string) bool {
	newest, _, err := checkpoint.Latest(ctx, r.bucket)
	return err == nil && spec.Continues(digest, newest.Step)
}
