package cluster_test

import (
	"fmt"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
)

// The timeline begins with the client's phases, and goes on through a lost worker and through snapshots.
func TestTimeline(t *testing.T) {
	s, now := cluster.New(), time.Unix(1, 0)
	after := func(seconds time.Duration, c cluster.Command) {
		now = now.Add(seconds * time.Second)
		advance(t, s, now, c)
		data, err := s.Encode()
		if err == nil {
			s, err = cluster.Decode(data)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	used := func(seconds float64) *phases.Usage { return &phases.Usage{{Worker: "w", Threads: 2, CPU: seconds}} }
	looked := func(done bool, seconds float64) cluster.Command {
		progress := wire.Looking{Turn: s.Worker("w").Task.Turn, Images: 10}
		return cluster.Looked{Worker: "w", Session: "s", Looking: progress, Done: done, Usage: used(seconds)}
	}
	after(0, cluster.Submit{
		Run: "a", Spec: &job.Spec{Lanes: 1, Teacher: &job.Teacher{Once: true}}, MinWorkers: 1, Restore: -1,
		Planning: &phases.Timeline{Phases: []phases.Phase{{Name: phases.Reading, Seconds: 7}}},
	})
	after(1, cluster.Join{Worker: "w", Session: "s"})
	after(10, looked(false, 20))
	after(2, looked(true, 2))
	after(3, cluster.Began{Worker: "w", Run: "a", Generation: 1})
	after(20, cluster.Committed{Run: "a", Generation: 1, Step: 5, Usage: used(30)})
	after(0, cluster.Lost{Worker: "w", Reason: "killed"})
	after(4, cluster.Join{Worker: "w", Session: "t"})
	after(3, cluster.Began{Worker: "w", Run: "a", Generation: 2})
	after(30, cluster.Committed{Run: "a", Generation: 2, Step: 9, Usage: used(60)})
	after(0, cluster.Noticed{Worker: "w", Run: "a", Generation: 2, Text: wire.Evaluating})
	after(5, cluster.Ended{Worker: "w", Run: "a", Generation: 2, Outcome: cluster.Finished, Step: 9, Usage: used(4)})

	got := ""
	for _, p := range s.Run("a").Timeline.Until(now.Add(time.Hour)).Totals() {
		got += fmt.Sprintf("%s %g %g; ", p.Name, p.Seconds, p.Busy())
	}
	if want := "reading 7 0; waiting 5 0; teacher 10 1; gathering 2 0.5; loading 6 0; steps 50 0.9; evaluation 5 0.4; "; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
