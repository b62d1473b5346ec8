package cluster

import (
	"slices"
	"time"
)

const maxLeaders = 16

// TookOver says that another coordinator, or the same one after a restart, leads from now on. Unlike after Restarted the
// workers live on and know what they work on.
type TookOver struct {
	Coordinator string `json:"coordinator"`
	Process     string `json:"process,omitempty"` // by which later leaders know this one's mark in the storage
}

func (TookOver) kind() string { return "took_over" }

func (c TookOver) apply(s *State, at time.Time) error {
	if c.Coordinator == "" {
		return refuse(ErrRefused, "a coordinator without a name took over")
	}
	if c.Process != "" {
		others := slices.DeleteFunc(slices.Clone(s.Leaders), func(p string) bool { return p == c.Process })
		s.Leaders = append(others[max(0, len(others)+1-maxLeaders):], c.Process)
	}
	s.ActiveSince = at // nobody counted the workers in between
	s.event(at, "", "", "coordinator %s leads", c.Coordinator)
	return nil
}
