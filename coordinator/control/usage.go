package control

import (
	"cmp"
	"math"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// meter turns the CPU time in a worker's heartbeats into that of its run. What a worker computes between two leaders is not counted.
type meter struct {
	run     string
	seconds float64 // that the log has not been told of
}

// count takes a heartbeat, before that replaces the lease's last one.
func (l *lease) count(m wire.Heartbeat) {
	if l.meter.run != l.told.Run {
		l.meter = meter{run: l.told.Run}
	}
	if l.beat.CPUSeconds > 0 {
		l.meter.seconds += max(0, m.CPUSeconds-l.beat.CPUSeconds)
	}
}

// usage reads and resets the meters of a run's workers. Idle workers are listed too, since they are what the run leaves unused.
func (s *Service) usage(run string) *phases.Usage {
	var u phases.Usage
	for _, w := range s.state.Workers {
		l := s.leases[w.ID]
		if l == nil || l.beat.CPUSeconds == 0 || cmp.Or(w.Run, w.Task.Run, run) != run {
			continue
		}
		work := phases.Work{Worker: w.ID, Threads: w.Threads}
		if l.meter.run == run {
			work.CPU, l.meter.seconds = math.Round(1000*l.meter.seconds)/1000, 0
		}
		if len(u) <= phases.MostWorkers {
			u = append(u, work)
		} else { // a timeline would not name them, so one entry will do
			rest := &u[phases.MostWorkers]
			rest.Threads, rest.CPU = rest.Threads+work.Threads, rest.CPU+work.CPU
		}
	}
	return &u
}

// looked is the command for a worker's answer to a shard.
func (s *Service) looked(m wire.Looked) cluster.Looked {
	c := cluster.Looked{Looked: m}
	if w := s.state.Worker(m.Worker); w != nil && w.Task.Turn == m.Turn {
		c.Usage = s.usage(w.Task.Run)
	}
	return c
}
