package agent

import (
	"fmt"
	"time"
)

// absence is the time in which no coordinator answers. A worker bears it while its steps continue, as they do when the sums need no broker of a
// coordinator, and then for its patience.
type absence struct {
	timeout  time.Duration // after so long it is worth a word
	patience time.Duration // 0: for ever

	silent   time.Duration // since a coordinator has answered
	idle     time.Duration // of that, since a step was made
	made     int           // steps, as they were counted last
	reported time.Duration // of silent, when it was reported last
}

// absenceEvery is the time between two words about it.
const absenceEvery = time.Minute

// pass adds time, in which the steps were counted to made. say: it is time for a word. over: for one that has had enough.
func (s *absence) pass(d time.Duration, made int) (say, over bool) {
	s.silent += d
	s.idle += d
	if made != s.made {
		s.made, s.idle = made, 0
	}
	if s.reported == 0 && s.silent > s.timeout || s.reported > 0 && s.silent-s.reported >= absenceEvery {
		s.reported, say = s.silent, true
	}
	return say, s.patience > 0 && s.idle > s.patience
}

// end is an answer. was: it was told that there is none.
func (s *absence) end() (was bool) {
	was = s.reported > 0
	s.silent, s.idle, s.reported = 0, 0, 0
	return was
}

// wait lets time pass, reports the wait, and ends a session that has waited for too long.
func (a *agent) wait(s *absence, d time.Duration) {
	a.mu.Lock()
	b := a.beat
	a.mu.Unlock()
	say, over := s.pass(d, b.Timed)
	if say {
		text := "the coordinator does not answer; continuing without it"
		if s.idle >= min(absenceEvery, s.silent) && b.Generation > 0 {
			text = "the coordinator does not answer, and training is stalled; waiting for it"
		}
		a.logger.Warn(text, "for", s.silent.Round(time.Millisecond), "generation", b.Generation, "step", b.Step)
	}
	if over {
		a.gone(fmt.Errorf("%w: none has answered for %s, and no step was completed (--patience)", ErrCoordinatorGone, s.patience))
	}
}
