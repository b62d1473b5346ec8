package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"pupil/internal/base/plural"
	"pupil/internal/job"
)

// maxReasons is the number of runs for which a worker is told why they do not take it.
const maxReasons = 3

// NoRun is why a worker is idle when there is nothing to do.
const NoRun = "there is no run to carry"

// Idle says what keeps runs and workers waiting when there is nothing to decide: for each run that waits, what for, and for each
// worker that is idle, why the runs do not take it.
func (s *State) Idle(now time.Time, c Config) (runs, workers map[string]string) {
	runs, workers = map[string]string{}, map[string]string{}
	p := s.pool(now, c)
	p.allot()
	idle, seen := slices.Clone(p.free), 0
	for i := range s.Runs {
		r := &s.Runs[i]
		if r.Phase.Over() || r.StopAsked {
			continue
		}
		if r.Phase == Waiting && (!r.Looking() || len(s.held(r)) == 0) {
			_, runs[r.Run] = decideWaiting(s, r, p, now, c)
			if i := slices.IndexFunc(idle, func(w *Worker) bool { return r.unsuited(w) != "" }); i >= 0 && s.tooLarge(r) == "" {
				runs[r.Run] += fmt.Sprintf("; worker %s cannot be used: %s", idle[i].ID, r.unsuited(idle[i]))
			}
		}
		if seen++; seen <= maxReasons {
			for _, w := range idle {
				workers[w.ID] = strings.TrimPrefix(workers[w.ID]+"; "+cmp.Or(r.unsuited(w), p.aside(r, w), r.spares()), "; ")
			}
		}
		p.claim(r)
	}
	for _, w := range idle {
		switch {
		case seen == 0:
			workers[w.ID] = NoRun
		case seen > maxReasons:
			workers[w.ID] += fmt.Sprintf("; %s %s not take it either", plural.Count(seen-maxReasons, "more run"), plural.Word(seen-maxReasons, "does", "do"))
		}
	}
	return runs, workers
}

// Surplus says how many of some workers a job leaves idle, and why; "": none.
func Surplus(spec *job.Spec, workers int) string {
	if !spec.Trains() || workers <= spec.Lanes {
		return ""
	}
	when := ""
	if spec.Looks() {
		when = " after feature extraction"
	}
	return fmt.Sprintf("the job has %s, so %d of the %d workers will be idle%s; `coordinator init --workers %d` plans a job for as many as can help",
		plural.Count(spec.Lanes, "lane"), workers-spec.Lanes, workers, when, workers)
}

// Laneless says why a member of the run's plan has no lane.
func (r *Run) Laneless() string {
	if len(r.Plan.Members) > r.Spec.Lanes {
		return fmt.Sprintf("%s has %s for its %d workers", r.Run, plural.Count(r.Spec.Lanes, "lane"), len(r.Plan.Members))
	}
	return "the lanes of " + r.Run + " are with other workers"
}

// unsuited says why a run can never take a worker as it is; "": it can.
func (r *Run) unsuited(w *Worker) string {
	switch {
	case w.UnfitFor(r.Run):
		return fmt.Sprintf("it could not start %s (see the events); fix the cause, and restart it or wait for its next try", r.Run)
	case r.pinned() && !w.supports(r.Kernel):
		return fmt.Sprintf("%s computes with %s kernels, and it with %s", r.Run, r.Kernel, w.Kernel)
	case r.pinned() && w.Numerics != r.Numerics:
		return fmt.Sprintf("%s computes with numerics %d, and it with %d (build %s)", r.Run, r.Numerics, w.Numerics, w.Build)
	case r.capacity(w) == 0:
		return fmt.Sprintf("%s needs %s of memory for one lane, and it has %s", r.Run, plural.Bytes(r.Need.Shared+r.Need.Lane), plural.Bytes(w.Memory))
	}
	return ""
}

// spares says why a run under way, or one that waits, does not take a worker now that suits it.
func (r *Run) spares() string {
	switch {
	case r.Looking():
		return r.Run + " has no shard of images for it"
	case r.Phase == Waiting:
		return r.Run + " waits for more workers"
	case len(r.Plan.Members) < r.limit():
		return r.Run + " will add it as soon as it is prepared"
	case r.MaxWorkers > 0 && r.MaxWorkers < r.Spec.Lanes:
		return fmt.Sprintf("%s has its maximum number of workers (%d)", r.Run, r.MaxWorkers)
	}
	return fmt.Sprintf("%s has as many workers as lanes (%d)", r.Run, r.Spec.Lanes)
}
