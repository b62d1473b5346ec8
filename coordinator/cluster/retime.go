package cluster

import (
	"slices"
	"time"

	"pupil/coordinator/deadline"
)

// A run with a Deadline changes its length in three commands, and keeps its workers and its place in the queue meanwhile. A YieldRequested with a Length
// has them save a checkpoint, Retimed changes the job, and Recorded lets the next generation begin. A new leader goes on from any of them.

// AwaitsLength returns the step after which the run's workers have stopped for its length to change. ok is false unless all of them have, and have saved it.
func (r *Run) AwaitsLength() (step int, ok bool) {
	if r.Length == 0 || r.Phase != Running || len(r.Endings) < len(r.Plan.Members) {
		return 0, false
	}
	step = r.newest()
	return step, !slices.ContainsFunc(r.Endings, func(e Ended) bool { return e.Outcome != Stopped || e.Step != step })
}

// Retimed gives a run that AwaitsLength the length that was asked for, unless that has come too late.
type Retimed struct {
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	From       int    `json:"from"` // the steps that the job has had; 0: it keeps them
}

func (Retimed) kind() string { return "retimed" }

func (c Retimed) apply(s *State, at time.Time) error {
	r, err := s.current(c.Run, c.Generation)
	if err != nil {
		return err
	}
	step, ok := r.AwaitsLength()
	if !ok {
		return refuse(ErrStale, "run %s has not stopped to change its length", c.Run)
	}
	if c.From > 0 {
		r.Spec = r.Spec.WithLength(step, r.Length)
		r.Digest, r.Unrecorded = r.Spec.Digest(), true
		s.event(at, r.Run, "", "%s", deadline.Announce(c.From, r.Length))
	}
	r.Length = 0
	return nil
}

// Recorded says that the record in a run's storage has the job of some digest. No checkpoint of a job may exist before that, or a cluster that is
// restored from the storage could not resume it.
type Recorded struct {
	Run    string `json:"run"`
	Digest string `json:"digest"`
}

func (Recorded) kind() string { return "recorded" }

func (c Recorded) apply(s *State, _ time.Time) error {
	r := s.Run(c.Run)
	switch {
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	case r.Digest != c.Digest:
		return refuse(ErrStale, "run %s has another job by now", c.Run)
	}
	r.Unrecorded = false
	return nil
}
