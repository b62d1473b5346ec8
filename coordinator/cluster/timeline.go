package cluster

import (
	"slices"
	"time"

	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// advanceTimelines notes what each run does from now on. No decision depends on a timeline, so builds without them follow the same log.
func (s *State) advanceTimelines(at time.Time) {
	for i := range s.Runs {
		r := &s.Runs[i]
		r.Timeline = r.Timeline.Enter(r.occupation(), at)
	}
}

// occupation names a run's phase in its timeline, or is "" if its clock stands still.
func (r *Run) occupation() string {
	switch {
	case r.Phase.Over() || r.Found != nil:
		return ""
	case r.Looking() && r.Packs():
		return phases.Packing
	case r.Looking() && slices.Contains(r.Look.Open, wire.Gather):
		return phases.Gathering
	case r.Looking():
		return phases.Teacher
	case r.Phase == Waiting:
		return phases.Waiting
	case r.Evaluating:
		return phases.Evaluation
	case len(r.Spans) == 0 || r.Spans[len(r.Spans)-1].Generation != r.generation():
		return phases.Loading
	}
	return phases.Steps
}
