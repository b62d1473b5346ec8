package cluster

import (
	"slices"
	"time"
)

// Moved says where runs and their inputs are after the coordinators' storage was copied to another place.
type Moved struct {
	To   string       `json:"to"`   // the new storage, for the event
	Runs []Submission `json:"runs"` // of these, only the storage and the job count

	// Restart says that the move has already happened. Runs may then be under way, and their workers must register again.
	Restart bool `json:"restart,omitempty"`
}

func (Moved) kind() string { return "moved" }

func (c Moved) apply(s *State, at time.Time) error {
	if r := s.Active(); r != nil && !c.Restart {
		return refuse(ErrRefused, "run %s is %s", r.Run, r.Phase)
	}
	for _, m := range c.Runs {
		if err := m.check(); err != nil {
			return err
		}
	}
	for _, m := range c.Runs {
		if i := slices.IndexFunc(s.Runs, func(r Run) bool { return r.Run == m.Run && r.Digest == m.Digest }); i >= 0 { // else it was forgotten meanwhile
			s.Runs[i].Storage, s.Runs[i].Spec = m.Storage, m.Spec
		}
	}
	s.event(at, "", "", "the storage was moved to %s", c.To)
	if c.Restart {
		return Restarted{}.apply(s, at)
	}
	return nil
}
