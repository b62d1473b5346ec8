package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// UnfitFor says whether a worker has found that it cannot work on a run: others may be able to.
func (w *Worker) UnfitFor(run string) bool {
	return w.Unfit == run || slices.Contains(strings.Fields(w.AlsoUnfit), run)
}

// exclude keeps a worker away from a run until the worker is readmitted or joins again, or the run is resumed.
func (s *State) exclude(w *Worker, run string, at time.Time) {
	w.setUnfit(append(s.unfit(w, run), run))
	if at.Sub(w.Excluded) > forgiveness {
		w.Exclusions = 0
	}
	w.Excluded, w.Exclusions = at, w.Exclusions+1
}

// decideReadmission lets workers try again after a wait that doubles with each failure, since any error may pass.
func (p *pool) decideReadmission() (next Decision, _ string) {
	for i := range p.state.Workers {
		w := &p.state.Workers[i]
		if w.Unfit == "" || w.Leaving != "" {
			continue
		}
		due := w.Excluded.Add(cmp.Or(p.config.Backoff, time.Minute) << min(max(0, w.Exclusions-1), maxDoublings))
		for _, run := range p.state.unfit(w, "") {
			if !p.now.Before(due) {
				const why = "may try this run again"
				return Decision{Kind: doReadmit, Run: run, Command: Noticed{Worker: w.ID, Run: run, Text: why, Remedy: readmit}}, "worker " + w.ID + " " + why
			}
			next.Until = earlier(next.Until, due)
		}
	}
	return next, ""
}

// unfit are the runs but one that a worker cannot work on, and that are not over.
func (s *State) unfit(w *Worker, but string) []string {
	return slices.DeleteFunc(append([]string{w.Unfit}, strings.Fields(w.AlsoUnfit)...), func(name string) bool {
		r := s.Run(name)
		return name == but || r == nil || r.Phase.Over()
	})
}

func (w *Worker) setUnfit(runs []string) {
	w.Unfit, w.AlsoUnfit = "", ""
	if len(runs) > 0 {
		w.Unfit, w.AlsoUnfit = runs[0], strings.Join(runs[1:], " ")
	}
}

// excludeFailed excludes the members that have failed in the newest generation, before its end is forgotten.
func (s *State) excludeFailed(r *Run, at time.Time) {
	for i := range s.Workers {
		if w := &s.Workers[i]; r.hasFailed(w.ID) {
			s.exclude(w, r.Run, at)
			s.event(at, r.Run, w.ID, "is left out of this run, and is tried again later")
		}
	}
}

// clearExclusions lets all workers try a run again.
func (s *State) clearExclusions(run string) {
	for i := range s.Workers {
		if w := &s.Workers[i]; w.UnfitFor(run) {
			w.setUnfit(s.unfit(w, run))
		}
	}
}

// noProgress says whether the newest generation has committed no step, as far as is known.
func (r *Run) noProgress() bool {
	n := len(r.Spans)
	return n == 0 || r.Spans[n-1].Generation != r.generation() || r.Spans[n-1].To == r.Spans[n-1].From
}

// decideFailed decides about a run a member of which has failed. Where the generation has done nothing yet, that may be the worker's own
// fault, such as data that it cannot read: others are tried, and the run fails when nobody is left. Later the job is at fault.
func decideFailed(s *State, r *Run, e Ended, ids []string) (Decision, string) {
	why := fmt.Sprintf("worker %s: %s", e.Worker, e.Error)
	others := slices.ContainsFunc(s.Workers, func(w Worker) bool { return w.Leaving == "" && !w.UnfitFor(r.Run) && !r.hasFailed(w.ID) })
	if !r.noProgress() || r.StopAsked || !others {
		return r.conclude(Failed, why)
	}
	return s.replan(r, ids, s.takeOver(r), "left out: "+why)
}

// hasFailed says whether a member of the generation under way has failed.
func (r *Run) hasFailed(worker string) bool {
	e := r.ending(worker)
	return r.Phase != Waiting && e != nil && e.Outcome == Failed
}
