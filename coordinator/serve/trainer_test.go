package serve_test

import (
	"context"
	"fmt"
	"time"

	"pupil/internal/job/wire"
	"pupil/worker/agent"
)

// trainer sums a number of each lane over the ring in each step, and holds at some of them.
type trainer struct {
	steps int
	hold  func(rank, step int)
}

func (t trainer) Train(ctx context.Context, a agent.Assignment, s agent.Session) (agent.Outcome, error) {
	for step := max(0, a.RestoreStep); step < t.steps; step++ {
		v := []int64{int64(len(a.Lanes)), 0}
		if s.Requested() == agent.Stop {
			v[1] = 1
		}
		ring := s.Ring()
		if err := ring.ReduceInt64(ctx, uint64(step), 1, v); err != nil {
			return agent.Outcome{}, err
		}
		if err := ring.Commit(ctx, uint64(step)); err != nil {
			return agent.Outcome{}, err
		}
		if v[0] != lanes {
			return agent.Outcome{}, fmt.Errorf("the sum is %d", v[0])
		}
		s.SetTimes(step+1, wire.Times{Compute: 0.25 * float64(1+a.Rank), Wait: 0.25})
		report := func() {
			if a.Rank == 0 {
				s.Report(wire.Report{Step: step + 1, Total: t.steps, Loss: 0.5, Images: 8, Seconds: 0.5})
			}
		}
		report()
		if v[1] > 0 && step+1 < t.steps {
			return agent.Outcome{Kind: wire.Stopped, Step: step + 1, WeightsSHA256: "weights"}, nil
		}
		if t.hold != nil {
			t.wait(a.Rank, step+1, report)
		}
	}
	return agent.Outcome{Kind: wire.Finished, Step: t.steps, WeightsSHA256: "weights"}, nil
}

// wait holds at a step, and reports it again and again: a report that is under way when the leader changes is lost, and the next step's would make up for it.
func (t trainer) wait(rank, step int, report func()) {
	over := make(chan struct{})
	go func() {
		defer close(over)
		t.hold(rank, step)
	}()
	again := time.NewTicker(200 * time.Millisecond)
	defer again.Stop()
	for {
		select {
		case <-again.C:
			report()
		case <-over:
			return
		}
	}
}
