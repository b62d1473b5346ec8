package control

import (
	"context"
	"slices"
	"sync"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// Status is where things stand. It is not changed after it was given out.
type Status struct {
	Run         string        // the first run that is not over, or the one that ended last; "" when there was none
	Phase       cluster.Phase // of the run
	Reason      string        // why the run failed or stopped
	Generation  uint64        // of the run's newest plan; 0: none
	Step        int           // committed steps of the newest generation
	Total       int           // steps of the whole job; 0 while no worker has reported
	Report      *wire.Report  // the newest of the generation; nil: none
	Checkpoints []int         // steps, ascending
	Weights     string        // SHA-256 of the final weights
	Workers     []WorkerStatus
	Queue       []string // runs that wait for their turn
	Events      []cluster.Event
	State       *cluster.State          // all of it; not to be changed
	Reports     map[string]*wire.Report // the newest of each run's newest generation, as far as there is one
	Waiting     map[string]string       // what each run waits for that waits for workers
	Stalled     map[string]string       // why a run that has workers makes no progress, or cannot rely on its storage
	Brokered    []string                // runs whose gradients go through a broker
	Silent      []string                // coordinators that do not answer this one

	Paces map[string]float64 // mean seconds of each run's steps over the last minutes; 0: unknown
}

// WorkerStatus is a live worker.
type WorkerStatus struct {
	cluster.Worker
	Rank     int           // in the run's plan; -1: it is idle
	Lanes    []int         // that it works on
	Activity wire.Activity //
	Step     int           // of its newest heartbeat
	Times    wire.Times    // of its newest heartbeat: its last step
	Timed    int           // of its newest heartbeat: steps,
	Total    wire.Times    // and where their time went
	Looking  wire.Looking  // of its newest heartbeat
	Outage   string        // likewise
	Heard    time.Time     // when that came
	Idle     string        // why it is idle; "": it is not
}

// Status returns where things stand now.
func (s *Service) Status() Status { return s.watch.get() }

// Watch returns a channel with the newest status, at once and after each change. A reader that is slow misses those
// between, but never the last. The channel is closed when ctx or the service ends.
func (s *Service) Watch(ctx context.Context) <-chan Status { return s.watch.add(ctx) }

// publish tells the watchers where things stand.
func (s *Service) publish() { s.watch.set(s.status()) }

func (s *Service) status() Status {
	st := Status{Events: slices.Clone(s.state.Events), State: s.state, Reports: make(map[string]*wire.Report), Waiting: s.waiting, Silent: s.config.Log.Silent()}
	for name, p := range s.progress {
		if r := s.state.Run(name); r != nil && r.Plan != nil && r.Plan.Generation == p.report.Generation {
			st.Reports[name] = p.report
			if r.Phase == cluster.Running && (s.plane(r) == wire.BrokerPlane || len(r.Plan.Relayed) > 0) {
				st.Brokered = append(st.Brokered, name)
			}
		}
	}
	st.Stalled, st.Paces = s.stalled(), map[string]float64{}
	for name, c := range s.courses {
		st.Paces[name] = c.pace.mean()
	}
	r := current(s.state)
	if r != nil {
		st.Run, st.Phase, st.Reason, st.Step = r.Run, r.Phase, r.Reason, r.Position
		st.Weights, st.Checkpoints = r.Weights, slices.Clone(r.Checkpoints)
		if r.Plan != nil {
			st.Generation = r.Plan.Generation
		}
		if p := st.Reports[r.Run]; p != nil {
			st.Report, st.Step, st.Total = p, p.Step, p.Total
		}
		if r.Phase == cluster.Finished || r.Phase == cluster.Stopped {
			st.Step = max(st.Step, r.EndedStep)
		}
	}
	for _, queued := range s.state.Runs {
		if queued.Phase == cluster.Waiting && queued.Run != st.Run {
			st.Queue = append(st.Queue, queued.Run)
		}
	}
	for _, w := range s.state.Workers {
		ws := WorkerStatus{Worker: w, Rank: -1, Idle: s.idle[w.ID]}
		if l := s.leases[w.ID]; l != nil {
			ws.Activity, ws.Step, ws.Times, ws.Heard = l.beat.Activity, l.beat.Step, l.beat.Times, l.beatAt
			ws.Timed, ws.Total, ws.Looking, ws.Outage = l.beat.Timed, l.beat.Total, l.beat.Looking, l.beat.Outage
		}
		if r := s.state.Run(w.Run); r != nil && r.Plan != nil && w.Generation == r.Plan.Generation {
			ws.Rank = r.Plan.Rank(w.ID)
			ws.Lanes = r.Plan.Members[ws.Rank].Lanes
			if len(ws.Lanes) == 0 {
				ws.Idle = r.Laneless()
			}
		}
		st.Workers = append(st.Workers, ws)
	}
	return st
}

// current is the active run, or the one that has ended last.
func current(s *cluster.State) *cluster.Run {
	r := s.Active()
	if r == nil {
		for i := range s.Runs {
			if r == nil || !s.Runs[i].Since.Before(r.Since) {
				r = &s.Runs[i]
			}
		}
	}
	return r
}

// watch hands the newest status to all who look.
type watch struct {
	mu     sync.Mutex
	now    Status
	known  bool // now was set
	closed bool
	to     map[chan Status]func() bool // with what stops waiting for the watcher's context
}

func (w *watch) get() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.now
}

func (w *watch) set(s Status) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now, w.known = s, true
	for c := range w.to {
		select {
		case <-c: // the one before was not taken
		default:
		}
		c <- s // there is room: nobody else sends
	}
}

func (w *watch) add(ctx context.Context) <-chan Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := make(chan Status, 1)
	if w.known {
		c <- w.now
	}
	if w.closed {
		close(c)
		return c
	}
	if w.to == nil {
		w.to = make(map[chan Status]func() bool)
	}
	w.to[c] = context.AfterFunc(ctx, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if _, open := w.to[c]; open {
			delete(w.to, c)
			close(c)
		}
	})
	return c
}

func (w *watch) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	for c, stop := range w.to {
		stop()
		close(c)
	}
	w.to = nil
}
