package local

import (
	"slices"
	"strings"

	"pupil/coordinator/cluster"
	"pupil/internal/base/progress"
	"pupil/internal/job/wire"
)

// eventReporter tells the user of what happens to a run's workers.
type eventReporter struct {
	reported uint64
	retimed  bool // the run has changed its length, so new generations are no news
}

// newEventReporter begins after what has happened already.
func newEventReporter(s *cluster.State) *eventReporter { return &eventReporter{reported: s.Sequence} }

// routine begins what every run's events say, and a user need not read.
var routine = []string{"joined from", "submitted", "resumed", "generation 1:", "generation 1 goes", "checkpoint of", "finished", "stopped", "yielded", "asked to stop", "the coordinator", "failed", "waits for workers: 0 of"}

// expected begins the events that say only that a run goes as planned.
var expected = []string{"the teacher looks at", "the teacher has seen", "student.init: loaded all weights", "after step "}

func (n *eventReporter) report(events []cluster.Event, to Display) {
	before := n.reported
	for _, e := range events {
		if e.Sequence <= before {
			continue
		}
		n.reported = e.Sequence // one command may have several events
		if slices.ContainsFunc(routine, func(begin string) bool { return strings.HasPrefix(e.Text, begin) }) {
			continue
		}
		line := e.Text
		if e.Worker != "" {
			line = e.Worker + ": " + line
		}
		restarts := n.retimed && (strings.HasPrefix(e.Text, "generation ") || strings.HasPrefix(e.Text, "has the state of"))
		if restarts || slices.ContainsFunc(expected, func(begin string) bool { return strings.HasPrefix(e.Text, begin) }) {
			detail(to, line)
		} else {
			to.Notice(line)
		}
	}
}

// LookProgress shows the progress of feature extraction: a line every 10 seconds. The zero value is ready.
type LookProgress struct{ pace progress.Pace }

// Report takes the newest status, which may be nil. A display with the method Look gets each one instead of lines.
func (n *LookProgress) Report(l *wire.LookStatus, to Display) {
	if bar, ok := to.(interface{ Look(*wire.LookStatus) }); ok && l != nil {
		bar.Look(l)
		return
	}
	if line := lookLine(l); line != "" && n.pace.Due() {
		to.Notice(line)
	}
}

// lookLine is "" before the first image and after the end.
func lookLine(l *wire.LookStatus) string {
	switch {
	case l == nil || l.Done:
		return ""
	case l.ImagesPerSecond > 0:
		return l.String()
	case l.Images > 0 && l.Seen == l.Images: // this takes over a minute for a million images
		return l.String() + "  preparing the results"
	}
	return ""
}
