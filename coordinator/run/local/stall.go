package local

import (
	"slices"
	"strings"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// stopPatience is how long a run that was asked to stop waits for a storage that fails.
const stopPatience = 5 * time.Second

// stall ends a run that was asked to stop but cannot save. The zero value is ready.
type stall struct {
	stopping bool
	reason   string           // "": the storage works
	expired  <-chan time.Time // nil unless both hold
}

// observe takes the cluster's events, of which those after a sequence number are new.
func (s *stall) observe(events []cluster.Event, after uint64) {
	for _, e := range events {
		begins := func(text string) bool { return strings.HasPrefix(e.Text, text) }
		switch {
		case e.Sequence <= after:
		case wire.IsUnsaved(e.Text), begins("cannot save "):
			_, s.reason, _ = strings.Cut(e.Text, ": ")
		case slices.ContainsFunc([]string{"checkpoint of", "the storage accepts"}, begins):
			s.reason, s.expired = "", nil
		}
	}
	s.arm()
}

func (s *stall) stop() {
	s.stopping = true
	s.arm()
}

func (s *stall) arm() {
	if s.stopping && s.reason != "" && s.expired == nil {
		s.expired = time.After(stopPatience)
	}
}
