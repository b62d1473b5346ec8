// Package deadline keeps a run within the minutes of pupil train. It watches the speed of the steps, and says when the job needs another length.
//
// The clock never reaches the workers. Each change is written into the job's section retime, so the job that is left repeats to the same student.
package deadline

import (
	"errors"
	"math"
	"time"

	"pupil/internal/job/wire"
)

// Plan is what the planner knows of a run's time.
type Plan struct {
	End    time.Time     `json:"end,omitzero"` // by which the student should be finished
	Budget time.Duration `json:"budget_ns"`    // of the whole command
	Most   int           `json:"most_steps"`   // beyond which more are not known to help

	Evaluation float64 `json:"evaluation_steps"` // that take as long as all that follows the last one

	// The end of the run, in which its length cannot change:
	Closing      float64 `json:"closing"`       // a share of the steps
	ClosingSteps int     `json:"closing_steps"` // and so many more
	Rounding     float64 `json:"rounding"`      // the share of the steps that round to integers, which takes twice as long
}

// Check returns an error unless the plan's numbers are in their ranges.
func (p Plan) Check() error {
	if p.Budget <= 0 || p.Closing >= 1 || min(float64(p.Most), p.Evaluation, p.Closing, float64(p.ClosingSteps), p.Rounding) < 0 {
		return errors.New("budget_ns must be positive, closing below 1, and no other number negative")
	}
	return nil
}

const (
	tolerance = 0.05             // of the budget, by which the run may miss its end
	noise     = 0.2              // by which the speed of one window may differ from that of the steps to come
	window    = 0.06             // of the budget, over which the speed is averaged
	shortest  = 15 * time.Second // tolerance and window
	restart   = 5 * time.Second  // that a change takes
	stopping  = 3                // steps that a run may take before it stops
)

// Watch follows one run. It is not safe for concurrent use.
//
// The speed of a shared machine comes and goes, and a Watch should not follow it. Each change therefore doubles the window, and the first one the
// tolerance too. A change that goes back on the one before uses the mean of the window's speed and the whole run's.
type Watch struct {
	Plan
	heard   time.Time // of the last report; zero: the time until the next one does not count
	step    int       // of that report
	all     mark      // the steps that have been timed
	recent  []mark    // all, at each report of the last window
	changes int
	longer  bool // the last change has made the job longer
}

// mark is a number of steps, and their time.
type mark struct {
	time  time.Duration
	steps int
}

func (p Plan) share(of float64) time.Duration {
	return max(shortest, time.Duration(of*float64(p.Budget)))
}

// Interrupt says that the time since the last report is no measure of the speed.
func (w *Watch) Interrupt() { w.heard = time.Time{} }

// measure returns the seconds of a step in the last window, or 0 while the window is not full.
func (w *Watch) measure(now time.Time, step int) float64 {
	if !w.heard.IsZero() && step > w.step {
		w.all = mark{w.all.time + now.Sub(w.heard), w.all.steps + step - w.step}
	}
	w.heard, w.step, w.recent = now, step, append(w.recent, w.all)
	length := w.share(window) << w.changes
	for len(w.recent) > 2 && w.all.time-w.recent[1].time >= length {
		w.recent = w.recent[1:]
	}
	first := w.recent[0]
	if w.all.time-first.time < length || w.all.steps <= first.steps+stopping {
		return 0
	}
	return (w.all.time - first.time).Seconds() / float64(w.all.steps-first.steps)
}

// Observe takes the report of a step, and returns the length that the job should have instead, or 0. It then measures the speed afresh.
func (w *Watch) Observe(now time.Time, r wire.Report) (steps int) {
	each := w.measure(now, r.Step)
	if each == 0 {
		return 0
	}
	if steps = w.length(now, r, each); steps > 0 && w.changes > 0 && w.longer != (steps > r.Total) {
		steps = w.length(now, r, (each+w.all.time.Seconds()/float64(w.all.steps))/2)
	}
	if steps > 0 {
		w.heard, w.recent, w.changes, w.longer = time.Time{}, nil, w.changes+1, steps > r.Total
	}
	return steps
}

// length returns the steps that end on time if each takes so many seconds, or 0 if the job should keep its own.
func (w *Watch) length(now time.Time, r wire.Report, each float64) (steps int) {
	fitting := (float64(r.Step) + (w.End.Sub(now)-restart).Seconds()/each - w.Evaluation) / (1 + w.Rounding)
	wanted := min(int(fitting), max(w.Most, r.Total))
	steps = max(wanted, w.least(r.Step+stopping), r.Total/4)                   // a late student is better than an untrained one
	open := max(0, (1-w.Closing)*float64(min(steps, r.Total))-float64(r.Step)) // steps after which the length can still change
	tolerated := w.share(tolerance) << min(1, w.changes)
	if (math.Abs(float64(steps-r.Total))-noise*open)*each*(1+w.Rounding) < tolerated.Seconds() || steps > max(r.Total, wanted) {
		return 0
	}
	if r.Step += stopping; !w.Allows(r, steps) {
		return 0
	}
	return steps
}

// least returns the shortest length that leaves the learning rate time to fall after a step.
func (p Plan) least(step int) int {
	const decay = 1.15
	return int(math.Ceil((decay*float64(step) + float64(p.ClosingSteps)) / (1 - p.Closing)))
}

// Allows reports whether a run that has stopped after the reported step can go on with another length. A run that is cooling down cannot.
func (p Plan) Allows(r wire.Report, steps int) bool {
	return r.Health[wire.PlannedSteps] == 0 && float64(r.Step+p.ClosingSteps+1) < (1-p.Closing)*float64(min(steps, r.Total))
}
