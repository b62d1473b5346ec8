package remote

import (
	"context"
	"sync"
	"sync/atomic"

	"pupil/coordinator/api"
	"pupil/coordinator/job"
	"pupil/internal/task"
)

// preload is newjob.Config.Preload. The terminal is the caller's until it waits, so progress shows only from then on, and notices come at the end.
func (c Client) preload(ctx context.Context, spec *job.Spec) (wait func()) {
	var (
		awaited atomic.Bool
		notices []string
		running sync.WaitGroup
	)
	quiet := c
	quiet.watch, quiet.Waiting = nil, func(string) {}
	quiet.Notice = func(text string) { notices = append(notices, text) }
	quiet.Meter = func(what, unit string) task.Progress {
		return &lateMeter{due: &awaited, open: func() task.Progress { return c.Meter(what, unit) }}
	}
	running.Go(func() {
		_, _ = quiet.runShort(ctx, shortRun{kind: "trial", spec: spec, observe: func(*api.Run) bool { return false }}) // it only saves time
	})
	return sync.OnceFunc(func() {
		awaited.Store(true)
		running.Wait()
		for _, text := range notices {
			c.Notice(text)
		}
	})
}

// lateMeter shows nothing until it is due.
type lateMeter struct {
	due   *atomic.Bool
	open  func() task.Progress
	shown task.Progress
}

func (m *lateMeter) Set(done, total int) {
	if m.shown == nil && m.due.Load() {
		m.shown = m.open()
	}
	if m.shown != nil {
		m.shown.Set(done, total)
	}
}

func (m *lateMeter) Close() {
	if m.shown != nil {
		m.shown.Close()
	}
}
