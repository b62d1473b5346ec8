package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// UnfitFor says whether a worker has found that it cannot work on a run: others may be able to.
func (w *Worker) UnfitFor(run string) bool {
	return w.Unfit == run || slices.Contains(strings.Fields(w.AlsoUnfit), run)
}

// exclude keeps a worker away from a run until it joins again, or the run is resumed.
func (s *State) exclude(w *Worker, run string) {
	w.setUnfit(append(s.unfit(w, run), run))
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

// excludeFailed does that to the members that have failed in the newest generation, before its end is forgotten.
func (s *State) excludeFailed(r *Run, at time.Time) {
	for i := range s.Workers {
		if w := &s.Workers[i]; r.hasFailed(w.ID) {
			s.exclude(w, r.Run)
			s.event(at, r.Run, w.ID, "is left out of this run; start the worker again when the reason is mended")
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
