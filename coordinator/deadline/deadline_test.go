package deadline_test

import (
	"math"
	"slices"
	"testing"
	"time"

	"pupil/coordinator/deadline"
	"pupil/internal/job/wire"
)

// run plays half an hour that was planned as 1,800 steps, with the seconds that a step really takes in each minute.
func run(t *testing.T, most int, seconds func(minute float64) float64) (minutes float64, changes int) {
	t.Helper()
	began := time.Unix(0, 0)
	w := deadline.Watch{End: began.Add(30 * time.Minute), Budget: 30 * time.Minute, Most: most, Closing: 0.1, ClosingSteps: 7}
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

// TestAnUnsteadyMachine: the length of a five-minute run does not go up and down with a speed that halves and doubles.
func TestAnUnsteadyMachine(t *testing.T) {
	for period := 20.0; period <= 60; period += 5 {
		for _, first := range []int{0, 1} {
			began := time.Unix(0, 0)
			w := deadline.Watch{End: began.Add(270 * time.Second), Budget: 5 * time.Minute, Most: 1000}
			seconds, lengths := 0.0, []int{185}
			for r := (wire.Report{Step: 1, Total: 185}); r.Step <= r.Total; r.Step++ {
				seconds += []float64{0.8, 1.6}[(first+int(seconds/period))%2]
				if steps := w.Observe(began.Add(time.Duration(seconds*float64(time.Second))), r); steps > 0 {
					r.Total, lengths, seconds = steps, append(lengths, steps), seconds+5
				}
			}
			if peak := slices.Index(lengths, slices.Max(lengths)); peak > 1 || len(lengths) > 4 || !slices.IsSortedFunc(lengths[peak:], func(a, b int) int { return b - a }) ||
				math.Abs(seconds-270) > 30 {
				t.Errorf("with a change every %g seconds, the run has the lengths %v and takes %.0f seconds", period, lengths, seconds)
			}
		}
	}
}

// TestInterruptionsDoNotCount: neither a long wait nor the burst of reports after it changes the length.
func TestInterruptionsDoNotCount(t *testing.T) {
	now := time.Unix(0, 0)
	w := deadline.Watch{End: now.Add(5 * time.Minute), Budget: 5 * time.Minute, Most: 1000}
	for r := (wire.Report{Step: 1, Total: 295}); r.Step <= r.Total; r.Step++ {
		switch at := r.Step % 100; {
		case at == 50:
			now = now.Add(20 * time.Second)
			w.Interrupt()
		case at > 50 && at < 70:
			w.Interrupt()
		default:
			now = now.Add(time.Second)
		}
		if steps := w.Observe(now, r); steps > 0 {
			t.Fatalf("the length changes to %d after step %d", steps, r.Step)
		}
	}
}
