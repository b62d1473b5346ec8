package phases_test

import (
	"fmt"
	"testing"
	"time"

	"pupil/internal/ops/phases"
)

func TestTotalsSurviveTheBounds(t *testing.T) {
	var line *phases.Timeline
	now, usage := time.Unix(1, 0), make(phases.Usage, 100)
	for i := range usage {
		usage[i] = phases.Work{Worker: fmt.Sprint("w", i), Threads: 2, CPU: 3}
	}
	for range 500 {
		before, was := line, fmt.Sprint(line)
		line = line.Enter(phases.Loading, now).Enter(phases.Steps, now.Add(time.Second)).Charge(&usage).Until(now.Add(3 * time.Second))
		if now = now.Add(time.Hour); fmt.Sprint(before) != was {
			t.Fatal("an earlier timeline has changed")
		}
	}
	sums := line.Totals()
	if len(sums) != 2 || sums[0].Seconds != 500 || sums[1].Seconds != 1000 || sums[1].Busy() != 0.75 || line.Total().Busy() != 0.5 {
		t.Errorf("got the totals %+v", sums)
	}
	if len(line.Phases) > phases.MostPhases || len(sums[1].Workers) != phases.MostWorkers {
		t.Errorf("%d phases of %d workers are kept", len(line.Phases), len(sums[1].Workers))
	}
}

func TestCheck(t *testing.T) {
	var watch phases.Stopwatch
	watch.Enter(phases.Trials)
	watch.Include(&phases.Timeline{Phases: []phases.Phase{{Seconds: 1e6, Threads: 2, CPU: 5}}})
	if got := watch.Read(); got.Check() != nil || got.Total().CPU != 5 || got.Total().Seconds >= 1e6 {
		t.Errorf("the stopwatch gives %+v: %v", got, got.Check())
	}
	for _, bad := range []phases.Timeline{
		{Since: time.Now()},
		{Phases: make([]phases.Phase, phases.MostPhases)},
		{Phases: []phases.Phase{{Seconds: -1}}},
		{Phases: []phases.Phase{{Workers: []phases.Work{{CPU: 1e308}}}}},
	} {
		if bad.Check() == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}
