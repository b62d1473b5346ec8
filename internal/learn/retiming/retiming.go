// Package retiming maps the steps of a job whose length has changed onto its first schedule.
package retiming

import (
	"slices"
	"sort"
)

// History is the history of a job whose length has changed. Each change stretches the rest of the first schedule, so the steps before it stay as they were.
type History struct {
	Steps   int // that the job had at first, for which its schedule is; 0: the length has never changed
	Changes []Change
}

// Change says that once some steps are done, the schedule ends with another step.
type Change struct{ After, End int }

// Scheduled returns the step that a step stands for in a first schedule of some length.
func (r History) Scheduled(step, length int) int {
	for _, c := range slices.Backward(r.Changes) {
		if step > c.After {
			from := r.Scheduled(c.After, length)
			return min(r.Steps-1, from+(step-c.After)*(length-from)/(c.End-c.After))
		}
	}
	return step
}

// Reaching returns the first step that is at or past a step of a first schedule of some length.
func (r History) Reaching(scheduled, length int) int {
	end := length
	for _, c := range r.Changes {
		end = max(end, c.End)
	}
	return sort.Search(end, func(step int) bool { return r.Scheduled(step, length) >= scheduled })
}

// Last returns the step of the last change, or 0.
func (r History) Last() int {
	if len(r.Changes) == 0 {
		return 0
	}
	return r.Changes[len(r.Changes)-1].After
}
