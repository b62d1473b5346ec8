package deadline_test

import (
	"math"
	"testing"
	"time"

	"pupil/coordinator/internal/deadline"
	"pupil/coordinator/wire"
)

// run plays half an hour that was planned as 1,800 steps, with the seconds that a step really takes in each minute.
func run(t *testing.T, most int, seconds func(minute float64) float64) (minutes float64, changes int) {
	t.Helper()
	began := time.Unix(0, 0)
	w := deadline.Watch{Plan: deadline.Plan{End: began.Add(30 * time.Minute), Budget: 30 * time.Minute, Most: most, Closing: 0.1, ClosingSteps: 7}}
	for r := (wire.Report{Step: 1, Total: 1800}); r.Step <= r.Total; r.Step++ {
		minutes += seconds(minutes) / 60
		if steps := w.Observe(began.Add(time.Duration(minutes*float64(time.Minute))), r); steps > 0 {
			if 10*r.Step >= 9*min(steps, r.Total) {
				t.Errorf("the length changes from %d to %d after step %d, within the refit", r.Total, steps, r.Step)
			}
			r.Total, changes = steps, changes+1
		}
	}
	return minutes, changes
}

func TestRunsEndOnTime(t *testing.T) {
	busy := func(from, to float64) func(float64) float64 {
		return func(minute float64) float64 {
			if from <= minute && minute < to {
				return 2
			}
			return 1
		}
	}
	for name, c := range map[string]struct {
		seconds func(float64) float64
		changes int // at most
	}{
		"as planned":               {busy(0, 0), 0},
		"timed on a busy machine":  {func(float64) float64 { return 0.4 }, 1},
		"unsteady":                 {func(minute float64) float64 { return 1 + 0.15*math.Sin(minute) }, 0},
		"a little slow":            {func(float64) float64 { return 1.15 }, 1},
		"busy throughout":          {busy(0, 99), 1},
		"busy for a while":         {busy(5, 10), 4},
		"busy in the second half":  {busy(15, 99), 2},
		"busy for a mere ten secs": {busy(10, 10.17), 0},
	} {
		if minutes, changes := run(t, 10000, c.seconds); minutes < 27 || minutes > 33 || changes > c.changes {
			t.Errorf("%s: it ends after %.1f minutes and %d changes", name, minutes, changes)
		}
	}
}

func TestTheLimitOfTheLengthHolds(t *testing.T) {
	if minutes, changes := run(t, 2400, func(float64) float64 { return 0.25 }); changes != 1 || minutes < 9.99 || minutes > 10.01 {
		t.Errorf("it ends after %.2f minutes and %d changes, want 2,400 steps", minutes, changes)
	}
	if minutes, changes := run(t, 1800, func(float64) float64 { return 0.6 }); changes != 0 {
		t.Errorf("a job at its limit ends after %.2f minutes and %d changes", minutes, changes)
	}
}

func TestACoolingRunKeepsItsLength(t *testing.T) {
	if (deadline.Plan{}).Allows(wire.Report{Step: 10, Total: 100, Health: map[string]float64{wire.PlannedSteps: 200}}, 300) {
		t.Error("its length may change")
	}
}
