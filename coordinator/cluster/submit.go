package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/job/wire"
)

// Submit adds a run. It waits for its turn.
type Submit struct {
	Submission
	Found *Found `json:"found,omitempty"` // nil: a user has submitted the run
}

func (Submit) kind() string { return "submit" }

func (c Submit) apply(s *State, at time.Time) error {
	if err := c.check(); err != nil {
		return err
	}
	if r := s.Run(c.Run); r != nil {
		return refuse(ErrRefused, "run %s already exists and is %s; resume it, or give the new run another name",
			c.Run, r.Phase)
	}
	r := Run{Submission: c.Submission, Phase: Waiting, Submitted: at, Since: at, Timeline: c.Planning}
	r.Planning = nil
	s.Runs = append(s.Runs, r)
	if c.Found != nil {
		s.Runs[len(s.Runs)-1].adopt(c.Found)
		return nil
	}
	s.event(at, c.Run, "", "submitted")
	s.pass(at, &s.Runs[len(s.Runs)-1])
	return nil
}

func (c Submission) check() error {
	switch {
	case c.Run == "":
		return refuse(ErrRefused, "the run has no name")
	case c.Spec == nil:
		return refuse(ErrRefused, "run %s has no spec", c.Run)
	case c.Spec.Lanes < 1 || c.Spec.Lanes > wire.MaxLanes:
		return refuse(ErrRefused, "run %s has %d lanes; it must have 1 to %d", c.Run, c.Spec.Lanes, wire.MaxLanes)
	case c.MinWorkers < 1:
		return refuse(ErrRefused, "run %s asks for %d workers; it needs at least 1", c.Run, c.MinWorkers)
	case c.MaxWorkers < 0 || c.MaxWorkers > 0 && c.MaxWorkers < max(c.MinWorkers, c.Workers):
		return refuse(ErrRefused, "run %s takes %s at most; it asks for %d and needs %d",
			c.Run, plural.Count(c.MaxWorkers, "worker"), c.Workers, c.MinWorkers)
	case c.Workers < 0:
		return refuse(ErrRefused, "run %s waits for %d workers", c.Run, c.Workers)
	case c.Restore < -1:
		return refuse(ErrRefused, "run %s cannot begin from step %d", c.Run, c.Restore)
	}
	return nil
}

// Resume lets a run that was stopped, has failed or waits begin again from a checkpoint. The job must be the same, by
// its digest; where things lie, the storage and the number of workers may have changed.
type Resume struct {
	Submission
}

func (Resume) kind() string { return "resume" }

func (c Resume) apply(s *State, at time.Time) error {
	if err := c.check(); err != nil {
		return err
	}
	r := s.Run(c.Run)
	switch {
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s to resume", c.Run)
	case r.Phase == Running || r.Phase == Stopping:
		return refuse(ErrRefused, "run %s is already %s", c.Run, r.Phase)
	case r.Phase == Finished:
		return refuse(ErrRefused, "run %s has finished; there is nothing to resume", c.Run)
	case r.Digest != c.Digest && (len(c.Spec.Retime.After) == 0 || !c.Spec.Continues(r.Digest, c.Restore)) || r.Spec.Lanes != c.Spec.Lanes:
		return refuse(ErrRefused, "run %s was submitted with a different job (digest %.12s, now %.12s); resume with the original job, or give the new run another name", c.Run, r.Digest, c.Digest)
	}
	next := *r
	next.Submission = c.Submission
	next.Submitter, next.Planning = cmp.Or(r.Submitter, c.Submitter), nil
	next.Losses, next.StopAsked, next.Weights, next.EndedStep = nil, false, "", 0
	next.Begun, next.Kernel, next.Yielding, next.Handover, next.Fruitless = false, "", "", false, 0
	next.Paces, next.Look, next.Packed = nil, Look{}, false
	next.Need, next.Backoffs, next.Deaths = wire.Need{}, nil, Deaths{}
	next.Left, next.Found, next.UnsavedHandovers = 0, nil, 0
	kept := slices.IndexFunc(r.Checkpoints, func(step int) bool { return step > c.Restore })
	if kept >= 0 { // newer ones are not whole, or the user will not have them
		next.Checkpoints = slices.Clone(r.Checkpoints[:kept])
	}
	s.pass(at, &next)
	s.clearExclusions(c.Run)
	s.cancelShards(c.Run)
	over := r.Phase.Over()
	next.enter(Waiting, "", at)
	if over { // it queues again, behind those that wait
		i := slices.IndexFunc(s.Runs, func(r Run) bool { return r.Run == c.Run })
		s.Runs = append(slices.Delete(s.Runs, i, i+1), next)
	} else {
		*r = next
		if s.Active() == r {
			s.ActiveSince = at
		}
	}
	from := "the beginning"
	if c.Restore >= 0 {
		from = fmt.Sprintf("step %d", c.Restore)
	}
	s.event(at, c.Run, "", "resumed from %s", from)
	return nil
}
