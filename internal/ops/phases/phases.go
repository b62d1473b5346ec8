// Package phases records where a job's time goes, from the user's command to the student, and how busy its workers are meanwhile.
package phases

import (
	"slices"
	"time"
)

// The phases, in their usual order. Those before Waiting, and the last one, are the client's.
const (
	Reading     = "reading"
	Packing     = "packing"
	Choosing    = "choosing"
	Trials      = "trials"
	Extracting  = "extracting"
	Checking    = "checking"
	Timing      = "timing"
	Uploading   = "uploading"
	Waiting     = "waiting"
	Teacher     = "teacher"
	Gathering   = "gathering"
	Loading     = "loading"
	Steps       = "steps"
	Evaluation  = "evaluation"
	Downloading = "downloading"
)

// The bounds of a Timeline, which the coordinators keep for each run.
const (
	MostPhases  = 48
	MostWorkers = 32 // that a phase names; the others count only in its totals
)

// Timeline is a job's phases in their order. A name comes up again after a hand-over, a lost worker or a resume.
//
// A Timeline never changes, so copies of the coordinators' state can share it. Its methods return a new one, and nil is an empty one.
type Timeline struct {
	Phases []Phase   `json:"phases"`
	Since  time.Time `json:"since,omitzero"` // from which on the last phase's time is not yet in its Seconds; zero: that phase has ended
}

// Phase is a stretch of time in which a job does one thing.
type Phase struct {
	Name    string  `json:"name"`
	Seconds float64 `json:"seconds"`

	Threads int     `json:"threads,omitempty"`     // of the workers that the job had or could have had; 0: unknown
	CPU     float64 `json:"cpu_seconds,omitempty"` // that those workers spent on the job
	Workers []Work  `json:"workers,omitempty"`
}

// Work is one worker's part of a phase.
type Work struct {
	Worker  string  `json:"worker"`
	Threads int     `json:"threads"`
	CPU     float64 `json:"cpu_seconds"`
}

// Usage is what all workers that a job has, or could have, have computed since its last Usage.
type Usage []Work

// Busy is the share of their time in which the phase's threads computed.
func (p Phase) Busy() float64 {
	if p.Threads == 0 || p.Seconds == 0 {
		return 0
	}
	return min(1, p.CPU/p.Seconds/float64(p.Threads))
}

func (p *Phase) add(other Phase) {
	p.Seconds, p.Threads, p.CPU, p.Workers = p.Seconds+other.Seconds, max(p.Threads, other.Threads), p.CPU+other.CPU, slices.Clone(p.Workers)
	for _, w := range other.Workers {
		if i := slices.IndexFunc(p.Workers, func(known Work) bool { return known.Worker == w.Worker }); i >= 0 {
			p.Workers[i].CPU += w.CPU
		} else if len(p.Workers) < MostWorkers {
			p.Workers = append(p.Workers, w)
		}
	}
}

func (t *Timeline) clone() *Timeline {
	if t == nil {
		return &Timeline{}
	}
	return &Timeline{slices.Clone(t.Phases), t.Since}
}

// current names the phase that is under way, or is "".
func (t *Timeline) current() string {
	if t == nil || t.Since.IsZero() || len(t.Phases) == 0 {
		return ""
	}
	return t.Phases[len(t.Phases)-1].Name
}

// Enter ends the current phase and begins another, unless that has the same name. The name "" stops the clock.
func (t *Timeline) Enter(name string, at time.Time) *Timeline {
	if name == t.current() {
		return t
	}
	next := t.charge(Phase{Seconds: max(0, at.Sub(t.clone().Since).Seconds())}).clone() // a new leader's clock may be behind
	if next.Since = (time.Time{}); name == "" {
		return next
	}
	if len(next.Phases) >= MostPhases {
		next.Phases = append(totals(next.Phases[:MostPhases*2/3]), next.Phases[MostPhases*2/3:]...)
	}
	next.Phases, next.Since = append(next.Phases, Phase{Name: name}), at
	return next
}

// Until returns the timeline as it stands at some moment, with its clock stopped.
func (t *Timeline) Until(at time.Time) *Timeline { return t.Enter("", at) }

// Charge adds the workers' time to the current phase. u may be nil.
func (t *Timeline) Charge(u *Usage) *Timeline {
	if u == nil {
		return t
	}
	p := Phase{Workers: *u}
	for _, w := range *u {
		p.Threads, p.CPU = p.Threads+w.Threads, p.CPU+w.CPU
	}
	return t.charge(p)
}

func (t *Timeline) charge(p Phase) *Timeline {
	if t.current() == "" {
		return t
	}
	next := t.clone()
	next.Phases[len(next.Phases)-1].add(p)
	return next
}

// Totals adds up the phases of each name, in the order in which the names first come up.
func (t *Timeline) Totals() []Phase { return totals(t.clone().Phases) }

func totals(all []Phase) (sums []Phase) {
	for _, p := range all {
		if i := slices.IndexFunc(sums, func(sum Phase) bool { return sum.Name == p.Name }); i >= 0 {
			sums[i].add(p)
		} else {
			sums = append(sums, p)
		}
	}
	return sums
}

// Total adds up all phases.
func (t *Timeline) Total() Phase {
	sum := Phase{Name: "in all"}
	for _, p := range t.clone().Phases {
		sum.add(p)
	}
	return sum
}
