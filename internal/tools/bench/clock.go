package main

import (
	"time"

	"pupil/internal/base/system"
)

// The clocks: the CPU's for one thread, where it is what the wall clock would show on a quiet machine, and the
// wall's for several, where CPU time would leave out the waiting of one thread for another.
const (
	clockCPU  = "cpu"
	clockWall = "wall"
)

// cost is what a run took, in seconds.
type cost struct {
	CPU  float64 `json:"cpu,omitempty"` // of all threads of the process
	Wall float64 `json:"wall,omitempty"`
}

func (c cost) by(clock string) float64 {
	if clock == clockCPU {
		return c.CPU
	}
	return c.Wall
}

// each is the cost of one of several equal runs.
func (c cost) each(times int) cost { return cost{c.CPU / float64(times), c.Wall / float64(times)} }

// timed runs work.
func timed(work func() error) (c cost, err error) {
	cpu := system.ProcessorSeconds()
	start := time.Now()
	if err := work(); err != nil {
		return cost{}, err
	}
	c.Wall = time.Since(start).Seconds()
	c.CPU = system.ProcessorSeconds() - cpu
	return c, nil
}
