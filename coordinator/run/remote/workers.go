package remote

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/internal/base/sleep"
)

// AwaitWorkers returns a cluster's workers once they have stopped arriving, or when the patience ends. A job that is planned for the first few may have no
// lanes for the others.
func AwaitWorkers(ctx context.Context, status func(context.Context) (*api.Status, error), patience time.Duration, say func(text string)) ([]api.Worker, error) {
	const lull = 2 * time.Second
	notice := sync.OnceFunc(func() { say(fmt.Sprintf("waiting up to %s for workers to join", patience)) })
	for until := time.Now().Add(patience); ; {
		s, err := status(ctx)
		if err != nil {
			return nil, err
		}
		arriving := len(s.Workers) == 0 || slices.ContainsFunc(s.Workers, func(w api.Worker) bool { return s.Time.Sub(w.Joined).Abs() < lull })
		if !arriving || !time.Now().Before(until) {
			return s.Workers, nil
		}
		notice()
		if err := sleep.For(ctx, time.Second/5); err != nil {
			return nil, err
		}
	}
}

// SetWorkers describes a cluster's workers in a job's configuration, as far as the user has left that open. There must be at least one.
func SetWorkers(c *plan.Config, workers []api.Worker) {
	c.Workers, c.Joined = cmp.Or(c.Workers, len(workers)), len(workers)
	if c.Cores == 0 {
		c.Cores, c.Threads = threadsOf(workers, c.Workers)
	}
}

// threadsOf returns the median of the workers' threads, and those of each if a job for so many machines has to mind that they differ.
func threadsOf(workers []api.Worker, machines int) (median int, each []int) {
	for _, w := range workers {
		each = append(each, w.Threads)
	}
	sorted := slices.Sorted(slices.Values(each))
	if machines == 1 || sorted[0] == sorted[len(sorted)-1] {
		each = nil
	}
	return sorted[(len(sorted)-1)/2], each
}
