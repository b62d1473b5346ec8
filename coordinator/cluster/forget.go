package cluster

import (
	"fmt"
	"slices"
	"time"
)

// Forgotten takes a run that is over out of the state, so that this does not grow for ever. What the run has stored stays. Decide
// makes it.
type Forgotten struct {
	Run    string `json:"run"`
	Reason string `json:"reason"`

	Deleted bool `json:"deleted,omitempty"` // a user has had its files deleted
}

func (Forgotten) kind() string { return "forgotten" }

func (c Forgotten) apply(s *State, at time.Time) error {
	i := slices.IndexFunc(s.Runs, func(r Run) bool { return r.Run == c.Run })
	if i < 0 {
		return refuse(ErrUnknown, "there is no run %s", c.Run)
	}
	r := s.Runs[i]
	switch {
	case !r.Phase.Over():
		return refuse(ErrRefused, "run %s is %s", c.Run, r.Phase)
	case slices.ContainsFunc(s.Workers, func(w Worker) bool { return w.Run == c.Run }):
		return refuse(ErrRefused, "workers are still working on run %s", c.Run)
	}
	s.Runs = slices.Delete(s.Runs, i, i+1)
	if c.Deleted {
		s.clearExclusions(c.Run) // its name may be used again
		for i := range s.Workers {
			if w := &s.Workers[i]; w.Preparing == c.Run {
				w.Preparing, w.Prepared = "", false
			}
		}
		if r.Lease == "" {
			s.event(at, c.Run, "", "deleted, it was %s: %s", r.Phase, c.Reason)
		}
		return nil
	}
	s.event(at, c.Run, "", "forgotten, it was %s: %s; what it has stored stays in %s", r.Phase, c.Reason, r.Storage)
	return nil
}

// forget decides about the run that is over for the longest: whether there are more such runs than are kept, or it is older. With
// nothing to forget now it says when there may be. A run that was found unfinished stays until somebody resumes or deletes it.
func (s *State) forget(now time.Time, c Config) (Decision, string) {
	var oldest *Run
	over := 0
	for i := range s.Runs {
		if r := &s.Runs[i]; r.Phase.Over() && r.Lease == "" && (r.Found == nil || r.Found.Done) {
			over++
			if oldest == nil || r.Since.Before(oldest.Since) {
				oldest = r
			}
		}
	}
	why := ""
	switch {
	case c.KeepRuns > 0 && over > c.KeepRuns:
		why = fmt.Sprintf("of those that are over the newest %d stay", c.KeepRuns)
	case oldest != nil && c.KeepFor > 0 && !now.Before(oldest.Since.Add(c.KeepFor)):
		why = fmt.Sprintf("those that are over stay for %s", c.KeepFor)
	case oldest != nil && c.KeepFor > 0:
		return Decision{Kind: DoNothing, Until: oldest.Since.Add(c.KeepFor)}, ""
	default:
		return Decision{Kind: DoNothing}, ""
	}
	return Decision{Kind: DoForget, Run: oldest.Run, Command: Forgotten{Run: oldest.Run, Reason: why}}, why
}
