package local

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"pupil/coordinator/control"
	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
)

// supervisor starts the worker processes of a run, and looks after them. One that dies is replaced by a new one, a bounded number of times.
type supervisor struct {
	execution *execution
	binary    string
	args      []string
	users     control.Credentials
	end       context.CancelFunc
	wait      sync.WaitGroup
	alone     chan struct{} // closed when the last process has ended, and none replaces it

	mu    sync.Mutex
	alive int    // places that have a process, or will get one
	last  string // how the last one ended
}

func supervise(ctx context.Context, e *execution, broker *control.Broker) (*supervisor, error) {
	c := &supervisor{execution: e, alone: make(chan struct{}), alive: e.config.Workers}
	var err error
	if c.binary, err = WorkerBinary(e.config.WorkerBinary); err != nil {
		return nil, err
	}
	ctx, c.end = context.WithCancel(ctx)
	c.users = broker.Users()
	c.args = []string{"join", "--end-with-stdin", "--nats-url", broker.URL(), "--threads", strconv.Itoa(e.config.Threads)}
	switch e.dataPlane() {
	case wire.LocalPlane:
		c.args = append(c.args, "--ring-listen", "127.0.0.1:0", "--ring-plain")
	case wire.MeshPlane:
		c.args = append(c.args, "--ring-listen", "127.0.0.1:0")
	}
	if e.config.LogLevel != "" {
		c.args = append(c.args, "--log-level", e.config.LogLevel)
	}
	c.args = append(append(c.args, e.config.teacherCache()...), e.config.tracing()...)
	for i := range e.config.Workers {
		id := "worker-" + strconv.Itoa(i)
		p, err := c.start(ctx, id)
		if err != nil {
			c.stopAll()
			return nil, err
		}
		c.wait.Go(func() { c.monitor(ctx, p) })
	}
	return c, nil
}

func (c *supervisor) start(ctx context.Context, id string) (*process, error) {
	e := c.execution
	args := append(slices.Clone(c.args), "--id", id)
	as := c.users.WorkerAccess(id, "*", time.Time{}, "")
	env := []string{"PUPIL_NATS_USER=" + as.User, "PUPIL_NATS_PASSWORD=" + as.Password}
	env = append(env, "PUPIL_MEMORY=0") // no other machine could take lanes over, so the job may as well try
	p, err := startProcess(ctx, c.binary, id, filepath.Join(e.place.folder, logFolder), env, args)
	if err == nil {
		detail(e.config.Display, fmt.Sprintf("%s started (pid %d)", id, p.cmd.Process.Pid))
	}
	return p, err
}

// monitor waits for a process's end and replaces it, until it has left of its own will or has died too often.
func (c *supervisor) monitor(ctx context.Context, p *process) {
	pauses := sleep.Doubling(time.Second, 10*time.Second) // A process that dies at once must not keep the machine busy.
	for died := 1; ; died++ {
		how, again := p.wait()
		if ctx.Err() != nil { // the run is over
			return
		}
		reason := fmt.Sprintf("its process (pid %d) %s; log: %s", p.cmd.Process.Pid, how, p.logPath)
		if !again || died > c.execution.config.Respawn {
			c.report(ctx, p, reason, false)
			c.leaves(p.id + ": " + reason)
			return
		}
		c.report(ctx, p, reason, true)
		if ctx.Err() != nil || died > 1 && sleep.For(ctx, pauses.NextBackOff()) != nil {
			return
		}
		next, err := c.start(ctx, p.id)
		if err != nil {
			c.leaves(fmt.Sprintf("%s: %v", p.id, err))
			return
		}
		p = next
	}
}

// report tells the coordinator of a death at once: sooner than the broker could. One that a new process follows is none
// to a run that still waits for its workers. Another worker may have seen it sooner; the user hears how it died in any case.
func (c *supervisor) report(ctx context.Context, p *process, reason string, follows bool) {
	known, err := c.execution.service.WorkerEnded(context.WithoutCancel(ctx), p.id, reason, follows)
	if err != nil || known || p.cmd.ProcessState.Success() { // after the run's end nobody minds; a service that has ended neither
		return
	}
	c.execution.config.Display.Notice(p.id + ": " + reason)
}

// leaves counts a place that stays empty.
func (c *supervisor) leaves(how string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.alive--
	c.last = how
	if c.alive == 0 {
		close(c.alone)
	}
}

// stopAll ends the workers that are still there, and waits for them.
func (c *supervisor) stopAll() {
	c.end()
	c.wait.Wait()
}
