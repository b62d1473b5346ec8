package control

import (
	"testing"
	"time"

	"pupil/coordinator/cluster"
)

func TestWindowFollowsTheBackoff(t *testing.T) {
	for _, c := range []struct {
		backoff time.Duration
		steps   int
		seconds float64
		over    bool
	}{
		{time.Minute, 16, 5, true},
		{time.Minute, 15, 14, false},
		{time.Minute, 1, 15, true},
		{time.Minute, 0, 15, false},
		{0, 100, 4, false},
		{10 * time.Minute, 1, 30, false},
		{10 * time.Minute, 16, 49, false},
		{10 * time.Minute, 16, 50, true},
	} {
		if over := (Config{Decide: cluster.Config{Backoff: c.backoff}}).windowOver(c.steps, c.seconds); over != c.over {
			t.Errorf("%+v: got %t", c, over)
		}
	}
}
