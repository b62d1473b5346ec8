package remote

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pupil/coordinator/api"
)

func TestAwaitWorkers(t *testing.T) {
	for name, c := range map[string]struct {
		joins         []int // seconds after the command starts
		workers, wait int
	}{
		"running":  {[]int{-60, -5}, 2, 0},
		"starting": {[]int{3, 4, 5}, 3, 7},
		"half up":  {[]int{-1, 1}, 2, 3},
		"endless":  {[]int{8, 9, 10, 11}, 3, 10},
		"empty":    {nil, 0, 10},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			var said strings.Builder
			workers, err := AwaitWorkers(t.Context(), func(context.Context) (*api.Status, error) {
				const skew = time.Hour // of the leader's clock
				s := &api.Status{Time: time.Now().Add(skew)}
				for _, seconds := range c.joins {
					if at := start.Add(skew + time.Duration(seconds)*time.Second); !at.After(s.Time) {
						s.Workers = append(s.Workers, api.Worker{Joined: at})
					}
				}
				return s, nil
			}, 10*time.Second, func(text string) { said.WriteString(text) })
			if err != nil || len(workers) != c.workers || time.Since(start).Seconds() != float64(c.wait) || strings.Count(said.String(), "waiting") != min(c.wait, 1) {
				t.Errorf("%s: %d workers after %s (%v), with the messages %q", name, len(workers), time.Since(start), err, &said)
			}
		})
	}
}
