package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"pupil/internal/job/wire"
)

// Noticed says that a worker has met something and continues, such as a storage that fails. It is an event; said twice it is one.
// With Generation 0 it is what the coordinator has noticed, such as a worker that no run takes; Worker and Run may then be "".
type Noticed struct {
	Worker     string `json:"worker"`
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	Text       string `json:"text"`

	// Remedy is what the coordinator does about Worker in Run, for the reason in Text. It is no command of its own, because builds that do not know
	// a command cannot follow the log; these only record the event.
	Remedy Remedy `json:"remedy,omitempty"`

	// Turn and Priority, which is Run's new one, travel here for the same reason. They only guide decisions: no command is refused because of them.
	Turn     *Turn `json:"turn,omitempty"`
	Priority *int  `json:"priority,omitempty"`
}

func (Noticed) kind() string { return "noticed" }

func (c Noticed) apply(s *State, at time.Time) error {
	if c.Generation == 0 && c.Text != "" { // builds from before refuse it, and have no such event
		s.event(at, c.Run, c.Worker, "%s", s.remedy(c, at))
		s.Turn = cmp.Or(c.Turn, s.Turn)
		if r := s.Run(c.Run); r != nil && c.Priority != nil {
			r.Priority, r.Reprioritised = *c.Priority, true
			if !r.Phase.Over() { // the turns begin afresh, with a run that has had to wait
				s.Turn = nil
			}
		}
		return nil
	}
	r, err := s.current(c.Run, c.Generation)
	switch {
	case err != nil:
		return err
	case r.Plan.Rank(c.Worker) < 0:
		return refuse(ErrStale, "worker %s is no member of generation %d", c.Worker, c.Generation)
	case c.Text == "":
		return refuse(ErrRefused, "a notice without a text")
	}
	if c.Text == wire.Evaluating && r.Phase == Running {
		r.Evaluating, r.Blocked = true, time.Time{}
	}
	if strings.HasPrefix(c.Text, cannotSave) {
		r.Blocked = cmp.Or(r.Blocked, at)
	}
	for _, e := range slices.Backward(s.Events) {
		if e.Run == r.Run && e.Worker == c.Worker {
			if e.Text == c.Text {
				return nil
			}
			break
		}
	}
	s.event(at, r.Run, c.Worker, "%s", c.Text)
	return nil
}

// pass reports the checkpoints that a run cannot begin from.
func (s *State) pass(at time.Time, r *Run) {
	for _, text := range r.Passed {
		s.event(at, r.Run, "", "%s", text)
	}
	r.Passed = nil
}
