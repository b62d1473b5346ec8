package control

import (
	"maps"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// conditionDelay is how long something is as it is before the events say so: between two generations a worker has nothing to do, and a
// coordinator that is started again does not answer for a moment.
const conditionDelay = 2 * time.Second

// condition is what an operator should hear of if it lasts: what a run or a worker waits for, and that a coordinator does not answer.
type condition struct {
	subject
	text  string
	since time.Time
	told  bool
}

// subject is whom it is about; one of them is set.
type subject struct{ run, worker, coordinator string }

// waits says again what runs and workers wait for. To be called when the state has changed.
func (s *Service) waits(now time.Time) {
	s.waiting, s.idle = s.state.Idle(now, s.config.Decide)
	texts := map[subject]string{}
	for id, why := range s.idle {
		texts[subject{worker: id}] = why
	}
	for _, r := range s.state.Runs {
		if why := s.waiting[r.Run]; why != "" {
			texts[subject{run: r.Run}] = why
			break // the others wait for their turn
		}
	}
	s.last(now, texts, func(x subject) bool { return x.coordinator == "" })
}

// last notes what those subjects are like now.
func (s *Service) last(now time.Time, texts map[subject]string, those func(subject) bool) {
	maps.DeleteFunc(s.conditions, func(x subject, l *condition) bool { return those(x) && texts[x] != l.text })
	for x, text := range texts {
		if s.conditions[x] == nil {
			s.conditions[x] = &condition{subject: x, text: text, since: now}
		}
	}
}

// reportConditions records each persistent condition as an event, once.
func (s *Service) reportConditions(now time.Time) {
	s.checkCoordinators(now)
	var due []*condition
	for _, l := range s.conditions {
		if !l.told && now.Sub(l.since) >= conditionDelay {
			due = append(due, l)
		}
	}
	slices.SortFunc(due, func(a, b *condition) int { return strings.Compare(a.worker, b.worker) })
	workers := map[string][]string{}                                                                                // by why they are idle
	used := slices.ContainsFunc(s.state.Runs, func(r cluster.Run) bool { return !r.Phase.Over() && r.Lease == "" }) // short runs cause no events
	for _, l := range due {
		l.told = true
		switch {
		case l.run != "":
			s.notice(cluster.Noticed{Run: l.run, Text: "waits for workers: " + l.text})
		case l.coordinator != "":
			s.notice(cluster.Noticed{Text: l.text})
		case l.text != cluster.NoRun && used:
			workers[l.text] = append(workers[l.text], l.worker)
		}
	}
	for _, why := range slices.Sorted(maps.Keys(workers)) {
		if ids := workers[why]; len(ids) == 1 {
			s.notice(cluster.Noticed{Worker: ids[0], Text: "is idle: " + why})
		} else {
			s.notice(cluster.Noticed{Text: "workers " + strings.Join(ids, ", ") + " are idle: " + why})
		}
	}
}

// checkCoordinators sees which coordinators do not answer.
func (s *Service) checkCoordinators(now time.Time) {
	texts := map[subject]string{}
	for _, id := range s.config.Log.Silent() {
		texts[subject{coordinator: id}] = "coordinator " + id + " does not answer"
	}
	for x, l := range s.conditions {
		if x.coordinator != "" && l.told && texts[x] == "" {
			s.notice(cluster.Noticed{Text: "coordinator " + x.coordinator + " answers again"})
		}
	}
	s.last(now, texts, func(x subject) bool { return x.coordinator != "" })
}

// notice makes an event, unless the coordinator that led before has made it.
func (s *Service) notice(n cluster.Noticed) {
	if time.Since(s.begun) < 2*conditionDelay && slices.ContainsFunc(s.state.Events, func(e cluster.Event) bool {
		return e.Run == n.Run && e.Worker == n.Worker && e.Text == n.Text
	}) {
		return
	}
	_ = s.apply(n) // it is never refused; that the log fails ends the loop
}

// why says to an idle worker what it waits for, once that lasts.
func (s *Service) why(worker string) string {
	if l := s.conditions[subject{worker: worker}]; l != nil && l.told {
		return wire.Clip(l.text)
	}
	return ""
}
