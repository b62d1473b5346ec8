package cluster

import (
	"fmt"
	"time"
)

// Preparing asks a worker to prepare for a run that others work on: to open its data and its teacher, and to build the networks,
// before a generation takes it in, so that nobody waits for it. Decide makes it.
type Preparing struct {
	Worker string `json:"worker"`
	Run    string `json:"run"`
}

func (Preparing) kind() string { return "preparing" }

func (c Preparing) apply(s *State, at time.Time) error {
	w, r := s.Worker(c.Worker), s.Run(c.Run)
	switch {
	case w == nil:
		return refuse(ErrUnknown, "there is no worker %s", c.Worker)
	case r == nil:
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	case r.Phase.Over():
		return refuse(ErrRefused, "run %s is %s", c.Run, r.Phase)
	case w.Run != "":
		return refuse(ErrRefused, "worker %s is working on run %s", c.Worker, w.Run)
	}
	w.Preparing, w.Prepared, w.Asked, w.Relayed = c.Run, false, at, "" // its links are tested again
	w.Diverted = false
	s.event(at, c.Run, c.Worker, "is to prepare, before it is taken in")
	return nil
}

// Prepared is a worker's answer to Preparing. One that cannot prepare is not given the run.
type Prepared struct {
	Worker  string `json:"worker"`
	Session string `json:"session"`
	Run     string `json:"run"`
	Error   string `json:"error"` // "": it is prepared
}

func (Prepared) kind() string { return "prepared" }

func (c Prepared) apply(s *State, at time.Time) error {
	w, err := s.session(c.Worker, c.Session)
	switch {
	case err != nil:
		return err
	case w.Preparing != c.Run || c.Run == "":
		return refuse(ErrStale, "worker %s was not asked to prepare for run %s", c.Worker, c.Run)
	case w.Run != "", w.Prepared, w.UnfitFor(c.Run): // it was taken in meanwhile, or has said so before
		return nil
	case c.Error != "":
		s.exclude(w, c.Run, at)
		s.event(at, c.Run, c.Worker, "cannot prepare, and is left out: %s", c.Error)
		return nil
	}
	w.Prepared, w.Asked = true, at
	s.event(at, c.Run, c.Worker, "is prepared")
	return nil
}

// ready says whether a worker can join a run that is under way without the others waiting for it.
func (w *Worker) ready(r *Run, c Config) bool {
	return c.Prepare == 0 || w.Preparing == r.Run && w.Prepared && !w.Diverted
}

// Share is how many lanes a worker would run that the run took in besides those of the newest plan; at most, when all are
// equally fast.
func (r *Run) Share() int {
	members := 1
	if r.Plan != nil {
		members += len(r.Plan.Members)
	}
	return (r.Spec.Lanes + members - 1) / members
}

// decidePreparation decides about the workers that a run under way would take if they were prepared. One that takes too long makes way for others.
func (p *pool) decidePreparation(r *Run) (Decision, string) {
	own, free := p.candidates(r)
	var until time.Time
	for _, id := range free[:max(0, min(len(free), r.limit()-len(own)))] {
		w := p.state.Worker(id)
		switch due := w.Asked.Add(p.config.Prepare); {
		case w.ready(r, p.config):
		case w.Preparing != r.Run || w.Diverted:
			return Decision{Kind: DoPrepare, Run: r.Run, Command: Preparing{Worker: id, Run: r.Run}}, "before worker " + id + " is taken in"
		case p.now.Before(due):
			until = earlier(until, due)
		default:
			why := fmt.Sprintf("it is not prepared after %s", p.config.Prepare)
			return Decision{Kind: DoSetAside, Run: r.Run, Command: Noticed{Worker: id, Run: r.Run, Text: why, Remedy: SetAside}}, "worker " + id + ": " + why
		}
	}
	return Decision{Until: until}, ""
}
